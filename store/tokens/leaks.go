package tokens

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/keyfile"
	"jeton/model/token"
)

// maxLeakedTokens bounds the tokens in one text, each of which can cost a slow hash, a signature check or a log entry.
const maxLeakedTokens = 100

// InspectValue says whose the tokens in a text are, of any kind. It does not count as a use of a token.
func (s *Service) InspectValue(ctx context.Context, who auth.Identity, text token.Secret) (token.Finding, error) {
	perm, leak, err := s.searchLeak(ctx, who, text)
	if err != nil {
		return token.Finding{}, err
	}
	all, err := s.findValues(ctx, perm.Visible(), leak)
	var missing []string
	if slices.ContainsFunc(all, found.recordsUses) {
		missing = s.core.GatherUses(ctx)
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
			f.Fingerprint = auth.Fingerprint(s.core.State.Current(), f.secret.Reveal())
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
func (s *Service) RevokeValue(ctx context.Context, who auth.Identity, text token.Secret) (token.Finding, error) {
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

func (s *Service) searchLeak(ctx context.Context, who auth.Identity, text token.Secret) (auth.Permission, token.Leak, error) {
	perm, err := s.authorizeAllCredentials(ctx, who)
	if err != nil {
		return auth.Permission{}, token.Leak{}, err
	}
	if len(text.Reveal()) > token.MaxLeak {
		return auth.Permission{}, token.Leak{}, &auth.ArgumentError{Reason: fmt.Sprintf("the text is longer than %d KiB: give only the part with the token", token.MaxLeak>>10)}
	}
	return perm, token.Search(text), nil
}

func (f *found) revokeWithOthers(ctx context.Context, search auth.Permission) error {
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
type revocation func(ctx context.Context, search auth.Permission) error

func (f found) isVisible(v auth.Visible) bool { return v.All || f.ofAccount && v.Has(f.Owner) }

// closenessTo is highest for a token that may be the caller's own credential.
func (f found) closenessTo(who auth.Identity) int {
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
func (s *Service) findValues(ctx context.Context, visible auth.Visible, leak token.Leak) ([]found, error) {
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	var all, hidden []found
	tokens := 0
	for _, reading := range leak.Readings {
		v := auth.ValueOf(reading, "")
		f := s.findReplicated(state, v, visible)
		if f.Found || v.Bearer.Name != "" || v.IsJWT {
			tokens++
		}
		if tokens > maxLeakedTokens {
			return nil, &auth.ArgumentError{Reason: fmt.Sprintf("the text has more than %d tokens, or strings that look like tokens: split it", maxLeakedTokens)}
		}
		if f.isVisible(visible) && account.BuiltInNamed(v.Bearer.Account()) != nil {
			s.addFileToken(ctx, &f, v.Bearer)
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
func (s *Service) findReplicated(state *fsm.State, v auth.Value, visible auth.Visible) found {
	kind := s.core.Directory.KindOf(state, v)
	f := s.findByKind(state, kind, v, visible)
	if copied := s.findImportedKey(state, v); copied.Found && kind != token.KindImported {
		copied.isCopy, copied.Active = true, false
		if !f.Found {
			return copied
		}
		f.others = []found{copied}
	}
	return f
}
