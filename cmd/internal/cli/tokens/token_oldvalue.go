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
	advice := "give its callers the new secret"
	if t.Enrollment.Awaited {
		advice = "give the enrollment string to 'jeton enroll' on its machine"
	} else if t.Enrollment.At != 0 {
		advice = "check that its callers use the enrolled directory, and enroll any other machine with its own token"
	}
	if o.count++; o.count <= maxOldValues {
		o.named = append(o.named, fmt.Sprintf("the previous secret of %s is still in use (last used %s) and expires %s: %s",
			t.qualifiedName(), cli.UsedHour(t.PreviousLastUsed), cli.Minute(t.PreviousUntil), advice))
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
	return append(all, fmt.Sprintf("more previous secrets that are still in use: %d; they are marked in: %s", o.count-maxOldValues, c.Command("jeton token list", "")))
}

func (o *OldValues) warn(p *cli.Program, c *cli.Client) {
	for _, warning := range o.Warnings(c) {
		p.Notef("warning: %s", warning)
	}
}

// tokenListing is a list of the selected tokens. It ends with warnings about their previous secrets.
type tokenListing struct {
	*cli.Listing[TokenInfo]
	p        *cli.Program
	c        *cli.Client
	selected cli.Selection
	old      OldValues
}

func newTokenListing(p *cli.Program, c *cli.Client, output *cli.Choice, selected cli.Selection, header []string, row func(TokenInfo) []string, head ...[2]string) *tokenListing {
	return &tokenListing{Listing: cli.NewListing(p.Stdout, output, "tokens", header, row, head...), p: p, c: c, selected: selected}
}

func (l *tokenListing) add(t TokenInfo) error {
	if !l.selected.Has(t.qualifiedName()) {
		return nil
	}
	l.old.Add(t)
	return l.Add(t)
}

// explained returns the error of filling the list. Without one, it says why the list is empty.
func (l *tokenListing) explained(ctx context.Context, err error) error {
	if err == nil && l.Count == 0 {
		return l.p.NothingOf(ctx, l.c, l.selected)
	}
	return err
}

func (l *tokenListing) finish(err error) error {
	defer l.old.warn(l.p, l.c)
	return l.Finish(err)
}

// confirmRotation asks before a rotation revokes an old value that is in use. Without a terminal
// it does not ask, because scripts must keep working.
func confirmRotation(ctx context.Context, p *cli.Program, c *cli.Client, account, name string) error {
	if !cli.IsTerminalIn(p.Stdin) || !cli.IsTerminal(p.Stderr) {
		return nil
	}
	token := findToken(ctx, c, account, name)
	if !token.PreviousInUse || token.Enrollment.Awaited {
		return nil // after an error, the rotation reports the cause or what it has revoked
	}
	question := fmt.Sprintf("The previous secret of the last rotation is still in use (last used %s). Rotating again revokes it at once. Continue?", cli.UsedHour(token.PreviousLastUsed))
	return p.Confirm(question, "skip the question with --yes")
}
