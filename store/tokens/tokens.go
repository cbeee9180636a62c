package tokens

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"slices"
	"time"

	"jeton/auth"
	"jeton/auth/files"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/lifetime"
	"jeton/model/remedy"
	"jeton/model/token"
	"jeton/store/query"
)

// CreatedToken is a new or rotated service token. Only the client keeps the value; the state has
// its hash.
type CreatedToken struct {
	Name          string `json:"name"`
	Value         string `json:"value"`                // the bearer value; never logged
	Expires       int64  `json:"expiration,omitempty"` // Unix milliseconds; 0: never
	Renewable     bool   `json:"renewable,omitempty"`
	EnrollBy      int64  `json:"enroll_by,omitempty"` // if set, Value is an enrollment string that expires then
	PreviousUntil int64  `json:"-"`                   // until when the secret before the rotation is valid; 0: it is not

	Revoked *RevokedSecret `json:"-"` // nil unless the rotation cut short the grace period of an earlier one
}

// RevokedSecret is the old value of an earlier rotation, which a further rotation has revoked.
type RevokedSecret struct {
	LastUsed int64 `json:"last_used,omitempty"` // as TokenInfo.PreviousLastUsed
}

// Format implements fmt.Formatter for every verb; the value is left out.
func (t CreatedToken) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "token "+t.Name) }

// LogValue implements slog.LogValuer; the value is left out.
func (t CreatedToken) LogValue() slog.Value { return slog.StringValue("token " + t.Name) }

// CreateServiceToken creates an index-backed token; an empty name means a random one.
func (s *Service) CreateServiceToken(ctx context.Context, who auth.Identity, namespace, service, name string, o TokenOptions) (CreatedToken, error) {
	action := account.TokenAction(namespace, account.ActionCreateServiceToken)
	perm, err := s.core.AuthorizeAccounts(ctx, who, action, namespace+"/"+service)
	if err != nil {
		return CreatedToken{}, err
	}
	if err := s.core.CheckTLS(featureCreateToken); err != nil {
		return CreatedToken{}, err
	}
	if name == "" {
		name = token.NewName()
	}
	if err := checkTokenPath(namespace, service, name); err != nil {
		return CreatedToken{}, err
	}
	if token.Redact(name) != name {
		return CreatedToken{}, auth.Invalid("the name of a token must not have the form of a token: the audit log would not show it")
	}
	metadata, err := o.check(namespace + "/" + service)
	if err != nil {
		return CreatedToken{}, err
	}
	if err := s.core.CheckNotWider(ctx, who, action, namespace+"/"+service, o.Roles); err != nil {
		return CreatedToken{}, err
	}
	bearer := token.Bearer{Namespace: namespace, Service: service, Name: name, Secret: token.NewSecret()}
	if _, inFile := s.core.Directory.FileToken(bearer.Account(), name); inFile {
		return CreatedToken{}, &auth.NameInFileError{Name: bearer.Account() + "/" + name, File: files.ComparedTokens, Node: s.core.Peers.Self().Name, Remedy: "run `" + remedy.DeleteFileToken(bearer.Account(), name).String() + "`"}
	}
	record := fsm.ServiceToken{
		Account:  bearer.Account(),
		Name:     name,
		ID:       rand.Text(),
		Hash:     fsm.Sensitive(token.HashFast(bearer.Secret).Text()),
		Created:  s.core.Now().UnixMilli(),
		Creator:  who.Creator(),
		GivenTo:  who.RecipientIfRunAs(),
		Metadata: metadata,
		Roles:    stored.RoleLimit(o.Roles),
	}
	if o.EnrollWithin > 0 {
		o.Renewable, o.Expiration = true, cmp.Or(o.Expiration, defaultEnrolledLifetime(s.core.State.Current()))
	}
	if o.Expiration > 0 {
		record.Expires = record.Created + o.Expiration.Milliseconds()
	}
	if record.Expires, err = lifetime.LimitExpiry(s.core.State.Current(), record.Created, record.Expires); err != nil {
		return CreatedToken{}, &auth.ArgumentError{Reason: err.Error()}
	}
	if o.Renewable {
		if record.Renewal, err = lifetime.RenewalOf(record.Created, record.Expires); err != nil {
			return CreatedToken{}, codes.ExpiryRequired.Wrap(&auth.ArgumentError{Reason: err.Error()})
		}
	}
	enrollment, issued := s.newEnrollment(who, bearer, o.EnrollWithin)
	if issued != nil {
		record.Renewal.Enrollment.Awaited = true
	}
	if err := s.create(ctx, perm, namespace, service, record, issued); err != nil {
		return CreatedToken{}, err
	}
	return s.withEnrollment(CreatedToken{Name: name, Value: bearer.Encode(), Expires: record.Expires, Renewable: o.Renewable}, enrollment, issued), nil
}

