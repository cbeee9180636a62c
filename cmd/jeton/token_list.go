package main

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
)

// acceptNodes asks for the response with the file tokens of all nodes.
const acceptNodes = "application/vnd.elasticsearch+json;compatible-with=9"

// tokenInfo is a token in the output of -o json.
type tokenInfo struct {
	ServiceAccount string   `json:"service_account"`
	Name           string   `json:"name"`
	Type           string   `json:"type"`  // index or file
	Nodes          []string `json:"nodes"` // with the file token; empty for an index token, which is on every node
	Expired        bool     `json:"expired"`
	tokenRecord
}

// tokenRecord is what the API lists about an index token.
type tokenRecord struct {
	tokenTimes
	Roles       []string `json:"roles,omitzero"`     // to which it is narrowed; nil: it has all of its account's
	Imported    bool     `json:"imported,omitempty"` // an imported key is its value, or its old value
	KeyLastUsed int64    `json:"imported_key_last_used,omitempty"`

	PreviousLastUsed int64 `json:"previous_secret_last_used,omitempty"`
	PreviousInUse    bool  `json:"previous_secret_in_use,omitempty"`
}

// tokenTimes are Unix milliseconds, as in the API. 0 is never or, for a file token, not known.
type tokenTimes struct {
	Created       int64 `json:"creation,omitempty"`
	Expires       int64 `json:"expiration,omitempty"`
	LastUsed      int64 `json:"last_used,omitempty"`
	PreviousUntil int64 `json:"previous_secret_valid_until,omitempty"`
}

func indexToken(account, name string, t tokenRecord) tokenInfo {
	expired := t.Expires != 0 && t.Expires <= time.Now().UnixMilli()
	return tokenInfo{account, name, "index", []string{}, expired, t}
}

func (p *program) tokenListCommand(f *clientFlags) *cobra.Command {
	var unused, expiring apiTime
	var imported bool
	cmd := &cobra.Command{
		Use:   "list [NAMESPACE/SERVICE]",
		Short: "List the tokens of a service account, or of all accounts",
		Long: `List the tokens of a service account, or of all accounts.

File tokens are listed only if you name their account, and without a filter. NODES says
which nodes have them in their file. ONLY ROLES appears if a token was created with --role.

Uses are recorded by the hour, and shown after about a minute. Those of file tokens are
not recorded. An expired token stays in the list for a week. A warning names each old
value of a rotation that is still in use.`,
		Args: cobra.MatchAll(cobra.MaximumNArgs(1), accountArg),
	}
	cmd.Flags().Var(&unused, "unused", "list only tokens that were neither used nor created within this `time`, such as 90d; at least 1h")
	cmd.Flags().BoolVar(&imported, "imported", false, "list only tokens with an imported key, also as the old value of a rotation")
	cmd.Flags().Var(&expiring, "expiring", "list only tokens that are still valid and expire within this `time`, such as 30d")
	output := outputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		switch {
		case imported && expiring != "":
			return usageErrorf("give either --imported or --expiring")
		case imported:
			return p.listImported(ctx, c, output, strings.Join(args, ""), string(unused))
		case expiring != "":
			return p.listExpiring(ctx, c, output, strings.Join(args, ""), string(unused), expiring.duration())
		}
		if len(args) == 0 {
			list := p.newTokenListing(c, output, tokenHeader, tokenInfo.qualifiedRow)
			return list.finish(c.indexTokens(ctx, string(unused), list.add))
		}
		return p.listTokensOf(ctx, c, output, args[0], string(unused))
	})
	return cmd
}

func (p *program) listTokensOf(ctx context.Context, c *client, output *choice, account, unused string) (err error) {
	list := p.newTokenListing(c, output, tokenHeader, tokenInfo.row, [2]string{"service_account", account})
	var asked nodesAsked
	if unused == "" {
		asked, err = c.tokensOf(ctx, account, list.add)
	} else {
		err = c.indexTokens(ctx, unused, func(t tokenInfo) error {
			if t.ServiceAccount != account {
				return nil
			}
			return list.add(t)
		})
	}
	if err == nil && list.count == 0 {
		err = c.missingAccount(ctx, account)
	}
	if err == nil && asked.Failed > 0 {
		p.notef("jeton: %d of %d nodes did not answer; their file tokens are missing from this list", asked.Failed, asked.Total)
		if list.json != nil {
			list.json.close()
			err = list.json.value("failed_nodes", asked.Failed)
		}
	}
	return list.finish(err)
}

// listExpiring lists the tokens that expire within a time: those of the account, or all for "".
func (p *program) listExpiring(ctx context.Context, c *client, output *choice, account, unused string, within time.Duration) error {
	if within <= 0 {
		return usageErrorf("--expiring must be greater than zero: give a time such as 30d")
	}
	list := p.newTokenListing(c, output, tokenHeader, tokenInfo.qualifiedRow)
	err := c.indexTokens(ctx, unused, func(t tokenInfo) error {
		switch {
		case account != "" && t.ServiceAccount != account:
		case t.expiresWithin(within):
			return list.add(t)
		case time.Until(time.UnixMilli(t.PreviousUntil)) < within:
			list.old.add(t) // only its old value expires
		}
		return nil
	})
	if err == nil && list.count == 0 && account != "" {
		err = c.missingAccount(ctx, account)
	}
	return list.finish(err)
}

