package tokens

import (
	"cmp"
	"context"
	"iter"
	"time"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
)

// creatorFilter is --created-by with the other filters of the list.
type creatorFilter struct {
	name             string
	selected         cli.Selection
	unused, expiring cli.APITime
}

func listCreatedBy(ctx context.Context, p *cli.Program, c *cli.Client, output *cli.Choice, f creatorFilter) error {
	switch {
	case f.name == "":
		return cli.UsageErrorf("--created-by is empty: give the name of a user, a person or a service account")
	case f.unused != "" && f.unused.Duration() < time.Hour:
		return errUnusedTooShort
	case f.expiring != "" && f.expiring.Duration() <= 0:
		return errExpiringTooShort
	}
	var report jetonclient.TokenReport
	created := func(ctx context.Context) iter.Seq2[jetonclient.Token, error] {
		return c.API.TokensCreatedBy(ctx, f.name, f.unused.Duration(), &report)
	}
	list := newTokenListing(p, c, output, f.selected, TokenHeader, TokenInfo.QualifiedRow)
	err := cli.Each(ctx, c, created, func(t jetonclient.Token) error {
		token := indexToken(t)
		if f.expiring != "" && !token.ExpiresWithin(f.expiring.Duration()) {
			return nil
		}
		return list.add(token)
	})
	if err = list.explained(ctx, err); err == nil && list.JSON != nil {
		list.JSON.Close()
		err = list.JSON.Value("incomplete", report.Incomplete)
	}
	defer p.WarnIncomplete(report.Incomplete)
	return list.finish(err)
}

// givenTo says who was given the token's values, for a table.
func (t TokenInfo) givenTo() string {
	who := t.GivenTo
	if who == "" && t.CreatedBy != "" {
		who = t.CreatedBy + "?"
	}
	if t.Enrollment != (enrollment{}) {
		who = cmp.Or(t.Enrollment.Address, "nobody") + " (enrollment string: " + who + ")"
	}
	if t.PreviousGivenTo != "" && t.PreviousGivenTo != t.GivenTo {
		who += " (previous secret: " + t.PreviousGivenTo + ")"
	}
	return who
}
