package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
	"jeton/node"
	"jeton/node/settings"
)

// recovered is the output of -o json: Survivor without --confirm, Recovered with it.
type recovered struct {
	Survivor  *node.Survivor  `json:"survivor,omitempty"`
	Recovered *node.Recovered `json:"recovered,omitempty"`
}

func nodeRecoverCommand(p *cli.Program) *cobra.Command {
	var f cli.ConfigFlags
	var confirm bool
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Make a new cluster from one node's disk after the majority is lost for good",
		Long: `Make a new cluster from the path.data of one surviving node, after the majority of
the voters is lost for good. All nodes must be stopped, but stopping a node can lose a
state that is only in memory. So follow the steps in
docs/operate/recovery.md#recover-from-a-lost-majority.

Without --confirm, the command prints what the disk contains, and checks room and
permissions. Run it on every surviving node, and choose the one with the highest last
term, then the highest last index. On that node only, run it with --confirm, then start
the node. The other nodes must stay stopped until you have emptied their path.data,
because they could resume the previous cluster. Then let them join again.

Changes that the lost majority acknowledged after the last index of the chosen node
are lost. For example, a token that was deleted then is valid again.

If the disk is damaged, the command uses the newest intact snapshot or the state that
the node saved in raft.saved, and the log up to its first damaged entry. It prints how
far the log can be trusted, and how far it once reached. Revocations after the trusted
part are lost, so an intact node's disk or a newer backup may be better.
Step 7 of that procedure says how to choose.`,
		Args: cobra.NoArgs,
	}
	output := cli.OutputFlag(cmd.Flags())
	f.Register(cmd.Flags())
	cmd.Flags().BoolVar(&confirm, "confirm", false, "make the new cluster; the previous log is kept beside the new one")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		dir, err := p.SettingsDir(f)
		if err != nil {
			return err
		}
		s, _, err := settings.Read(dir, f.Settings, p.Environ)
		if err != nil {
			return err
		}
		if err := localfile.ActAsOwner(s.PathData); err != nil {
			return err
		}
		o := node.RecoverOptions{Dir: s.PathData, NodeName: s.NodeName, Logger: cli.NewLogger(p.Stderr, slog.LevelWarn, "text")}
		if confirm {
			return recoverNode(cmd.Context(), p, o, output)
		}
		survivor, err := node.DryRun(o)
		if survivor.ClusterUUID == "" {
			return err
		}
		return errors.Join(p.Print(output, recovered{Survivor: &survivor}, func(w io.Writer) error { return printSurvivor(p, w, survivor) }), err)
	}
	return cmd
}

func printSurvivor(p *cli.Program, w io.Writer, s node.Survivor) error {
	last, snapshot := "unknown", "none"
	if s.LastChange != nil {
		last = s.LastChange.Format(time.RFC3339)
	}
	if s.CertainIndex != 0 {
		snapshot = "index " + strconv.FormatUint(s.CertainIndex, 10)
	}
	reach := fmt.Sprintf("%d, %d", s.LastTerm, s.LastIndex)
	if s.Damage != "" {
		reach += fmt.Sprintf(" can be trusted; the log once reached at least index %d", s.HadIndex)
	}
	rows := [][2]string{
		{"cluster", s.ClusterName + " (" + s.ClusterUUID + ")"},
		{"node", s.NodeName + " (" + s.NodeID + ")"},
		{"last term, index", reach},
		{"last snapshot", snapshot}, // a majority certainly had everything up to here
		{"last change", last},
	}
	if s.Damage != "" {
		rows = append(rows, [2]string{"damage", s.Damage})
	}
	for _, row := range rows {
		fmt.Fprintf(w, "%-18s%s\n", row[0], cli.Visible(row[1]))
	}
	fmt.Fprintln(w)
	t := cli.Table{Header: []string{"NAME", "ROLE", "TRANSPORT", "HTTP", "ID"}}
	for _, m := range s.Members {
		t.Rows = append(t.Rows, []string{m.Name, m.Role, m.TransportAddress, m.HTTPAddress, m.ID})
	}
	if err := t.Write(w); err != nil {
		return err
	}
	if s.Damage == integrity.ErrRollback.Error() {
		fmt.Fprint(p.Stderr, afterRollback)
		return nil
	}
	if s.Damage != "" {
		fmt.Fprintf(p.Stderr, `
warning: a recovery from this disk loses every change after index %d.
`+afterDamage, s.LastIndex)
	}
	fmt.Fprint(p.Stderr, `
Nothing was changed. Only if the majority of the voters is lost for good:
  1. Run this on every surviving node. Choose the one with the highest last term, then
     the highest last index. If a node reports a rollback, choose that node instead.
  2. On that node only, run it with --confirm, then start the node.
  3. The other nodes must stay stopped until you have emptied their path.data. Keep a
     copy of it, and then let them join again.
`)
	return nil
}

