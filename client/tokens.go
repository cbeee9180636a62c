package client

import (
	"context"
	"encoding/json"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// A Token describes a service token. Its value is shown only once, in an [IssuedToken].
type Token struct {
	Account   string
	Name      string
	Roles     []string        // as in TokenOptions
	Metadata  json.RawMessage // as in TokenOptions
	CreatedBy Author
	Imported  bool // its value is an imported key, or the one in its grace period is

	// A zero time means never.
	Created       time.Time
	Expires       time.Time
	LastUsed      time.Time // the beginning of the hour
	PreviousUntil time.Time // the end of the last rotation's grace period
	KeyLastUsed   time.Time // LastUsed of the imported key; after a rotation, only uses since then count

	// PreviousLastUsed is LastUsed of the value in its grace period; only uses since the rotation count.
	PreviousLastUsed time.Time
	// PreviousInUse is true if a caller will probably fail at PreviousUntil.
	PreviousInUse bool
	// ExpiredInUse is true if the token has expired, and a caller has sent it in the last 26 hours, or it is
	// renewable and was in use until then. Only lists
	// of the tokens of all accounts have it.
	ExpiredInUse bool

	// Renewable is true if its holder may replace its value. RenewalOverdue is true if that has not
	// happened, and less than a quarter of its lifetime is left.
	Renewable, RenewalOverdue bool
	// SecondHolder is zero unless two holders have tried to renew it since its last rotation.
	SecondHolder SecondHolder
	// Enrollment is zero unless it was created or last rotated with EnrollWithin.
	Enrollment Enrollment

	// GivenTo was given the current value, by creating or rotating the token, and PreviousGivenTo the one in
	// its grace period. Each is zero if Jeton did not record that yet.
	GivenTo, PreviousGivenTo Author
}

// SecondHolder describes a renewal that was refused because another holder had renewed the same value.
type SecondHolder struct {
	Time                     time.Time
	RenewedFrom, RefusedFrom string // addresses
}

// Enrollment says whether a machine has chosen a token's value with "jeton enroll".
type Enrollment struct {
	Awaited  bool      // none has yet
	EnrollBy time.Time // when the unused string expires; zero if the cluster no longer has it
	Time     time.Time
	Address  string // of the machine
}

// An IssuedToken is a token that was just created or rotated.
type IssuedToken struct {
	Name          string
	Value         Secret // the bearer token
	Expires       time.Time
	PreviousUntil time.Time // until when the value before a rotation works
	Renewable     bool
	// EnrollBy is set if Value is an enrollment string, which expires then.
	EnrollBy time.Time

	// RevokedOldest is true if the rotation cut short the grace period of an earlier one.
	RevokedOldest bool
	// OldestLastUsed is the [Token.PreviousLastUsed] that the revoked value had.
	OldestLastUsed time.Time
}

// TokenOptions are the optional settings of a new token.
type TokenOptions struct {
	// Lifetime is the time until the token expires. Zero means never, or as late as the
	// cluster setting service_token.max_lifetime allows.
	Lifetime time.Duration
	// Roles limits the token to these of its account's roles. Nil means all of them, and an empty
	// slice means none.
	Roles []string
	// Metadata is a JSON object that Jeton stores with the token.
	Metadata json.RawMessage
	// Renewable lets the token replace itself, as "jeton token renew" does. It must then expire.
	Renewable bool
	// EnrollWithin, if set, asks for a string for "jeton enroll" that is valid for so long, in place of the
	// value. The token is then renewable, and lives for 30 days by default.
	EnrollWithin time.Duration
}

// RotateOptions are the optional settings of a rotation.
type RotateOptions struct {
	// Grace is how long the old value still works. Zero means 24 hours, and a negative value,
	// such as NoGrace, revokes it at once.
	Grace time.Duration
	// Lifetime is the time until the new value expires. Zero keeps the token's expiry, or gives a
	// renewable token its whole lifetime again.
	Lifetime time.Duration
	// Renewable, if not nil, changes whether the token is renewable.
	Renewable *bool
	// EnrollWithin is as in TokenOptions.
	EnrollWithin time.Duration
}

// NoGrace, as [RotateOptions.Grace], revokes the old value at once.
const NoGrace time.Duration = -1

type wireToken struct {
	Account       string `json:"service_account"`
	Name          string
	Roles         []string
	Metadata      json.RawMessage
	Creator       wireCreator
	Creation      millis
	Expiration    millis
	LastUsed      millis `json:"last_used"`
	PreviousUntil millis `json:"previous_secret_valid_until"`
	Imported      bool
	KeyLastUsed   millis `json:"imported_key_last_used"`

	PreviousLastUsed millis `json:"previous_secret_last_used"`
	PreviousInUse    bool   `json:"previous_secret_in_use"`
	ExpiredInUse     bool   `json:"expired_in_use"`

	Renewable      bool
	RenewalOverdue bool `json:"renewal_overdue"`
	SecondHolder   struct {
		Time        millis
		RenewedFrom string `json:"renewed_from"`
		RefusedFrom string `json:"refused_from"`
	} `json:"second_holder"`
	Enrollment struct {
		Awaited  bool
		EnrollBy millis `json:"enroll_by"`
		Time     millis
		Address  string
	}

	GivenTo         wireCreator `json:"given_to"`
	PreviousGivenTo wireCreator `json:"previous_secret_given_to"`
}

func (w wireToken) token(account, name string) Token {
	return Token{
		Account: account, Name: name, Roles: w.Roles, Metadata: w.Metadata, CreatedBy: w.Creator.author(), Imported: w.Imported, KeyLastUsed: w.KeyLastUsed.time(),
		Created: w.Creation.time(), Expires: w.Expiration.time(), LastUsed: w.LastUsed.time(), PreviousUntil: w.PreviousUntil.time(),
		PreviousLastUsed: w.PreviousLastUsed.time(), PreviousInUse: w.PreviousInUse, ExpiredInUse: w.ExpiredInUse, Renewable: w.Renewable, RenewalOverdue: w.RenewalOverdue,
		SecondHolder: SecondHolder{w.SecondHolder.Time.time(), w.SecondHolder.RenewedFrom, w.SecondHolder.RefusedFrom},
		Enrollment:   Enrollment{w.Enrollment.Awaited, w.Enrollment.EnrollBy.time(), w.Enrollment.Time.time(), w.Enrollment.Address},
		GivenTo:      w.GivenTo.author(), PreviousGivenTo: w.PreviousGivenTo.author(),
	}
}

type issueRequest struct {
	Expiration string          `json:"expiration,omitzero"`
	Grace      string          `json:"grace_period,omitzero"`
	Roles      []string        `json:"roles,omitzero"`
	Metadata   json.RawMessage `json:"metadata,omitempty"`
	Renewable  *bool           `json:"renewable,omitzero"`
	Enroll     string          `json:"enroll_within,omitzero"`
}

type issueResponse struct {
	Token struct {
		Name       string
		Value      Secret
		Expiration millis
		Renewable  bool
		EnrollBy   millis `json:"enroll_by"`
	}
	PreviousUntil millis `json:"previous_secret_valid_until"`
	Revoked       *struct {
		LastUsed millis `json:"last_used"`
	} `json:"revoked_secret"`
}

func (r *issueResponse) complete() bool { return r.Token.Value != "" }

// credentialPath returns the path of an account's token or trust.
func credentialPath(account, kind, name string) (string, error) {
	path, err := accountPath(account)
	if err == nil && name == "" {
		err = invalidf("the %s's name is empty", kind)
	}
	return path + "/credential/" + kind + "/" + segment(name), err
}

// CreateToken creates a token for an account. If the name is empty, Jeton chooses one. If the name
// is taken, the error is [ErrExists]. If the account does not exist, it is [ErrInvalid].
//
// After [ErrOutcomeUnknown], revoke the token and create it again: its value cannot be recovered.
func (c *Client) CreateToken(ctx context.Context, account, name string, o TokenOptions) (IssuedToken, error) {
	path, err := accountPath(account)
	if err != nil {
		return IssuedToken{}, err
	}
	if path += "/credential/token"; name != "" {
		path += "/" + segment(name)
	}
	body := issueRequest{Roles: o.Roles, Metadata: o.Metadata}
	if o.Renewable {
		body.Renewable = &o.Renewable
	}
	token, err := c.issue(ctx, path, o.Lifetime, o.EnrollWithin, body)
	return token, reworded(err, ErrExists, "token "+account+"/"+name+" already exists; rotate it to get a new value, with a Lifetime if it has expired")
}

// RotateToken gives a token a new value. At most two values work at a time, so rotating again
// revokes the oldest at once, also after [ErrOutcomeUnknown].
func (c *Client) RotateToken(ctx context.Context, account, name string, o RotateOptions) (IssuedToken, error) {
	path, err := credentialPath(account, "token", name)
	if err != nil {
		return IssuedToken{}, err
	}
	body := issueRequest{Renewable: o.Renewable}
	switch {
	case o.Grace < 0:
		body.Grace = "0"
	case o.Grace > 0:
		body.Grace = timeValue(o.Grace)
	}
	return c.issue(ctx, path+"/_rotate", o.Lifetime, o.EnrollWithin, body)
}

func (c *Client) issue(ctx context.Context, path string, lifetime, enrollWithin time.Duration, body issueRequest) (IssuedToken, error) {
	switch {
	case lifetime < 0:
		return IssuedToken{}, invalidf("a token's lifetime must not be negative")
	case lifetime > 0:
		body.Expiration = timeValue(lifetime)
	}
	if enrollWithin != 0 {
		body.Enroll = timeValue(enrollWithin)
	}
	var options any // Elasticsearch's form of the request has no body
	if body.Expiration != "" || body.Grace != "" || body.Roles != nil || len(body.Metadata) > 0 || body.Renewable != nil || body.Enroll != "" {
		options = body
	}
	var r issueResponse
	if err := c.call(ctx, http.MethodPost, path, options, &r); err != nil {
		return IssuedToken{}, err
	}
	issued := IssuedToken{Name: r.Token.Name, Value: r.Token.Value, Expires: r.Token.Expiration.time(), PreviousUntil: r.PreviousUntil.time(), Renewable: r.Token.Renewable}
	issued.EnrollBy = r.Token.EnrollBy.time()
	if r.Revoked != nil {
		issued.RevokedOldest, issued.OldestLastUsed = true, r.Revoked.LastUsed.time()
	}
	return issued, nil
}

// RevokeToken deletes a token. When it returns nil, no node accepts the token, or any access token
// that was made from it. A token in a node's file cannot be revoked here: the error is
// [ErrNotFound], and the token keeps working.
func (c *Client) RevokeToken(ctx context.Context, account, name string) error {
	path, err := credentialPath(account, "token", name)
	if err != nil {
		return err
	}
	return c.delete(ctx, path, "token "+account+"/"+name)
}

// Tokens lists the tokens of an account, without those in the nodes' files. An account that does
// not exist has none. An error ends the list.
func (c *Client) Tokens(ctx context.Context, account string) iter.Seq2[Token, error] {
	return c.tokens(ctx, account, "?detail=true", nil)
}

// AllTokens is like [Client.Tokens] for all accounts. If unusedFor is positive, it lists only
// tokens that were neither used nor created within that time, which must be an hour or more.
func (c *Client) AllTokens(ctx context.Context, unusedFor time.Duration) iter.Seq2[Token, error] {
	return c.tokensOfAllAccounts(ctx, TokenFilter{UnusedFor: unusedFor}.query(), nil)
}

// ExpiringTokens is like [Client.AllTokens] for the valid tokens that expire within a time. It lists a renewable
// token only if its renewal is overdue.
func (c *Client) ExpiringTokens(ctx context.Context, within time.Duration) iter.Seq2[Token, error] {
	return c.tokensOfAllAccounts(ctx, url.Values{"expires_within": {timeValue(within)}}, nil)
}

// A TokenFilter selects the tokens that meet all of its conditions. The zero value selects all tokens.
type TokenFilter struct {
	Match         string        // a namespace, an account or ACCOUNT/NAME; * matches any characters
	UnusedFor     time.Duration // as in [Client.AllTokens]
	ExpiresWithin time.Duration // as in [Client.ExpiringTokens]
	OrAtRisk      bool          // ExpiresWithin also selects the tokens with PreviousInUse or a SecondHolder
	Imported      bool          // as in [Client.ImportedTokens]
	CreatedBy     string        // as in [Client.TokensCreatedBy]; it excludes Imported
}

// FindTokens lists the tokens that a filter selects, without those in the nodes' files. It fills in the report's
// UsesMissingFrom and Incomplete.
func (c *Client) FindTokens(ctx context.Context, f TokenFilter, report *TokenReport) iter.Seq2[Token, error] {
	return c.tokensOfAllAccounts(ctx, f.query(), members{"uses_missing_from": &report.UsesMissingFrom, "incomplete": &report.Incomplete})
}

func (f TokenFilter) query() url.Values {
	query := nonEmpty(map[string]string{"match": f.Match, "created_by": f.CreatedBy})
	if f.UnusedFor != 0 {
		query.Set("unused_for", timeValue(f.UnusedFor))
	}
	if f.ExpiresWithin != 0 {
		query.Set("expires_within", timeValue(f.ExpiresWithin))
	}
	if f.OrAtRisk {
		query.Set("or_at_risk", "true")
	}
	if f.Imported {
		query.Set("imported", "true")
	}
	return query
}

func (c *Client) tokensOfAllAccounts(ctx context.Context, query url.Values, others members) iter.Seq2[Token, error] {
	return listWith(ctx, c, withQuery(accountsPath+"/_credentials", query), "credentials", others, func(w wireToken, _ string) Token { return w.token(w.Account, w.Name) })
}

// A TokenReport has what a list of tokens says besides them. It is complete when the list ends.
type TokenReport struct {
	Node            string // the name of the node that responded
	Files           FileTokens
	UsesMissingFrom []string // the nodes that did not report their uses of the last minute
	Incomplete      []string // the reasons why a list by creator may lack tokens
}

// FileTokens are the tokens of an account in the nodes' files.
type FileTokens struct {
	ByName map[string]struct{ Nodes []string } `json:"file_tokens"`
	Asked  struct{ Total, Failed int }         `json:"_nodes"` // numbers of nodes
	// Unanswered names the nodes that Asked counts as failed.
	Unanswered []string `json:"-"`
}

func (f *FileTokens) read(r *response) error {
	type plain FileTokens // without this method
	if err := r.value((*plain)(f)); err != nil {
		return err
	}
	var wire struct {
		Nodes struct {
			Failures []struct {
				Cause struct{ Reason string } `json:"caused_by"` // "NAME: why"
			}
		} `json:"_nodes"`
	}
	err := json.Unmarshal(r.last, &wire)
	for _, failure := range wire.Nodes.Failures {
		name, _, _ := strings.Cut(failure.Cause.Reason, ": ")
		f.Unanswered = append(f.Unanswered, name)
	}
	return err
}

// ClusterTokens is like [Client.Tokens], and also asks every node for the report's Files.
func (c *Client) ClusterTokens(ctx context.Context, account string, report *TokenReport) iter.Seq2[Token, error] {
	return c.MatchingClusterTokens(ctx, account, "", report)
}

// MatchingClusterTokens is like [Client.ClusterTokens] for the tokens that match, as in [TokenFilter].
func (c *Client) MatchingClusterTokens(ctx context.Context, account, match string, report *TokenReport) iter.Seq2[Token, error] {
	query := nonEmpty(map[string]string{"detail": "true", "match": match})
	return c.tokens(ctx, account, "?"+query.Encode(), members{"nodes_credentials": &report.Files}, fromAllNodes)
}

// fromAllNodes asks for the format of an account's credentials that has every node's file tokens.
func fromAllNodes(req *http.Request) {
	req.Header.Set("Accept", "application/vnd.elasticsearch+json;compatible-with=9")
}

// FileTokens asks every node for an account's file tokens. Only [Client.BuiltInAccounts] can have some.
func (c *Client) FileTokens(ctx context.Context, account string) (files FileTokens, err error) {
	for _, err := range c.tokens(ctx, account, "", members{"nodes_credentials": &files}, fromAllNodes) {
		if err != nil {
			return files, err
		}
	}
	return files, nil
}

// BuiltInAccounts returns the sorted names of the built-in accounts that the caller may see.
func (c *Client) BuiltInAccounts(ctx context.Context) ([]string, error) {
	accounts, err := fetch[map[string]struct{}](ctx, c, http.MethodGet, accountsPath, nil)
	return slices.Sorted(maps.Keys(accounts)), err
}

// NodeTokens lists only the names of an account's tokens, as one node has them. The report has that
// Node, and its own Files.
func (c *Client) NodeTokens(ctx context.Context, account string, report *TokenReport) iter.Seq2[Token, error] {
	return c.tokens(ctx, account, "", members{"node_name": &report.Node, "file_tokens": &report.Files.ByName})
}

func (c *Client) tokens(ctx context.Context, account, query string, others members, options ...option) iter.Seq2[Token, error] {
	path, err := accountPath(account)
	if err != nil {
		return failed[Token](err)
	}
	return listWith(ctx, c, path+"/credential"+query, "tokens", others, func(w wireToken, name string) Token { return w.token(account, name) }, options...)
}
