package tokens

import (
	"cmp"
	"context"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
)

func listCreatedBy(ctx context.Context, p *cli.Program, c *cli.Client, output *cli.Choice, selected cli.Selection, filter jetonclient.TokenFilter) error {
	list := newTokenListing(p, c, output, selected, TokenHeader, TokenInfo.QualifiedRow)
	report, err := findTokens(ctx, p, c, filter, func(token TokenInfo) error {
		if filter.ExpiresWithin != 0 && !token.ExpiresWithin(filter.ExpiresWithin) {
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