const afterRollback = `
Nothing was changed. Only this disk has the changes from before the rollback, although
the other nodes show a higher term. To keep those changes, run this with --confirm here,
and then repeat the changes since the rollback, revocations first. The other nodes must
stay stopped until you have emptied their path.data. See ` + damageRunbook + `.
`

const afterDamage = `Later revocations may be lost, so revoked tokens may be valid again. An intact node's
disk or a newer backup may be better: see ` + damageRunbook + `.
`

func waitingForLeases(p *cli.Program, wait, rest time.Duration) {
	if rest == 0 {
		fmt.Fprintf(p.Stderr, "waiting %s until every lease of the previous cluster has expired\n", wait.Round(100*time.Millisecond))
		return
	}
	fmt.Fprintf(p.Stderr, `waiting %s for the leases of the previous cluster
A node of the previous cluster that still runs may accept credentials for up to %s
after that. Stop or isolate the other nodes first.
`, wait.Round(100*time.Millisecond), rest.Round(time.Second))
}

func recoverNode(ctx context.Context, p *cli.Program, o node.RecoverOptions, output *cli.Choice) error {
	o.Waiting = func(wait, rest time.Duration) { waitingForLeases(p, wait, rest) }
	done, err := node.Recover(ctx, o)
	if err != nil {
		return err
	}
	if done.Before != nil {
		return p.Print(output, recovered{Recovered: &done}, cli.Text(recoveredBefore(done)))
	}
	if err := p.Print(output, recovered{Recovered: &done}, cli.Text(fmt.Sprintf(
		"%s is now the only member of the new cluster %s, with the new node id %s\nthe previous log is kept in %s\n",
		cli.Visible(done.NodeName), done.ClusterUUID, done.NodeID, cli.Visible(done.Kept)))); err != nil {
		return err
	}
	if loss := done.Loss; loss != nil {
		fmt.Fprintf(p.Stderr, `
warning: %s
The new cluster has the log up to index %d. It once reached at least index %d.
`+afterDamage, cli.Visible(loss.Damage), loss.LastIndex, loss.HadIndex)
	}
	fmt.Fprint(p.Stderr, `
The new cluster may have changes that were never acknowledged. It lacks those that the
lost majority acknowledged after this disk's last index: a token that was deleted then,
or a password that was changed, is valid again. List the tokens with
'jeton token list ACCOUNT', and revoke or rotate those in doubt. For 24 hours,
revocations warn that a guard of the previous cluster may still admit the caller.

Start this node now. The other nodes must stay stopped until you have moved everything
out of their path.data, because even damaged nodes could resume the previous cluster.
Keep their audit logs, which have the lost changes.
`)
	return nil
}

// recoveredBefore is the text for an earlier recovery. Repeating the command is no failure.
func recoveredBefore(done node.Recovered) string {
	s := fmt.Sprintf("this disk was already recovered as cluster %s on %s: start the node\n", done.ClusterUUID, done.Before.Format(time.RFC3339))
	if done.Kept != "" {
		s += fmt.Sprintf("the previous log is kept in %s\n", cli.Visible(done.Kept))
	}
	return s
}