// create proposes the token. Its account must exist, but may be disabled.
func (s *Service) create(ctx context.Context, perm auth.Permission, namespace, service string, record fsm.ServiceToken, enrollment *fsm.EnrollmentString) error {
	_, builtIn := account.Lookup(namespace, service)
	if !builtIn && stored.CheckAccountName(s.core.State.Current(), namespace, service) != nil {
		return &auth.UnknownAccountError{Principal: record.Account}
	}
	code, again, err := perm.Propose(ctx, &fsm.CreateServiceToken{Token: record, UserManaged: !builtIn, Enrollment: enrollment})
	if err != nil || code == fsm.OK {
		return err
	}
	there, ok := s.core.State.Current().ServiceToken(record.Account, record.Name)
	switch {
	case ok && there.ID == record.ID:
		return nil // an attempt whose outcome was dropped has created it
	case code == fsm.Exists:
		return &TokenExistsError{Principal: record.Account, Name: record.Name}
	case again:
		return auth.ErrOutcomeUnknown // an earlier attempt may have created it
	}
	return &auth.UnknownAccountError{Principal: record.Account}
}

// DeleteServiceToken revokes an index-backed token, even if its account was deleted. It
// proposes the command even if this node does not have the token, because its state may
// be outdated. A token needs no privilege to delete itself.
func (s *Service) DeleteServiceToken(ctx context.Context, who auth.Identity, namespace, service, name string) (found bool, err error) {
	action := account.TokenAction(namespace, account.ActionDeleteServiceToken)
	itself := who.AuthenticatedWith(namespace, service, name)
	var perm auth.Permission
	if itself {
		perm = s.core.AuthorizeOwn(ctx, who, action)
	} else if perm, err = s.core.AuthorizeAccounts(ctx, who, action, namespace+"/"+service); err != nil {
		return false, err
	}
	if err := s.core.CheckTLS(featureDeleteToken); err != nil {
		return false, err
	}
	if err := checkTokenPath(namespace, service, name); err != nil {
		return false, err
	}
	if _, builtIn := account.Lookup(namespace, service); !builtIn && stored.CheckAccountName(s.core.State.Current(), namespace, service) != nil {
		return false, nil
	}
	c := &fsm.DeleteServiceToken{Account: namespace + "/" + service, Name: name}
	if itself {
		c.ID = who.ServiceToken().ID // not a later token with the same name
	}
	return auth.Deleted(perm.Propose(ctx, c))
}

func checkTokenPath(namespace, service, name string) error {
	if err := auth.CheckPath(namespace, service); err != nil {
		return err
	}
	if !token.ValidName(name) {
		return &auth.TokenNameError{Name: name}
	}
	return nil
}

// Credentials are the tokens of a service account: the index-backed ones, and the
// file-backed ones of the nodes that were asked.
type Credentials struct {
	Account    string              // NAMESPACE/SERVICE
	NodeName   string              // the answering node
	Count      int                 // of Tokens
	Tokens     iter.Seq[TokenInfo] // sorted by name; read from the state on the way, since there may be many
	FileTokens []FileToken
	Nodes      auth.NodesHeader // who answered; for a local listing only this node
}