func (t tokenInfo) expiresWithin(d time.Duration) bool {
	return t.Expires != 0 && !t.Expired && time.Until(time.UnixMilli(t.Expires)) < d
}

// listImported lists the tokens with an imported key: those of the account, or all for "".
func (p *program) listImported(ctx context.Context, c *client, output *choice, account, unused string) error {
	type credential struct {
		Account string `json:"service_account"`
		Name    string `json:"name"`
		tokenRecord
	}
	query := url.Values{"imported": {"true"}}
	if unused != "" {
		query.Set("unused_for", unused)
	}
	var silent []string
	list := p.newTokenListing(c, output, importedHeader, tokenInfo.importedRow)
	get := request{method: http.MethodGet, path: "/_security/service/_credentials?" + query.Encode()}
	err := c.readList(ctx, get, "credentials", map[string]any{"uses_missing_from": &silent}, func(r *jsonReader) error {
		return readElements(r, func(t credential) error {
			if account != "" && t.Account != account {
				return nil
			}
			return list.add(indexToken(t.Account, t.Name, t.tokenRecord))
		})
	})
	if err == nil && list.count == 0 && account != "" {
		err = c.missingAccount(ctx, account)
	}
	p.noteMissingUses(silent)
	return list.finish(err)
}

func (p *program) noteMissingUses(nodes []string) {
	if len(nodes) > 0 {
		p.notef("warning: no answer from %s, so uses there in the last minute are missing", visible(strings.Join(nodes, ", ")))
	}
}

// nodesAsked counts the nodes that were asked for their file tokens.
type nodesAsked struct{ Total, Failed int }

// tokensOf yields the tokens of an account: the index tokens, then the file tokens, each sorted
// by name.
func (c *client) tokensOf(ctx context.Context, account string, yield func(tokenInfo) error) (nodesAsked, error) {
	var files struct {
		Asked  nodesAsked                          `json:"_nodes"`
		Tokens map[string]struct{ Nodes []string } `json:"file_tokens"`
	}
	get := request{method: http.MethodGet, path: credentialPath(account) + "?detail=true", accept: acceptNodes}
	err := c.readList(ctx, get, "tokens", map[string]any{"nodes_credentials": &files}, func(r *jsonReader) error {
		return readMembers(r, func(name string, t tokenRecord) error { return yield(indexToken(account, name, t)) })
	})
	for _, name := range slices.Sorted(maps.Keys(files.Tokens)) {
		if err == nil {
			err = yield(tokenInfo{ServiceAccount: account, Name: name, Type: "file", Nodes: files.Tokens[name].Nodes})
		}
	}
	return files.Asked, err
}

// indexTokens yields the tokens of all accounts, without file tokens. If unused is a time, it
// yields only those that nobody has used for it.
func (c *client) indexTokens(ctx context.Context, unused string, yield func(tokenInfo) error) error {
	if unused != "" && apiTime(unused).duration() == 0 { // to the client, 0 means all tokens
		return errors.New("--unused must be at least 1h: uses are recorded by the hour")
	}
	list := func(ctx context.Context) iter.Seq2[jetonclient.Token, error] {
		return c.api.AllTokens(ctx, apiTime(unused).duration())
	}
	return each(ctx, c, list, func(t jetonclient.Token) error {
		times := tokenTimes{unixMilli(t.Created), unixMilli(t.Expires), unixMilli(t.LastUsed), unixMilli(t.PreviousUntil)}
		return yield(indexToken(t.Account, t.Name, tokenRecord{times, t.Roles, t.Imported, unixMilli(t.KeyLastUsed), unixMilli(t.PreviousLastUsed), t.PreviousInUse}))
	})
}

var tokenHeader = []string{"NAME", "NODES", "EXPIRES", "LAST USED", "OLD VALUE UNTIL", "ONLY ROLES" + optionalColumn}

func (t tokenInfo) row() []string {
	nodes, expires, used, old := "all", "", usedHour(t.LastUsed), ""
	if t.Type == "file" {
		nodes, used = strings.Join(t.Nodes, ","), "unknown"
	}
	if t.Expires != 0 {
		expires = minute(t.Expires)
	}
	if t.Expired {
		expires = "expired " + expires
	}
	if t.PreviousUntil != 0 {
		old = minute(t.PreviousUntil)
	}
	switch {
	case t.PreviousInUse:
		old += " (in use)"
	case t.PreviousLastUsed != 0:
		old += " (last used " + usedHour(t.PreviousLastUsed) + ")"
	}
	row := []string{t.Name, nodes, expires, used, old}
	if t.Roles != nil {
		row = append(row, cmp.Or(roleList(t.Roles), "(none)"))
	}
	return row
}

var importedHeader = []string{"NAME", "KEY LAST USED", "ROTATED", "KEY VALID UNTIL"}

// importedRow is about the imported key alone, not about the value that has replaced it.
func (t tokenInfo) importedRow() []string {
	until := ""
	if end := cmp.Or(t.PreviousUntil, t.Expires); end != 0 {
		until = minute(end)
	}
	return []string{t.ServiceAccount + "/" + t.Name, usedHour(t.KeyLastUsed), yesNo(t.PreviousUntil != 0), until}
}

// qualifiedRow is the row in a table with the tokens of several accounts.
func (t tokenInfo) qualifiedRow() []string {
	t.Name = t.ServiceAccount + "/" + t.Name
	return t.row()
}
