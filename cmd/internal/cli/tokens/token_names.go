package tokens

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
	"jeton/model/keyfile"
	"jeton/model/token"
)

// orByNames gives the command revoke a further form, which takes a list of tokens.
func orByNames(p *cli.Program, f *cli.ClientFlags, cmd *cobra.Command) *cobra.Command {
	file := cmd.Flags().String("names-file", "", "`file` with the table or CSV of 'jeton token list', or one name per line; - for stdin")
	checkSingle, runSingle := cmd.Args, cmd.RunE
	cmd.Example += "\n  jeton token revoke --names-file unused.txt"
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		switch {
		case *file == "":
			return checkSingle(cmd, args)
		case len(args) > 1 || cmd.Flags().Changed("value-file"):
			return errors.New("with --names-file, give at most an account, and no --value-file")
		}
		return cli.AccountArg(cmd, args)
	}
	runList := p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		text, err := p.ReadWith(localfile.DecodeLeniently, *file, maxKeyFile)
		if err != nil {
			return err
		}
		list, err := readNames(text, strings.Join(args, ""))
		if err != nil {
			return fmt.Errorf("nothing was revoked: %w", err)
		}
		if dryRun, _ := cmd.Flags().GetBool("dry-run"); dryRun { // the command has the flag
			return list.preview(ctx, p, c, cli.OutputOf(cmd), cli.IgnoresNotFound(cmd))
		}
		if err := list.checkPermitted(ctx, c); err != nil {
			return fmt.Errorf("nothing was revoked: %w", err)
		}
		return list.revoke(ctx, p, c, cli.OutputOf(cmd), cli.IgnoresNotFound(cmd))
	})
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *file == "" {
			return runSingle(cmd, args)
		}
		return runList(cmd, args)
	}
	return cmd
}

// checkPermitted finds a forbidden account before the first batch is revoked. It revokes a random name in each
// account, which changes nothing, and which nodes authorize like a real name.
func (l nameList) checkPermitted(ctx context.Context, c *cli.Client) error {
	ctx = jetonclient.WithPending(ctx, func(jetonclient.Pending) {})
	var probes nameList
	absent := "/permission-check-" + token.NewName()
	for _, name := range l.names {
		probes.add(nameRow{name: path.Dir(name) + absent, line: l.lines[name]})
	}
	for batch := range slices.Chunk(probes.names, jetonclient.MaxRevokedTokens) {
		_, err := c.RevokeBatch(ctx, batch)
		for i := 0; i < len(batch) && cli.IsStatus(err, http.StatusForbidden); i++ {
			if _, err := c.RevokeBatch(ctx, batch[i:i+1]); cli.IsStatus(err, http.StatusForbidden) {
				return cli.Denied.Errorf("%w", keyfile.RowError{Line: probes.lines[batch[i]], Reason: "you may not revoke the tokens of this account: remove its rows, or ask an administrator"})
			}
		}
		if errors.Is(err, jetonclient.ErrOutcomeUnknown) { // but this request has changed nothing
			return cli.Unavailable.Errorf("%s did not confirm your permission; run the command again", c.Where(err))
		}
		if err != nil {
			return c.Explained(err)
		}
	}
	return nil
}

// ownLast returns the names in the order of their revocation. If the caller's own token came first, the next batch
// would be refused. The other tokens of its account precede it, because an access token does not name its parent.
func (l nameList) ownLast(ctx context.Context, c *cli.Client) []string {
	me, _ := c.API.WhoAmI(ctx) // if this fails, the order stays
	rank := func(name string) int {
		switch {
		case name == me.Username+"/"+me.Token:
			return 2
		case path.Dir(name) == me.Username:
			return 1
		}
		return 0
	}
	return slices.SortedStableFunc(slices.Values(l.names), func(a, b string) int { return rank(a) - rank(b) })
}

