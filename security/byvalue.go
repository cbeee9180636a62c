package security

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/security/account"
	"jeton/security/internal/jwtverify"
	"jeton/security/internal/oauthledger"
	"jeton/security/internal/trustindex"
	"jeton/security/keyfile"
	"jeton/security/token"
	"jeton/security/workload"
)

// maxLeakedTokens bounds the tokens in one text, each of which can cost a slow hash, a signature check or a log entry.
const maxLeakedTokens = 100

// InspectValue says whose the tokens in a text are, of any kind. It does not count as a use of a token.
func (s *Service) InspectValue(ctx context.Context, who Identity, text token.Secret) (token.Finding, error) {
	perm, leak, err := s.searchLeak(ctx, who, text)
	if err != nil {
		return token.Finding{}, err
	}
	all, err := s.findValues(ctx, perm.Visible(), leak)
	var missing []string
	if slices.ContainsFunc(all, found.recordsUses) {
		missing = s.gatherUses(ctx)
		all, err = s.findValues(ctx, perm.Visible(), leak)
	}
	if err != nil {
		return token.Finding{}, err
	}
	for i := range all {
		f := &all[i]
		if f.recordsUses() {
			f.UsesMissingFrom = missing
		}
		if f.Kind == token.KindFile {
			f.DifferentNodes = s.nodesWithOtherValue(ctx, f.Finding)
		}
		if !f.Active && f.secret.Reveal() != "" {
			f.Fingerprint = fingerprint(s.state.Current(), f.secret.Reveal())
		}
		if f.isCopy {
			f.Advice = "this imported key is never accepted, because its value is an access token, a JWT of an issuer that is or was configured, or a different service token: " +
				"give its caller a token with `jeton token rotate`"
		}
		if f.Kind == token.KindImported && f.Active && keyfile.IsStandIn(f.secret.Reveal()) {
			f.Advice = "this imported key looks like a masked key, a password hash or a placeholder, which others may know: revoke it unless it is the real key"
		}
	}
	return summary(all), nil
}

// RevokeValue revokes the tokens in a text, of any kind. A token may still be accepted if the result has Advice.
// An access token is revoked alone, a refresh token with its grant, and the value before a rotation
// without the current one. Unlike InspectValue, it does not wait for the uses of the last minute.
func (s *Service) RevokeValue(ctx context.Context, who Identity, text token.Secret) (token.Finding, error) {
	perm, leak, err := s.searchLeak(ctx, who, text)
	if err != nil {
		return token.Finding{}, err
	}
	all, err := s.findValues(ctx, perm.Visible(), leak)
	if err == nil && !all[0].Found {
		err = perm.ConfirmUnknown(ctx)
	}
	if err != nil {
		return token.Finding{}, err
	}
	// Once the caller's own credential is revoked, the caller can revoke nothing more.
	slices.SortStableFunc(all, func(a, b found) int { return a.closenessTo(who) - b.closenessTo(who) })
	for i := range all {
		err = cmp.Or(err, all[i].revokeWithOthers(ctx, perm)) // a token that the caller may not revoke must not protect the rest
	}
	if err != nil {
		return token.Finding{}, err
	}
	return summary(all), nil
}

func (s *Service) searchLeak(ctx context.Context, who Identity, text token.Secret) (Permission, token.Leak, error) {
	perm, err := s.authorizeAllCredentials(ctx, who)
	if err != nil {
		return Permission{}, token.Leak{}, err
	}
	if len(text.Reveal()) > token.MaxLeak {
		return Permission{}, token.Leak{}, &ArgumentError{fmt.Sprintf("the text is longer than %d KiB: give only the part with the token", token.MaxLeak>>10)}
	}
	return perm, token.Search(text), nil
}

func (f *found) revokeWithOthers(ctx context.Context, search Permission) error {
	if f.revoke == nil {
		return nil
	}
	if err := f.revoke(ctx, search); err != nil {
		return err
	}
	f.Active = len(f.Nodes) > 0
	for _, other := range f.others {
		switch {
		case other.isVisible(search.Visible()) && other.revoke != nil:
			if err := other.revoke(ctx, search); err != nil {
				return err
			}
		case other.Active:
			f.Active, f.Advice = true, "your token is revoked, but the text also has a credential of an account outside your delegation: ask an administrator to revoke it"
		}
	}
	f.Revoked = f.Advice == ""
	return nil
}

