package tokens

import (
	"context"
	"iter"
	"time"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
)

// previewed is a token in the output of token revoke --dry-run.
type previewed struct {
	Name  string `json:"name"` // ACCOUNT/NAME
	Found bool   `json:"found"`
	// Newer says that the token was created after the token of its CSV row, so nobody has reviewed it.
	Newer bool `json:"newer_than_row"`
	tokenTimes
}

func (t previewed) row() []string {
	switch {
	case !t.Found:
		return []string{t.Name, "", "", "not found"}
	case t.Newer:
		return []string{t.Name, cli.Minute(t.Created), cli.UsedHour(t.LastUsed), "would be revoked, but is NEWER than its row"}
	}
	return []string{t.Name, cli.Minute(t.Created), cli.UsedHour(t.LastUsed), "would be revoked"}
}

// preview lists what revoke would do, in the order of the list, and fails where revoke would. It needs only the
// privilege to read.
func (l nameList) preview(ctx context.Context, p *cli.Program, c *cli.Client, output *cli.Choice, ignoreNotFound bool) error {
	existing := map[string]tokenTimes{}
	for account, names := range byAccount(l.names) {
		wanted := setOf(names)
		tokens := func(ctx context.Context) iter.Seq2[jetonclient.Token, error] { return c.API.Tokens(ctx, account) }
		err := cli.Each(ctx, c, tokens, func(t jetonclient.Token) error {
			if info := indexToken(t); wanted[info.qualifiedName()] {
				existing[info.qualifiedName()] = info.tokenTimes
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	list := cli.NewListing(p.Stdout, output, "tokens", []string{"NAME", "CREATED", "LAST USED", "RESULT"}, previewed.row)
	newer, undated := 0, 0
	for _, name := range l.names {
		times, found := existing[name]
		listed, dated := l.created[name]
		t := previewed{name, found, dated && time.UnixMilli(times.Created).Truncate(time.Second).After(listed), times}
		if t.Newer {
			newer++
		} else if found && !dated && l.lines != nil {
			undated++
		}
		if err := list.Add(t); err != nil {
			return err
		}
	}
	if err := list.Finish(nil); err != nil {
		return err
	}
	p.Notef("%d would be revoked, %d not found; nothing was changed", len(existing), len(l.names)-len(existing))
	if newer > 0 {
		p.Notef("warning: tokens that are newer than their rows: %d; to keep them, remove their rows or make a fresh list", newer)
	}
	if undated > 0 {
		p.Notef("note: a token that was created again is marked only if its row has the column creation, as 'jeton token list -o csv' writes it; rows without it: %d", undated)
	}
	return listResult(p, len(existing) < len(l.names), warnAboutSurvivors(ctx, p, c, l.names), ignoreNotFound)
}
