package backup

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/codes"
	"jeton/internal/text/shell"
)

type restoreFlags struct {
	jetonclient.RestoreOptions
	passphraseFlag
}

func backupRestoreCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var r restoreFlags
	cmd := &cobra.Command{
		Use:   "restore FILE|-",
		Short: "Restore a backup from a file or stdin",
		Long: `Restore the cluster's users, people, roles, role mappings, service accounts, tokens, issuers,
trusts and services, on all nodes at once. What was created since the backup is deleted.
If the restore would delete or overwrite anything, it shows its plan and asks first. A
script, or a backup from stdin, then needs --yes.

A backup of this cluster gives back no access that was taken away since. What was deleted or
revoked stays so, and users and accounts keep only the roles that they have in both states.
Any other record takes the backup's version only if that admits no more. If neither version
is certainly narrower, the record stays, and the command names it and exits with 1. That
always holds for an application privilege whose actions differ.

A restore into a new cluster, or with --bring-back, returns everything, and so undoes later
revocations and renewals. It takes the settings that are unset, and with the backup's
passphrase also its CA. The user elastic always keeps its password.
To bring back single records and no token, use 'jeton export --from-backup' instead.`,
		Args: cobra.ExactArgs(1),
	}
	cmd.Flags().StringVar(&r.passphraseFile, "passphrase-file", "", PassphraseUsage)
	cmd.Flags().StringVar(&r.ID, "id", "", "`id` of the restore; use the same one to retry it safely (default a random one)")
	cmd.Flags().BoolVar(&r.BringBack, "bring-back", false, "also restore what was revoked, rotated or disabled since the backup")
	cmd.Flags().BoolVar(&r.DryRun, "dry-run", false, "show what the restore would do, and change nothing")
	cmd.Flags().BoolVarP(&r.Confirmed, "yes", "y", false, "do not ask before deleting or overwriting what the cluster has")
	output := cli.OutputFlag(cmd.Flags())
	cmd.PreRunE = func(_ *cobra.Command, args []string) error {
		if args[0] == "-" && (r.passphraseFile == "-" || f.PasswordFile == "-" || f.TokenFile == "-") {
			return cli.UsageErrorf("the backup and a secret cannot both come from stdin: give one of them in a file")
		}
		return r.checkStdin(p, f)
	}
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		answer, err := restore(ctx, p, c, args[0], &r)
		if cli.HasCode(err, codes.Unconfirmed) && answer.DryRun {
			if err = confirmRestore(p, c, args[0], answer); err == nil {
				r.Confirmed = true
				answer, err = restore(ctx, p, c, args[0], &r)
			}
		}
		if err != nil {
			return err
		}
		err = p.Print(output, answer, func(w io.Writer) error {
			explainRestore(p.Stderr, answer)
			if len(answer.Records) == 0 {
				return cli.Text("no differences\n")(w)
			}
			return restoreTable(answer).Write(w)
		})
		adviseAfterRestore(p.Stderr, answer)
		nameLockedOut(p.Stderr, answer)
		nameNotRestored(p, answer)
		if err == nil && answer.CA == "rotation_failed" {
			err = fmt.Errorf("the CA of the backup was not restored: repeat the command with --id=%s to try again", shell.Quote(answer.ID))
		}
		return err
	})
	return cmd
}

func restore(ctx context.Context, p *cli.Program, c *cli.Client, path string, r *restoreFlags) (jetonclient.Restore, error) {
	body, err := restoreBody(p, path, r)
	if err != nil {
		return jetonclient.Restore{}, err
	}
	defer body.Close()
	answer, err := c.API.RestoreBackup(cli.LongRunning(ctx), body, r.RestoreOptions)
	return answer, c.Explained(err)
}

// confirmRestore shows the plan, and asks if there is a terminal and the backup can be read a second time.
func confirmRestore(p *cli.Program, c *cli.Client, path string, plan jetonclient.Restore) error {
	explainRestore(p.Stderr, plan)
	if err := restoreTable(plan).Write(p.Stderr); err != nil {
		return err
	}
	nameLockedOut(p.Stderr, plan)
	mistake := "the restore would delete or overwrite what the cluster at " + cli.Visible(c.Base().String()) + " has"
	if info, err := os.Stat(path); path == "-" || err != nil || !info.Mode().IsRegular() {
		return cli.Conflict.Errorf("nothing was changed, because %s; check the plan above, and confirm with --yes", mistake)
	}
	return p.ConfirmMistake(mistake, "choose a different cluster or backup", false)
}

// nameNotRestored says what is left to do for the records that have not taken the backup's version.
func nameNotRestored(p *cli.Program, r jetonclient.Restore) {
	say, kept := p.Partialf, false
	if r.DryRun {
		say = p.Notef
	}
	for _, l := range r.Records {
		names := tokenNames(jetonclient.TokenNames{Total: l.Total, Names: l.Names}, len(l.Names))
		switch {
		case l.Kind == "setting" && l.What == "not_restored":
			say("These settings are not taken from the backup, and the node's log says why: %s", names)
		case l.Kind == "setting" && l.What == "stays_as_is":
			p.Notef("The backup has auth.consistency=available, which weakens revocations. To use it here, run 'jeton settings set auth.consistency=available'.")
		case l.Kind == "application_privilege" && l.What == "not_restored":
			say("Not restored, because both more and fewer actions can admit more callers; define these application privileges again by hand: %s", names)
		case l.What == "not_restored":
			say("Not restored, because the backup's version may admit what the present one refuses: %s %s", kindText(l), names)
			kept = true
		case l.What == "stays_revoked", l.What == "stays_as_is":
			kept = true
		}
	}
	if kept && !r.Foreign && !r.BringBack {
		p.Notef("To bring back single records, such as a role or a service, use 'jeton export --from-backup FILE' and 'jeton apply'. Unlike --bring-back, that revives no revoked token.")
	}
}