// summary puts the token that most needs attention first, because a client may ignore the others.
func summary(all []found) token.Finding {
	rank := func(f found) int {
		switch {
		case f.Active:
			return 0
		case !f.Revoked:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(all, func(a, b found) int { return rank(a) - rank(b) })
	var findings []token.Finding
	seen := map[string]bool{}
	for _, f := range all {
		// A service token is the same with and without padding.
		if id := string(f.Kind) + strings.TrimRight(f.secret.Reveal(), "="); !seen[id] {
			seen[id], findings = true, append(findings, f.Finding)
		}
	}
	findings[0].Others = append(findings[0].Others, findings[1:]...)
	return findings[0]
}

// found is a Finding with the means to revoke it.
type found struct {
	token.Finding
	secret    token.Secret // as it was looked up
	ofAccount bool         // Owner is a service account
	revoke    revocation   // nil: Jeton cannot
	others    []found      // its imported copy, and the text's tokens that the caller may not see
	isCopy    bool         // an imported token whose value is a different credential
}

// revocation revokes a value that was found. It authorizes the caller of the search again, for that revocation.
type revocation func(ctx context.Context, search Permission) error

func (f found) isVisible(v visible) bool { return v.all || f.ofAccount && v.has(f.Owner) }

// closenessTo is highest for a token that may be the caller's own credential.
func (f found) closenessTo(who Identity) int {
	switch {
	case f.Owner != who.Username:
		return 0
	case who.Token != nil && f.Name != who.Token.Name:
		return 1
	}
	return 2
}

func (f found) recordsUses() bool {
	return f.Kind == token.KindService || f.Kind == token.KindImported || f.Kind == token.KindJWT
}

// findValues returns the readings that are, or may be, tokens that the caller may see. If there is none, it returns
// one result that is not Found.
func (s *Service) findValues(ctx context.Context, visible visible, leak token.Leak) ([]found, error) {
	state, err := s.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	var all, hidden []found
	tokens := 0
	for _, reading := range leak.Readings {
		v := valueOf(reading, "")
		f := s.findReplicated(state, v, visible)
		if f.Found || v.bearer.Name != "" || v.isJWT {
			tokens++
		}
		if tokens > maxLeakedTokens {
			return nil, &ArgumentError{fmt.Sprintf("the text has more than %d tokens, or strings that look like tokens: split it", maxLeakedTokens)}
		}
		if f.isVisible(visible) && builtInAccount(v.bearer.Account()) != nil {
			s.addFileToken(ctx, &f, v.bearer)
		}
		switch f.secret = reading; {
		case !f.Found && f.Unanswered == nil:
		case f.isVisible(visible):
			all = append(all, f)
		default:
			hidden = append(hidden, f)
		}
	}
	if all == nil {
		return []found{{secret: leak.Bare, Finding: token.Finding{NoToken: !leak.Recognized}}}, nil
	}
	all[0].others = append(all[0].others, hidden...)
	return all, nil
}

// findReplicated also finds an imported copy of the value, so that revoking the value removes it.
func (s *Service) findReplicated(state *fsm.State, v value, visible visible) found {
	k := s.directory.kindOf(state, v)
	f := k.find(s, state, v, visible)
	if copied := s.findImportedKey(state, v, visible); copied.Found && k.name != token.KindImported {
		copied.isCopy, copied.Active = true, false
		if !f.Found {
			return copied
		}
		f.others = []found{copied}
	}
	return f
}

func (s *Service) findServiceToken(state *fsm.State, v value, _ visible) found {
	t, ok := state.ServiceToken(v.bearer.Account(), v.bearer.Name)
	if !ok {
		return found{}
	}
	return s.foundIn(state, t, token.KindService, bySecret(v.bearer.Secret))
}

func (s *Service) findImportedKey(state *fsm.State, v value, _ visible) found {
	c := importedKeyCredential{sum: sha256.Sum256([]byte(v.text.Reveal()))}
	t, ok := state.ImportedToken(c.sum)
	if !ok || !keyfile.Fits(v.text.Reveal()) {
		return found{}
	}
	return s.foundIn(state, t, token.KindImported, c.proves)
}

// foundIn finds a value that is the token's secret or its previous one.
func (s *Service) foundIn(state *fsm.State, t *fsm.ServiceToken, kind token.Kind, proves proof) found {
	_, refusal := s.directory.byTokenRecord(state, t, proves)
	f := found{ofAccount: true, Finding: token.Finding{
		Found: true, Kind: kind, Owner: t.Account, Name: t.Name, Active: refusal == nil,
		Created: t.Created, Expires: t.Expires, LastUsed: t.LastUsed, Enrolled: t.Enrollment() != fsm.Enrollment{},
	}}
	var c fsm.Command = &fsm.DeleteServiceToken{Account: t.Account, Name: t.Name, ID: t.ID}
	if !proves(t.Hash) {
		if t.Previous == nil || !proves(t.Previous.Hash) {
			return found{}
		}
		f.Previous, f.Expires = true, t.Previous.Until
		if t.Renewal != nil {
			f.RenewedFrom = t.Renewal.Address
		}
		c = &fsm.RevokePreviousSecret{Account: t.Account, Name: t.Name, Hash: t.Previous.Hash}
	}
	f.revoke = s.revoking(t.Account, c)
	return f
}

// revoking returns a found.revoke that proposes a command about a token of the account.
func (s *Service) revoking(principal string, c fsm.Command) revocation {
	return func(ctx context.Context, search Permission) error {
		perm, err := s.authorizeRevoking(ctx, search.Caller(), principal)
		if err == nil {
			_, _, err = search.And(perm).Propose(ctx, c) // if the value is already gone, this still waits for all nodes
		}
		return err
	}
}

func (s *Service) authorizeRevoking(ctx context.Context, who Identity, principal string) (Permission, error) {
	namespace, _, _ := strings.Cut(principal, "/")
	return s.authorizeAccounts(ctx, who, account.TokenAction(namespace, account.ActionDeleteServiceToken), principal)
}

func (s *Service) findOAuthToken(state *fsm.State, v value, _ visible) found {
	named, value := v.oauth, token.SecretFrom(v.text.Reveal())
	t, ok := state.OAuthToken(named.ID)
	if !ok || !sameHash(t.Access, value) && !sameHash(t.Refresh, value) {
		return found{}
	}
	f := found{ofAccount: t.Owner.Realm == realmServiceAccount.Name, Finding: token.Finding{
		Found: true, Kind: token.KindAccess, Owner: t.Owner.Username, Created: t.Created, Expires: t.Expires,
	}}
	usable := t.AccessInvalidatedBy == ""
	if named.Kind == token.RefreshToken {
		f.Kind, f.Expires, f.LastUsed = token.KindRefresh, t.Until, t.Refreshed
		usable = t.RefreshInvalidatedBy == "" && (t.Refreshed == 0 || s.now().Add(-oauthledger.RefreshWindow).UnixMilli() < t.Refreshed)
	} else if isSession(t) || isLogin(t) {
		f.Kind = token.KindSession
	}
	owner, valid := s.directory.identityOf(state, t.Owner)
	f.Active = usable && valid && s.now().UnixMilli() < f.Expires
	if owner.Token != nil {
		f.Name = owner.Token.Name
	}
	f.revoke = func(ctx context.Context, search Permission) (err error) {
		var perm Permission
		if who := search.Caller(); f.ofAccount && !who.May(account.ActionInvalidateToken) {
			perm, err = s.authorizeRevoking(ctx, who, f.Owner)
		} else {
			perm, err = s.AuthorizeChange(ctx, who, account.ActionInvalidateToken)
		}
		if err != nil {
			return err
		}
		return s.oauth.ledger.RevokePresented(ctx, search.And(perm), t, named.Kind)
	}
	return f
}

// findSingleUse finds the values that authenticate nobody.
func (s *Service) findSingleUse(state *fsm.State, v value, _ visible) found {
	if e, err := token.ParseEnrollment(v.text.Reveal()); err == nil {
		return s.findEnrollment(state, e)
	}
	return s.findJoinToken(state, v)
}

func (s *Service) findJoinToken(state *fsm.State, v value) found {
	named, err := peer.ParseJoinToken(v.text.Reveal())
	t, ok := state.JoinToken(named.ID)
	if err != nil || !ok || !token.VerifyText(t.Hash.Reveal(), token.SecretFrom(named.Secret)) {
		return found{}
	}
	f := found{Finding: token.Finding{
		Found: true, Kind: token.KindJoin, Owner: t.Creator.Principal, Expires: t.Expires,
		Active: t.UsedBy == "" && s.now().UnixMilli() < t.Expires && s.CreatorMayInvite(state, t),
	}}
	if m, ok := state.Member(t.UsedBy); ok {
		f.Advice = fmt.Sprintf("the join token has already admitted the node %s: if that is not yours, run `jeton node remove` for it, then `jeton ca rotate`", m.Name)
		return f
	}
	f.revoke = func(ctx context.Context, search Permission) error {
		perm, err := s.AuthorizeChange(ctx, search.Caller(), account.ActionCreateJoinToken)
		if err == nil {
			_, _, err = search.And(perm).Propose(ctx, &fsm.DeleteJoinToken{ID: t.ID})
		}
		return err
	}
	return f
}

// findJWT finds a JWT whose signature is valid and whose claims match a visible trust, even if it has
// expired. Of several trusts, it names one that admits the JWT now, with the most conditions.
func (s *Service) findJWT(state *fsm.State, v value, visible visible) found {
	signed, err := workload.Parse(v.text.Reveal())
	if err != nil {
		return found{}
	}
	var matches []*fsm.Trust
	var verified *jwtverify.VerifiedJWT
	for _, issuer := range s.directory.issuers.WithURLs(state, signed.IssuerURLs()) {
		if jwt := issuer.Verify(signed); jwt != nil {
			verified = jwt
			for t := range state.TrustsOfIssuer(issuer.Name) {
				if visible.has(t.Account) && trustindex.ConditionsOf(t).Match(verified.Claims) {
					matches = append(matches, t)
				}
			}
		}
	}
	if len(matches) == 0 {
		return found{}
	}
	slices.SortFunc(matches, func(a, b *fsm.Trust) int {
		return cmp.Or(len(b.Claims)-len(a.Claims), strings.Compare(a.Account, b.Account), strings.Compare(a.Name, b.Name))
	})
	untried := map[string][]*fsm.Trust{} // by account
	for _, t := range matches {
		untried[t.Account] = append(untried[t.Account], t)
	}
	i := slices.IndexFunc(matches, func(t *fsm.Trust) bool {
		use := jwtUse{account: t.Account, exchange: true, matches: untried[t.Account]}
		delete(untried, t.Account)
		return use.matches != nil && s.verdict(state, &jwtCredential{verified, use}).Accepted
	})
	t := matches[max(i, 0)]
	return found{ofAccount: true, Finding: token.Finding{
		Found: true, Kind: token.KindJWT, Owner: t.Account, Name: t.Name, LastUsed: t.LastUsed, Active: i >= 0,
		Advice: fmt.Sprintf("a platform's JWT cannot be revoked: `jeton trust delete %s/%s` refuses it, its access tokens and all other JWTs of that trust; "+
			"check with `jeton trust explain` that no other trust admits it, and create the trust again once the JWT has expired", t.Account, t.Name),
	}}
}

// topicFileValue asks a node whether its file has the token with this value.
const topicFileValue = "file_token_value"

func (s *Service) hasFileValue(ctx context.Context, value []byte) ([]byte, error) {
	b, _ := token.ParseBearer(string(value))
	hash, ok := s.directory.fileToken(b.Account(), b.Name)
	if !ok {
		return json.Marshal(false)
	}
	err := s.authenticator.verify(ctx, b.QualifiedName(), hash, b.Secret)
	if err != nil && !errors.Is(err, errInvalid) {
		return nil, err
	}
	return json.Marshal(err == nil)
}

// addFileToken asks all nodes for the token, and adds those that have it or may have it.
func (s *Service) addFileToken(ctx context.Context, f *found, b token.Bearer) {
	responses := ask[bool](ctx, s.peers, topicFileValue, []byte(b.Encode()))
	for _, r := range responses {
		if r.Value {
			f.Nodes = append(f.Nodes, r.Name)
		}
	}
	if f.Kind != token.KindService { // the secret of such a token was generated by a node, and is in no file
		f.Unanswered = responses.Missing()
	}
	slices.Sort(f.Nodes)
	if !f.Found && f.Nodes != nil {
		f.Found, f.Active, f.Kind, f.Owner, f.Name = true, true, token.KindFile, b.Account(), b.Name
	}
	if nodes := slices.Concat(f.Nodes, f.Unanswered); nodes != nil {
		f.Advice = fmt.Sprintf("a file token is revoked on each node that has it: run `jeton service-tokens delete %s %s` on %s", b.Account(), b.Name, strings.Join(nodes, ", "))
	}
}
