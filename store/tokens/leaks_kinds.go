package tokens

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/auth/jwt"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/keyfile"
	"jeton/model/token"
	"jeton/model/workload"
	"jeton/store/oauth"
)

// findByKind returns the record that has a value of that kind. It may leave out a record that is not visible.
func (s *Service) findByKind(state *fsm.State, kind token.Kind, v auth.Value, visible auth.Visible) found {
	switch kind {
	case token.KindImported:
		return s.findImportedKey(state, v)
	case token.KindService:
		return s.findServiceToken(state, v)
	case token.KindAccess:
		return s.findOAuthToken(state, v)
	case token.KindJWT:
		return s.findJWT(state, v, visible)
	case token.KindFile, token.KindRefresh, token.KindSession, token.KindJoin, token.KindEnrollment:
		// KindOf never returns these. There is no default, so that the linter asks for a new kind.
	}
	return s.findSingleUse(state, v)
}

func (s *Service) findServiceToken(state *fsm.State, v auth.Value) found {
	t, ok := state.ServiceToken(v.Bearer.Account(), v.Bearer.Name)
	if !ok {
		return found{}
	}
	return s.foundIn(state, t, token.KindService, auth.BySecret(v.Bearer.Secret))
}

func (s *Service) findImportedKey(state *fsm.State, v auth.Value) found {
	sum := sha256.Sum256([]byte(v.Text.Reveal()))
	t, ok := state.ImportedToken(sum)
	if !ok || !keyfile.Fits(v.Text.Reveal()) {
		return found{}
	}
	return s.foundIn(state, t, token.KindImported, auth.ByKeySum(sum))
}