func kindText(l jetonclient.RestoredRecords) string { return strings.ReplaceAll(l.Kind, "_", " ") }

// outcomeText has the texts for jetonclient.RestoredRecords.What.
var outcomeText = map[string]string{
	"stays_revoked": "stays revoked",
	"stays_as_is":   "keeps its later change",
	"returned":      "restored",
	"overwritten":   "reset to the backup",
	"dropped":       "deleted: not in the backup",
	"narrowed":      "loses later access",
	"not_restored":  "NOT restored",
}

const maxShown = 20 // names in a row of the table; -o json has them all

func restoreTable(r jetonclient.Restore) cli.Table {
	t := cli.Table{Header: []string{"KIND", "OUTCOME", "TOTAL", "NAMES"}}
	for _, l := range r.Records {
		what, known := outcomeText[l.What]
		if !known {
			what = l.What
		}
		if l.What == "stays_revoked" && !strings.HasSuffix(l.Kind, "_token") {
			what = "stays deleted"
		}
		if l.What == "stays_as_is" && l.Kind == "setting" {
			what = "not taken"
		}
		names := strings.Join(l.Names[:min(len(l.Names), maxShown)], " ")
		if l.Total > min(len(l.Names), maxShown) {
			names += " …"
		}
		t.Rows = append(t.Rows, []string{kindText(l), what, fmt.Sprint(l.Total), names})
	}
	return t
}

// adviseAfterRestore prints what a person must do after a restore that brings records back.
func adviseAfterRestore(w io.Writer, r jetonclient.Restore) {
	if !r.Foreign && !r.BringBack {
		return
	}
	fmt.Fprintf(w, "Repeat every revocation and rotation that was made after %s: the restore undoes them.\n", r.Backup.Made)
	if l := r.DueTokens.Recovering; l.Total > 0 {
		fmt.Fprintf(w, "These renewable tokens fell due since the backup. Their holders recover by themselves, guards and proxies "+
			"within about a minute, and others at the next 'jeton token renew': %s\n", tokenNames(l, maxShown))
	}
	if l := r.DueTokens.Expired; l.Total > 0 {
		fmt.Fprintf(w, "These renewable tokens have expired since the backup, so their holders are locked out. Within a week, run "+
			"'jeton token rotate ACCOUNT/NAME' for each, with --enroll for an enrolled machine, and deliver the new secret: %s\n", tokenNames(l, len(l.Names)))
	}
}

// nameLockedOut prints the enrolled machines that must enroll again.
func nameLockedOut(w io.Writer, r jetonclient.Restore) {
	name := func(l jetonclient.TokenNames, why, verb string) {
		if l.Total > 0 {
			fmt.Fprintf(w, "The restore locks out these enrolled machines%s. Enroll each again with a string from 'jeton token %s ACCOUNT/NAME --enroll': %s\n",
				why, verb, tokenNames(l, len(l.Names)))
		}
	}
	name(r.EnrolledTokens.Deleted, ", because it deletes their tokens", "create")
	name(r.EnrolledTokens.Reset, ", because they had not enrolled when the backup was made", "rotate")
	if l := r.EnrolledTokens.Foreign; l.Total > 0 {
		fmt.Fprintf(w, "These machines enrolled with the other cluster. A machine is locked out if it lacks this cluster's addresses or CA, "+
			"and then needs a string from 'jeton token rotate ACCOUNT/NAME --enroll': %s\n", tokenNames(l, len(l.Names)))
	}
	if r.Foreign {
		fmt.Fprintln(w, "Any machine that enrolled after the backup must enroll again; the other cluster's audit log names those machines.")
	}
}

// tokenNames returns up to limit names, and the number of the others.
func tokenNames(l jetonclient.TokenNames, limit int) string {
	shown := l.Names[:min(len(l.Names), limit)]
	text := cli.Visible(strings.Join(shown, " "))
	if more := l.Total - len(shown); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// explainRestore prints what is not in the table.
func explainRestore(w io.Writer, r jetonclient.Restore) {
	done := "restored"
	if r.DryRun {
		done = "nothing was changed; this would restore"
	}
	fmt.Fprintf(w, "%s: backup of cluster %s, log index %d, made %s (restore ID %s)\n", done, cli.Visible(r.Backup.ClusterName), r.Backup.Index, r.Backup.Made, cli.Visible(r.ID))
	if r.Foreign {
		fmt.Fprintf(w, "The backup is from another cluster, with the UUID %s. Its records replace all of this cluster's.\n"+
			"Credentials that were revoked there after %s are valid after the restore.\n", cli.Visible(r.Backup.ClusterUUID), r.Backup.Made)
	}
	if r.ElasticPassword == "from_backup" { // only a node of 0.9.0 does that
		fmt.Fprintln(w, "After the restore, the user elastic has the password of the backup; 'jeton reset-password -u elastic' sets a new one.")
	} else if r.Foreign {
		fmt.Fprintln(w, "The user elastic keeps its present password.")
	}
	switch r.CA {
	case "kept":
		fmt.Fprintln(w, "The cluster keeps its CA. The backup has a different one.")
	case "stays_replaced":
		fmt.Fprintln(w, "The cluster keeps its CA, which replaced the CA of the backup. --bring-back switches to the CA of the backup.")
	case "rotation_started":
		fmt.Fprintln(w, "The cluster is switching to the CA of the backup: 'jeton ca status' shows the progress.")
	case "would_rotate":
		fmt.Fprintln(w, "The cluster would switch to the CA of the backup.")
	case "rotation_failed":
		fmt.Fprintln(w, "The records are restored, but the switch to the CA of the backup did not start; the log of the node has the reason.")
	}
}