func (l nameList) revoke(ctx context.Context, p *cli.Program, c *cli.Client, output *cli.Choice, ignoreNotFound bool) error {
	var dated []string
	for _, row := range l.rows {
		if !row.created.IsZero() {
			dated = append(dated, row.name)
		}
	}
	existing, err := lookUp(ctx, c, dated)
	if err != nil {
		return fmt.Errorf("nothing was revoked: %w", err)
	}
	matching, skipped := l.matching(p, existing)
	names := matching.ownLast(ctx, c)
	warnAboutSurvivors(ctx, p, c, names) // afterwards, the caller's credential may be revoked
	found, err := p.RevokeTokens(ctx, c, names)
	if err != nil {
		return fmt.Errorf("%w\nat least %d of %d names are done; for the rest, run the command again now with --ignore-not-found, or later with a fresh list", err, len(found), len(names))
	}
	var missing []keyfile.RowError
	for i, name := range names {
		if !found[i] {
			missing = append(missing, keyfile.RowError{Line: l.lines[name], Reason: "there is no such token in the cluster"})
		}
	}
	slices.SortFunc(missing, func(a, b keyfile.RowError) int { return a.Line - b.Line })
	noteRows(p, "", missing)
	revoked := len(found) - len(missing)
	counts := map[string]int{"revoked": revoked, "not_found": len(missing), "skipped": len(skipped)}
	if err := p.Print(output, counts, cli.Text(fmt.Sprintf("%d revoked, %s\n", revoked, notRevoked(len(missing), len(skipped))))); err != nil {
		return err
	}
	return listResult(p, missing != nil, skipped != nil, ignoreNotFound)
}

// lookUp returns the times of those named tokens that exist.
func lookUp(ctx context.Context, c *cli.Client, names []string) (map[string]tokenTimes, error) {
	wanted, accounts := setOf(names), []string{}
	for account := range byAccount(names) {
		accounts = append(accounts, account)
	}
	// One list of all tokens would silently omit a forbidden account, so each account gets its own request.
	fetch := func(account string) (map[string]tokenTimes, error) {
		found := map[string]tokenTimes{}
		tokens := func(ctx context.Context) iter.Seq2[jetonclient.Token, error] { return c.API.Tokens(ctx, account) }
		return found, cli.Each(ctx, c, tokens, func(t jetonclient.Token) error {
			if info := indexToken(t); wanted[info.qualifiedName()] {
				found[info.qualifiedName()] = info.tokenTimes
			}
			return nil
		})
	}
	existing := map[string]tokenTimes{}
	add := func(_ string, found map[string]tokenTimes, err error) error {
		maps.Copy(existing, found)
		return err
	}
	// The first request goes alone, so that the others share its connection, and a wrong password is tried only once.
	first := min(1, len(accounts))
	if err := cli.FetchEach(accounts[:first], fetch, add); err != nil {
		return nil, err
	}
	return existing, cli.FetchEach(accounts[first:], fetch, add)
}

// matching leaves out and reports the rows whose name belongs to a token with a different creation time. Nobody has
// reviewed that token.
func (l nameList) matching(p *cli.Program, existing map[string]tokenTimes) (matching nameList, skipped []nameRow) {
	var notes []keyfile.RowError
	for _, row := range l.rows {
		t, exists := existing[row.name]
		if !exists || row.created.IsZero() || row.created.Unix() == time.UnixMilli(t.Created).Unix() {
			matching.add(row)
			continue
		}
		skipped = append(skipped, row)
		notes = append(notes, keyfile.RowError{Line: row.line, Reason: "skipped, because the token of that name has the creation time " + cmp.Or(cli.CSVTime(t.Created), "unknown")})
	}
	noteRows(p, "", notes)
	return matching, skipped
}

func notRevoked(missing, skipped int) string {
	if skipped == 0 {
		return fmt.Sprintf("%d not found", missing)
	}
	return fmt.Sprintf("%d not found, %d skipped", missing, skipped)
}

// listResult returns the error of a list that was revoked or previewed to its end.
func listResult(p *cli.Program, someMissing, someSkipped, ignoreNotFound bool) error {
	switch {
	case someSkipped:
		return cli.Conflict.Errorf("the skipped tokens were created again, or a spreadsheet has changed their names or times, as in 42 for 0042; " +
			"make a fresh list, and open it with all columns as text")
	case !someMissing:
		return nil
	case ignoreNotFound:
		p.Notef("note: the tokens that were not found are ignored because of --ignore-not-found")
		return nil
	}
	return cli.NotFound.Errorf("unless the tokens that were not found were revoked earlier, check their names in 'jeton token list'")
}
