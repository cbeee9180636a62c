package cluster

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
)

const damageRunbook = "docs/operate/damage.md"

// maxVerifyTimeout is the longest timeout that a node grants a request.
const maxVerifyTimeout = 5 * time.Minute

func nodeVerifyCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Check every member's files, and compare the members' states",
		Long: `Make every member check its files and compare its state with the others' now. The
members keep serving meanwhile. The command exits with 0 only if all members took part,
have intact files and agree. Otherwise it exits with 1.

FILES is one of:

    intact     the log, the newest snapshot and the identity are undamaged
    repaired   the member found damage, repaired it, and lost nothing
    damaged    the member has damage that it has not repaired
    unchecked  the member did not check its files

STATE is one of:

    agrees     it is that of the largest group of members
    differs    it differs from that of at least as many other members
    unchecked  the member did not take part in the comparison

The largest group can be wrong. Read ` + damageRunbook + ` before you replace a node.`,
		Args: cobra.NoArgs,
	}
	cli.DurationVar(cmd.Flags(), &timeout, "timeout", 2*time.Minute, "how long the members may take, at most 5m")
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, _ []string) error {
		if timeout <= 0 || timeout > maxVerifyTimeout {
			return cli.UsageErrorf("--timeout must be above 0 and at most 5m")
		}
		v, err := c.API.VerifyNodes(cli.LongRunning(ctx), timeout)
		if err != nil {
			return c.Explained(err)
		}
		switch err := p.Print(output, v, func(w io.Writer) error { return printVerification(w, v) }); {
		case err != nil || v.Verified:
			return err
		case v.TimedOut:
			return cli.Uncertain.Errorf("the verification did not finish within %s; try again with a longer --timeout", timeout)
		}
		return cli.No.Errorf("the verification failed; see %s", damageRunbook)
	})
	return cmd
}

func printVerification(w io.Writer, v jetonclient.Verification) error {
	t := cli.Table{Header: []string{"NAME", "FILES", "STATE", "ID"}}
	var lines []string
	for _, n := range v.Nodes {
		t.Rows = append(t.Rows, []string{n.Name, n.Files, n.State, n.ID})
		lines = append(lines, findingsOf(n, v.TimedOut)...)
	}
	switch {
	case v.Verified && len(v.Nodes) == 1:
		lines = append(lines, "the only member has intact files, and no other member to compare its state with")
	case v.Verified:
		lines = append(lines, fmt.Sprintf("all %d members have intact files and the same state", len(v.Nodes)))
	}
	if err := t.Write(w); err != nil {
		return err
	}
	fmt.Fprintln(w)
	for _, line := range lines {
		fmt.Fprintln(w, cli.Visible(line))
	}
	return nil
}

// findingsOf returns a line for each problem of a member, with what to do about it.
func findingsOf(n jetonclient.VerifiedNode, timedOut bool) (lines []string) {
	if n.Repaired != "" {
		lines = append(lines, fmt.Sprintf("%s has repaired itself, and has lost nothing: %s; check its disk, and see %s", n.Name, n.Repaired, damageRunbook))
	}
	if n.Differences != nil {
		lines = append(lines, fmt.Sprintf("the state of %s differs from that of other members, in %s; find out which state is right before you replace a node: see %s",
			n.Name, strings.Join(n.Differences, ", "), damageRunbook))
	}
	switch {
	case n.Damage != "": // that is also why a member that awaits its repair does not answer
		lines = append(lines, fmt.Sprintf("%s has damage that it has not repaired: %s; see %s", n.Name, n.Damage, damageRunbook))
	case n.Reason != "" && timedOut: // after the timeout, a healthy member also seems not to answer
		lines = append(lines, n.Name+" was not verified in time")
	case n.Reason != "":
		lines = append(lines, fmt.Sprintf("%s was not verified: %s; check it with 'jeton node list', then verify again", n.Name, n.Reason))
	}
	return lines
}
