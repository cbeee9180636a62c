package tokens

import (
	"context"
	"time"

	"jeton/cmd/internal/cli"
)

// previewed is a token in the output of token revoke --dry-run.
type previewed struct {
	Name  string `json:"name"` // ACCOUNT/NAME
	Found bool   `json:"found"`
	// Skipped says that the creation time differs from that of the CSV row, and Newer that it is later.
	Skipped bool `json:"skipped"`
	Newer   bool `json:"newer_than_row"`
	tokenTimes
}

func (t previewed) row() []string {
	switch {
	case !t.Found:
		return []string{t.Name, "", "", "not found"}
	case t.Skipped:
		return []string{t.Name, cli.Minute(t.Created), cli.UsedHour(t.LastUsed), "would be skipped"}
	}
	return []string{t.Name, cli.Minute(t.Created), cli.UsedHour(t.LastUsed), "would be revoked"}
}

// preview lists what revoke would do, in the order of the list, and fails where revoke would. It needs only the
// privilege to read.
func (l nameList) preview(ctx context.Context, p *cli.Program, c *cli.Client, output *cli.Choice, ignoreNotFound bool) error {
	existing, err := lookUp(ctx, c, l.names)
	if err != nil {
		return err
	}
	matching, skipped := l.matching(p, existing)
	listed := map[string]time.Time{}
	for _, row := range skipped {
		listed[row.name] = row.created
	}
	list := cli.NewListing(p.Stdout, output, "tokens", []string{"NAME", "CREATED", "LAST USED", "RESULT"}, previewed.row)
	for _, name := range l.names {
		times, found := existing[name]
		skip := matching.lines[name] == 0
		if err := list.Add(previewed{name, found, skip, skip && time.UnixMilli(times.Created).After(listed[name]), times}); err != nil {
			return err
		}
	}
	if err := list.Finish(nil); err != nil {
		return err
	}
	missing := len(l.names) - len(existing)
	p.Notef("%d would be revoked, %s; nothing was changed", len(matching.names)-missing, notRevoked(missing, len(skipped)))
	warnAboutSurvivors(ctx, p, c, matching.names)
	return listResult(p, missing > 0, skipped != nil, ignoreNotFound)
}
