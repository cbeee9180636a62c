package tokens

import (
	"context"
	"fmt"
	"time"

	"jeton/cmd/internal/cli"
	"jeton/ops/finding"
)

// warnOfPreviousSecrets names the tokens whose previous secret is still in use, and those that a second holder has tried to renew.
func warnOfPreviousSecrets(p *cli.Program, c *cli.Client, found finding.Tokens) {
	for _, f := range c.Assess(finding.Facts{Tokens: finding.Tokens{TwoHolders: found.TwoHolders, PreviousInUse: found.PreviousInUse}}).Findings {
		p.Notef("warning: %s", f.Sentence())
	}
}

// Facts returns what findings say about the token.
func (t TokenInfo) Facts() finding.Token {
	return finding.Token{
		Account: t.ServiceAccount, Name: t.Name, Created: t.Created, LastUsed: t.LastUsed, Expires: t.Expires, ExpiredInUse: t.ExpiredInUse, Imported: t.Imported,
		PreviousLastUsed: t.PreviousLastUsed, PreviousUntil: t.PreviousUntil, PreviousInUse: t.PreviousInUse, Renewable: t.Renewable, RenewalOverdue: t.RenewalOverdue,
		Enrolled: t.Enrollment.At != 0, AwaitsEnrollment: t.Enrollment.Awaited, SecondHolder: finding.SecondHolder(t.SecondHolder),
	}
}

// tokenListing is a list of the selected tokens. It ends with warnings about their previous secrets.
type tokenListing struct {
	*cli.Listing[TokenInfo]
	p        *cli.Program
	c        *cli.Client
	selected cli.Selection
	found    finding.Tokens // for the warnings
}

func newTokenListing(p *cli.Program, c *cli.Client, output *cli.Choice, selected cli.Selection, header []string, row func(TokenInfo) []string, head ...[2]string) *tokenListing {
	return &tokenListing{Listing: cli.NewListing(p.Stdout, output, "tokens", header, row, head...), p: p, c: c, selected: selected}
}

func (l *tokenListing) add(t TokenInfo) error {
	if !l.selected.Has(t.qualifiedName()) {
		return nil
	}
	l.found.Add(t.Facts(), time.Now())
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
	defer warnOfPreviousSecrets(l.p, l.c, l.found)
	return l.Finish(err)
}

// confirmRotation stops a rotation that would revoke a previous secret that is in use.
func confirmRotation(ctx context.Context, p *cli.Program, c *cli.Client, account, name string) error {
	token := findToken(ctx, c, account, name)
	if !token.PreviousInUse || token.Enrollment.Awaited {
		return nil // after an error, the rotation reports the cause or what it has revoked
	}
	mistake := fmt.Sprintf("rotating again revokes the previous secret at once, and that secret is still in use (last used %s)", cli.UsedHour(token.PreviousLastUsed))
	return p.ConfirmMistake(mistake, "first give its callers the current secret", false)
}
