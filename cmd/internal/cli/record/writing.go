package record

import (
	"cmp"
	"errors"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/cmd/internal/cli"
)

// Verb is the name of a command that writes a record, a role or a user.
type Verb string

// Both commands are built by the same function, so that they have the same flags.
const (
	Create Verb = "create"
	Update Verb = "update"
)

// Writing is what one such command may do.
type Writing struct {
	Verb    Verb
	Replace bool  // the --replace of user create and role create
	yes     *bool // the value of update's --yes
}

// Register gives update the flag --yes, and makes it refuse a command line that changes nothing.
func (w *Writing) Register(cmd *cobra.Command) {
	if w.Verb == Create {
		return
	}
	w.yes = cmp.Or(w.yes, new(bool))
	cmd.Flags().BoolVarP(w.yes, "yes", "y", false, "do not ask before dropping values or conditions")
	cmd.Args = cobra.MatchAll(cmd.Args, func(cmd *cobra.Command, _ []string) error {
		given := false
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			given = given || f.Changed && !slices.Contains([]string{"output", "yes", "node-url"}, f.Name)
		})
		if !given {
			return cli.UsageErrorf("give a flag for each thing that you want to change")
		}
		return nil
	})
}

// Expected returns the result that the command should have, from the error of looking for what it writes. The API
// would create or replace it without asking.
func (w *Writing) Expected(kind, name string, lookup error) (result string, err error) {
	switch {
	case w.Verb == Update:
		return "updated", lookup
	case cli.IsMissing(lookup):
		return "created", nil
	case lookup == nil && !w.Replace:
		return "", cli.Conflict.Errorf("%s %s already exists; change it with '%s update', or choose another name", kind, cli.Visible(name), cli.CommandOf(kind))
	}
	return "replaced", lookup
}

// PutResult says what a PUT really did. expected is the result of Expected: another
// client can get in between that lookup and the PUT.
func PutResult(created bool, expected string) (result string, err error) {
	switch {
	case created:
		return "created", nil
	case expected == "created":
		return "", errors.New("another request created the same name a moment ago, and this command has replaced its definition; check that the result is what both intended")
	}
	return expected, nil
}
