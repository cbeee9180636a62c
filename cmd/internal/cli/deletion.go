package cli

import (
	"errors"

	"github.com/spf13/cobra"
)

// goneError says that a deletion has found nothing to delete.
type goneError struct {
	error
	name string
}

func (e *goneError) Is(target error) bool { return target == NotFound }

func (e *goneError) Unwrap() error { return e.error }

// AlreadyGone marks err as one that --ignore-not-found may ignore. Use it only for the response to the deletion
// itself, which waits for all nodes. After a lookup, a node may still accept the credential. A dry run promises
// nothing about that, and uses AlreadyGone to exit as the deletion would.
func AlreadyGone(name string, err error) error { return &goneError{err, name} }

// Deletion gives a command the flags that let a script run it again. The command must have -o.
func (p *Program) Deletion(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Bool("ignore-not-found", false, "succeed if it is already gone")
	if cmd.Flag("yes") == nil {
		cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation; all deletions take this flag, even those that never ask")
	}
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := run(cmd, args)
		gone, isGone := errors.AsType[*goneError](err)
		if !isGone || !IgnoresNotFound(cmd) || p.IsPartial() {
			return err
		}
		p.Notef("note: ignored because of --ignore-not-found: %s", p.errorText(cmd, err.Error()))
		return p.Print(OutputOf(cmd), change{gone.name, "not_found"}, Text(""))
	}
	return cmd
}

// IgnoresNotFound reports whether a Deletion was given --ignore-not-found.
func IgnoresNotFound(cmd *cobra.Command) bool {
	ignores, _ := cmd.Flags().GetBool("ignore-not-found") // other commands lack the flag
	return ignores
}