// FileToken is a file-backed token's name with the nodes that hold it.
type FileToken struct {
	Name  string
	Nodes []string // node names, sorted
}

// TokenInfo is an index-backed service token as listings show it. All times are Unix milliseconds.
type TokenInfo struct {
	Account       string          `json:"-"` // NAMESPACE/SERVICE
	Name          string          `json:"-"`
	Created       int64           `json:"creation"`
	Creator       fsm.Creator     `json:"creator"`
	Expires       int64           `json:"expiration,omitempty"`                  // 0: never
	LastUsed      int64           `json:"last_used,omitempty"`                   // the hour; 0: never
	PreviousUntil int64           `json:"previous_secret_valid_until,omitempty"` // until when the secret before the last rotation is valid; 0: it is not
	Metadata      json.RawMessage `json:"metadata"`
	Roles         []string        `json:"roles,omitzero"`                   // to which it is narrowed; nil: it is not
	Imported      bool            `json:"imported,omitempty"`               // its secret is an imported key, or its previous one is and is still valid
	KeyLastUsed   int64           `json:"imported_key_last_used,omitempty"` // the hour; after a rotation, only uses since then count

	// While the previous secret is valid: the hour of its last recorded use since the rotation, and OldValueInUse.
	PreviousLastUsed int64 `json:"previous_secret_last_used,omitempty"`
	PreviousInUse    bool  `json:"previous_secret_in_use,omitempty"`
	// ExpiredInUse is set if callers still send the expired token, or if it is ExpiredUnrenewed. Only lists of all
	// accounts' tokens have it.
	ExpiredInUse bool `json:"expired_in_use,omitempty"`

	Renewable      bool             `json:"renewable,omitempty"`
	RenewalOverdue bool             `json:"renewal_overdue,omitempty"` // less than a quarter of its lifetime is left
	SecondHolder   fsm.SecondHolder `json:"second_holder,omitzero"`
	Enrollment     TokenEnrollment  `json:"enrollment,omitzero"`

	// GivenTo was given the current value, and PreviousGivenTo the one in its grace period. Each is zero
	// if that was not recorded.
	GivenTo         fsm.Creator `json:"given_to,omitzero"`
	PreviousGivenTo fsm.Creator `json:"previous_secret_given_to,omitzero"`
}

// Credentials lists the tokens of an account: the index-backed ones, and the file-backed
// ones of all nodes or of this one. An unknown account has none. An expired token is
// listed for another week.
func (s *Service) Credentials(ctx context.Context, who auth.Identity, namespace, service string, allNodes bool) (Credentials, error) {
	return s.MatchingCredentials(ctx, who, namespace, service, "", allNodes)
}

// MatchingCredentials is Credentials for the tokens that match a pattern, as in TokenFilter.Match.
func (s *Service) MatchingCredentials(ctx context.Context, who auth.Identity, namespace, service, match string, allNodes bool) (Credentials, error) {
	if _, err := s.core.AuthorizeAccounts(ctx, who, account.ActionGetServiceCredentials, namespace+"/"+service); err != nil {
		return Credentials{}, err
	}
	if err := s.core.CheckTLS(auth.FeatureCredentials); err != nil {
		return Credentials{}, err
	}
	// The list must include every token that any node has acknowledged.
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return Credentials{}, err
	}
	principal, pattern := namespace+"/"+service, query.NewTokenPattern(match)
	c := Credentials{Account: principal, NodeName: s.core.Peers.Self().Name, Count: pattern.Count(state, principal)}
	now := s.core.Now()
	c.Tokens = func(yield func(TokenInfo) bool) {
		for t := range pattern.Tokens(state, principal) {
			if !yield(tokenInfo(state, t, now)) {
				return
			}
		}
	}
	if allNodes {
		c.FileTokens, c.Nodes = s.gatherFileTokens(ctx, principal)
	} else {
		c.Nodes = auth.NodesHeader{Total: 1, Successful: 1}
		for _, name := range s.core.Directory.FileTokens(ctx, principal) {
			c.FileTokens = append(c.FileTokens, FileToken{Name: name, Nodes: []string{c.NodeName}})
		}
	}
	c.FileTokens = slices.DeleteFunc(c.FileTokens, func(t FileToken) bool { return !pattern.Has(principal, t.Name) })
	return c, nil
}

