package tokens

import (
	"context"
	"fmt"
	"slices"

	"jeton/cmd/internal/cli"
)

// maxOldValues is how many old values get a warning of their own.
const maxOldValues = 10

// OldValues collects warnings about old values of rotations that are still in use, and about those
// that a second holder has tried to renew.
type OldValues struct {
	named []string
	count int

	secondHolders     []string
	secondHolderCount int
}

func (o *OldValues) Add(t TokenInfo) {
	if t.SecondHolder.At != 0 && !t.Expired {
		if o.secondHolderCount++; o.secondHolderCount <= maxOldValues {
			o.secondHolders = append(o.secondHolders, t.SecondHolder.warning(t))
		}
		return // the old value's caller may be a thief, who must not get the new one
	}
	if !t.PreviousInUse {
		return
	}
	if o.count++; o.count <= maxOldValues {
		o.named = append(o.named, fmt.Sprintf("the old value of %s/%s is still in use (last used %s) and expires %s: give its callers the new value",
			t.ServiceAccount, t.Name, cli.UsedHour(t.PreviousLastUsed), cli.Minute(t.PreviousUntil)))
	}
}

func (o *OldValues) Warnings(c *cli.Client) []string {
	all := slices.Concat(o.secondHolders, o.named)
	if more := o.secondHolderCount - maxOldValues; more > 0 {
		all = append(all, fmt.Sprintf("more tokens that have two holders: %d; they have second_holder in: %s", more, c.Command("jeton token list", "-o json")))
	}
	if o.count <= maxOldValues {
		return all
	}
	return append(all, fmt.Sprintf("more old values that are still in use: %d; they are marked in: %s", o.count-maxOldValues, c.Command("jeton token list", "")))
}

// tokenListing is a list of tokens that ends with warnings about their old values.
type tokenListing struct {
	*cli.Listing[TokenInfo]
	old  OldValues
	warn func(*OldValues)
}

func newTokenListing(p *cli.Program, c *cli.Client, output *cli.Choice, header []string, row func(TokenInfo) []string, head ...[2]string) *tokenListing {
	return &tokenListing{Listing: cli.NewListing(p.Stdout, output, "tokens", header, row, head...), warn: func(old *OldValues) {
		for _, warning := range old.Warnings(c) {
			p.Notef("warning: %s", cli.Visible(warning))
		}
	}}
}

func (l *tokenListing) add(t TokenInfo) error {
	l.old.Add(t)
	return l.Add(t)
}

func (l *tokenListing) finish(err error) error {
	defer l.warn(&l.old)
	return l.Finish(err)
}

// confirmRotation asks before a rotation revokes an old value that is in use. Without a terminal
// it does not ask, because scripts must keep working.
func confirmRotation(ctx context.Context, p *cli.Program, c *cli.Client, account, name string) error {
	if !cli.IsTerminalIn(p.Stdin) || !cli.IsTerminal(p.Stderr) {
		return nil
	}
	token := findToken(ctx, c, account, name)
	if !token.PreviousInUse {
		return nil // after an error, the rotation reports the cause or what it has revoked
	}
	question := fmt.Sprintf("The old value of the last rotation is still in use (last used %s). Rotating again revokes it at once. Continue?", cli.UsedHour(token.PreviousLastUsed))
	return p.Confirm(question, "skip the question with --yes")
}