// foundIn finds a value that is the token's secret or its previous one.
func (s *Service) foundIn(state *fsm.State, t *fsm.ServiceToken, kind token.Kind, proves auth.Proof) found {
	f := found{ofAccount: true, Finding: token.Finding{
		Found: true, Kind: kind, Owner: t.Account, Name: t.Name, Active: s.core.Directory.AcceptsToken(state, t, proves),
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
	return func(ctx context.Context, search auth.Permission) error {
		perm, err := s.authorizeRevoking(ctx, search.Caller(), principal)
		if err == nil {
			_, _, err = search.And(perm).Propose(ctx, c) // if the value is already gone, this still waits for all nodes
		}
		return err
	}
}

func (s *Service) authorizeRevoking(ctx context.Context, who auth.Identity, principal string) (auth.Permission, error) {
	namespace, _, _ := strings.Cut(principal, "/")
	return s.core.AuthorizeAccounts(ctx, who, account.TokenAction(namespace, account.ActionDeleteServiceToken), principal)
}

func (s *Service) findOAuthToken(state *fsm.State, v auth.Value) found {
	named, value := v.OAuth, token.SecretFrom(v.Text.Reveal())
	t, ok := state.OAuthToken(named.ID)
	if !ok || !auth.SameHash(t.Access, value) && !auth.SameHash(t.Refresh, value) {
		return found{}
	}
	f := found{ofAccount: t.Owner.Realm == auth.RealmServiceAccount.Name, Finding: token.Finding{
		Found: true, Kind: token.KindAccess, Owner: t.Owner.Username, Created: t.Created, Expires: t.Expires,
	}}
	usable := t.AccessInvalidatedBy == ""
	if named.Kind == token.RefreshToken {
		f.Kind, f.Expires, f.LastUsed = token.KindRefresh, t.Until, t.Refreshed
		usable = t.RefreshInvalidatedBy == "" && (t.Refreshed == 0 || s.core.Now().Add(-oauth.RefreshWindow).UnixMilli() < t.Refreshed)
	} else if auth.IsSession(t) || auth.IsLogin(t) {
		f.Kind = token.KindSession
	}
	owner, valid := s.core.Directory.IdentityOf(state, t.Owner)
	f.Active = usable && valid && s.core.Now().UnixMilli() < f.Expires
	if owner.Token != nil {
		f.Name = owner.Token.Name
	}
	f.revoke = func(ctx context.Context, search auth.Permission) (err error) {
		var perm auth.Permission
		if who := search.Caller(); f.ofAccount && !who.May(account.ActionInvalidateToken) {
			perm, err = s.authorizeRevoking(ctx, who, f.Owner)
		} else {
			perm, err = s.core.AuthorizeChange(ctx, who, account.ActionInvalidateToken)
		}
		if err != nil {
			return err
		}
		return oauth.Revoke(ctx, s.core, search.And(perm), t, named.Kind)
	}
	return f
}

// findSingleUse finds the values that authenticate nobody.
func (s *Service) findSingleUse(state *fsm.State, v auth.Value) found {
	if e, err := token.ParseEnrollment(v.Text.Reveal()); err == nil {
		return s.findEnrollment(state, e)
	}
	return s.findJoinToken(state, v)
}

func (s *Service) findJoinToken(state *fsm.State, v auth.Value) found {
	named, err := peer.ParseJoinToken(v.Text.Reveal())
	t, ok := state.JoinToken(named.ID)
	if err != nil || !ok || !token.VerifyText(t.Hash.Reveal(), token.SecretFrom(named.Secret)) {
		return found{}
	}
	f := found{Finding: token.Finding{
		Found: true, Kind: token.KindJoin, Owner: t.Creator.Principal, Expires: t.Expires,
		Active: t.UsedBy == "" && s.core.Now().UnixMilli() < t.Expires && s.core.Directory.CreatorMayInvite(state, t),
	}}
	if m, ok := state.Member(t.UsedBy); ok {
		f.Advice = fmt.Sprintf("the join token has already admitted the node %s: if that is not yours, run `jeton node remove` for it, then `jeton ca rotate`", m.Name)
		return f
	}
	f.revoke = func(ctx context.Context, search auth.Permission) error {
		perm, err := s.core.AuthorizeChange(ctx, search.Caller(), account.ActionCreateJoinToken)
		if err == nil {
			_, _, err = search.And(perm).Propose(ctx, &fsm.DeleteJoinToken{ID: t.ID})
		}
		return err
	}
	return f
}

// findJWT finds a JWT whose signature is valid and whose claims match a visible trust, even if it has
// expired. Of several trusts, it names one that admits the JWT now, with the most conditions.
func (s *Service) findJWT(state *fsm.State, v auth.Value, visible auth.Visible) found {
	signed, err := workload.Parse(v.Text.Reveal())
	if err != nil {
		return found{}
	}
	var matches []*fsm.Trust
	var verified *jwt.VerifiedJWT
	for _, issuer := range s.core.Directory.IssuersOf(state, signed) {
		if presented := issuer.Verify(signed); presented != nil {
			verified = presented
			for t := range state.TrustsOfIssuer(issuer.Name) {
				if visible.Has(t.Account) && jwt.ConditionsOf(t).Match(verified.Claims) {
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
		ofAccount := untried[t.Account]
		delete(untried, t.Account)
		return ofAccount != nil && s.core.Directory.JudgeExchange(state, verified, t.Account, ofAccount).Accepted
	})
	t := matches[max(i, 0)]
	return found{ofAccount: true, Finding: token.Finding{
		Found: true, Kind: token.KindJWT, Owner: t.Account, Name: t.Name, LastUsed: t.LastUsed, Active: i >= 0,
		Advice: fmt.Sprintf("a platform's JWT cannot be revoked: `jeton trust delete %s/%s` refuses it, its access tokens and all other JWTs of that trust; "+
			"check with `jeton trust explain` that no other trust admits it, and create the trust again once the JWT has expired", t.Account, t.Name),
	}}
}

// addFileToken asks all nodes for the token, and adds those that have it or may have it.
func (s *Service) addFileToken(ctx context.Context, f *found, b token.Bearer) {
	responses := auth.Ask[bool](ctx, s.core.Peers, auth.TopicFileValue, []byte(b.Encode()))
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

// findEnrollment finds a leaked string. Revoking one that can still be used deletes its token, as revoking the value would.
func (s *Service) findEnrollment(state *fsm.State, e token.Enrollment) found {
	t, issued := enrollmentOf(state, e)
	if t == nil {
		return found{}
	}
	why, advice := s.whyNotEnroll(state, t, issued)
	f := found{ofAccount: true, Finding: token.Finding{
		Found: true, Kind: token.KindEnrollment, Owner: t.Account, Name: t.Name, Expires: issued.Expires, Active: why == "",
	}}
	switch {
	case !t.Enrollment().Awaited:
		f.Advice = advice
	case why == codes.ReasonExpired: // the token's previous secret may be in use
		f.Advice = "the enrollment string has expired unused, so there is nothing to revoke"
	default:
		f.revoke = s.revoking(t.Account, &fsm.DeleteServiceToken{Account: t.Account, Name: t.Name, ID: t.ID})
	}
	return f
}

// nodesWithOtherValue returns the nodes that have a file token of the finding's name, but refuse its value.
func (s *Service) nodesWithOtherValue(ctx context.Context, f token.Finding) []string {
	tokens, _ := s.gatherFileTokens(ctx, f.Owner)
	i := slices.IndexFunc(tokens, func(t FileToken) bool { return t.Name == f.Name })
	if i < 0 {
		return nil
	}
	return slices.DeleteFunc(tokens[i].Nodes, func(node string) bool {
		return slices.Contains(f.Nodes, node) || slices.Contains(f.Unanswered, node)
	})
}