// tokenInfo returns what listings show of a record.
func tokenInfo(state *fsm.State, t *fsm.ServiceToken, now time.Time) TokenInfo {
	info := TokenInfo{
		Account: t.Account, Name: t.Name, Created: t.Created, Creator: t.Creator,
		Expires: t.Expires, LastUsed: t.LastUsed, Metadata: stored.ShownMetadata(t.Metadata), Roles: t.Roles,
		Imported: lifetime.HasImportedKey(t, now), GivenTo: ifRecorded(t.Recipient()),
	}
	if t.Previous != nil && t.Previous.Until > now.UnixMilli() {
		info.PreviousUntil, info.PreviousLastUsed, info.PreviousInUse = t.Previous.Until, t.Previous.LastUsed, OldValueInUse(t, now)
		info.PreviousGivenTo = ifRecorded(t.PreviousRecipient())
	}
	if t.Renewal != nil {
		info.Renewable, info.RenewalOverdue, info.SecondHolder = true, !state.RenewsInTime(t, now.UnixMilli()), t.Renewal.SecondHolder
		info.Enrollment = enrollmentInfo(state, t)
	}
	if info.Imported {
		info.KeyLastUsed = lifetime.KeyLastUsed(t)
	}
	return info
}

// gatherFileTokens asks every node for the account's tokens in its file.
func (s *Service) gatherFileTokens(ctx context.Context, principal string) ([]FileToken, auth.NodesHeader) {
	nodes := map[string][]string{} // token name → node names
	responses := auth.Ask[[]string](ctx, s.core.Peers, auth.TopicFileTokens, []byte(principal))
	for _, r := range responses {
		for _, name := range r.Value {
			nodes[name] = append(nodes[name], r.Name)
		}
	}
	tokens := make([]FileToken, 0, len(nodes))
	for name, holders := range nodes {
		slices.Sort(holders)
		tokens = append(tokens, FileToken{Name: name, Nodes: holders})
	}
	slices.SortFunc(tokens, func(a, b FileToken) int { return cmp.Compare(a.Name, b.Name) })
	return tokens, auth.NodesHeaderOf(responses)
}

// checkAllCredentials returns the accounts whose tokens the caller may list.
func (s *Service) checkAllCredentials(ctx context.Context, who auth.Identity) (auth.Visible, error) {
	perm, err := s.authorizeAllCredentials(ctx, who)
	return perm.Visible(), err
}

// authorizeAllCredentials is checkAllCredentials for an operation that may revoke what it finds.
func (s *Service) authorizeAllCredentials(ctx context.Context, who auth.Identity) (auth.Permission, error) {
	perm, err := s.core.AuthorizeAccounts(ctx, who, account.ActionAllCredentials)
	if err != nil {
		return auth.Permission{}, err
	}
	return perm, s.core.CheckTLS(auth.FeatureCredentials)
}

// TokenUnknownError is a service token that does not exist.
type TokenUnknownError struct{ Principal, Name string }

func (e *TokenUnknownError) Error() string {
	return fmt.Sprintf("service account token [%s/%s] does not exist", e.Principal, e.Name)
}

// TokenExistsError is a create of a token name that is taken.
type TokenExistsError struct{ Principal, Name string }

func (e *TokenExistsError) Error() string {
	return fmt.Sprintf("service account token [%s/%s] already exists", e.Principal, e.Name)
}

// The features that need TLS in production mode, by Elasticsearch's names.
const (
	featureCreateToken = "create service account token"
	featureDeleteToken = "delete service account token"
	featureRotateToken = "rotate service account token"
)
