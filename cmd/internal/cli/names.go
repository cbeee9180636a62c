package cli

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"jeton/internal/text/safetext"
	"jeton/internal/text/wildcard"
)

// AccountArg checks that the first argument has the form of an account's name.
func AccountArg(cmd *cobra.Command, args []string) error {
	if len(SplitName(args)) > len(args) && cmd.Parent().Name() == "account" && cmd.Name() != "create" {
		return UsageErrorf("that is the name of a token or a trust, but this command acts on a whole account (NAMESPACE/NAME); for one credential, use 'jeton token show', 'jeton token revoke' or 'jeton trust'")
	}
	if len(args) > 0 && !isAccount(args[0]) {
		return UsageErrorf("the account must have the form NAMESPACE/NAME, such as shop/web")
	}
	return nil
}

func isAccount(name string) bool {
	namespace, service, _ := strings.Cut(name, "/")
	return namespace != "" && service != "" && !strings.Contains(service, "/")
}

// SplitName makes two arguments of the name of a token or a trust, such as shop/web/host1. It returns all other
// arguments unchanged.
func SplitName(args []string) []string {
	if len(args) == 1 {
		if i := strings.LastIndex(args[0], "/"); i > 0 && isAccount(args[0][:i]) && args[0][i+1:] != "" {
			return []string{args[0][:i], args[0][i+1:]}
		}
	}
	return args
}

// Named makes a command take one argument, ACCOUNT/NAME. The command's Args and RunE get it split in two.
func Named(cmd *cobra.Command) *cobra.Command {
	cmd.Args = cobra.MatchAll(cobra.MaximumNArgs(1), NamedOrApart(cmd).Args)
	return cmd
}

// NamedOrApart is Named for a command that also takes ACCOUNT and NAME as two arguments.
func NamedOrApart(cmd *cobra.Command) *cobra.Command {
	check, run := cmd.Args, cmd.RunE
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) > 1 && len(SplitName(args[:1])) == 2 { // the first argument is the whole name
			return cobra.ExactArgs(1)(cmd, args)
		}
		return check(cmd, SplitName(args))
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return run(cmd, SplitName(args)) }
	return cmd
}

// AccountAndNameArgs checks the arguments of a command that is Named.
func AccountAndNameArgs(cmd *cobra.Command, args []string) error {
	if len(args) != 2 {
		return UsageErrorf("give one name of the form ACCOUNT/NAME, such as shop/web/host1; 'jeton %s list' shows the names", cmd.Parent().Name())
	}
	return AccountArg(cmd, args)
}

// Selection is the optional argument of a list: a name, a pattern or a namespace. The empty one selects all.
type Selection string

// SelectionUsage is the part of a list's help that describes its Selection.
const SelectionUsage = "With a name, a pattern or a namespace such as shop, list only those that match."

// Select returns the selection in a command's arguments.
func Select(args []string) Selection { return Selection(strings.Join(args, "")) }

// SelectionArg checks the arguments of a list.
func SelectionArg(_ *cobra.Command, args []string) error {
	switch {
	case len(args) > 1:
		return UsageErrorf("give one name or pattern; put a pattern in quotes, as in 'shop/*'")
	case len(args) == 1 && args[0] == "":
		return UsageErrorf("the name is empty: leave it out to list all")
	case len(args) == 1 && safetext.Redact(args[0]) != args[0]:
		return UsageErrorf("this is a secret, not a name; identify it with: jeton token inspect --value-file -")
	}
	return nil
}

// Has reports whether the selection matches a name, or its namespace or account.
func (s Selection) Has(name string) bool {
	pattern := strings.TrimSuffix(string(s), "/")
	return s == "" || wildcard.Match(pattern, name) || wildcard.Match(pattern+"/*", name)
}

// Match returns the selection as the API's parameter match, in which only * is special. It may select more than Has.
func (s Selection) Match() string {
	return strings.NewReplacer("?", "*", `\`, "").Replace(strings.TrimSuffix(string(s), "/"))
}

// Account returns the one account in which the selection can match, or "".
func (s Selection) Account() string {
	if account := SplitName([]string{string(s)})[0]; isAccount(account) && !strings.ContainsAny(account, "*?") {
		return account
	}
	return ""
}

// NamesBuiltIn reports whether the selection asks for built-in accounts, which alone can have file tokens.
func (s Selection) NamesBuiltIn() bool {
	namespace, _, _ := strings.Cut(string(s), "/")
	return namespace == "elastic"
}

// MayHaveBuiltIn reports whether the selection can match something of a built-in account.
func (s Selection) MayHaveBuiltIn() bool {
	beginning, _, isPattern := strings.Cut(s.Match(), "*")
	return s == "" || s.NamesBuiltIn() || (isPattern && strings.HasPrefix("elastic", beginning))
}

// NoteNoMatch explains a list that its selection has left empty. It does not repeat the selection, which may be a
// misplaced secret.
func (p *Program) NoteNoMatch(s Selection) {
	if s != "" {
		p.Notef("nothing that you may see matches; give a whole name, a namespace, or a pattern such as 'shop/*'")
	}
}

// NothingOf explains an empty list of what accounts have. It returns an error if the one selected account does
// not exist.
func (p *Program) NothingOf(ctx context.Context, c *Client, s Selection) error {
	if s != "" && s.Account() == string(s) {
		return c.MissingAccount(ctx, s.Account())
	}
	p.NoteNoMatch(s)
	return nil
}
