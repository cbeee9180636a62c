package auth

import (
	"context"
	"errors"
	"slices"

	"jeton/fsm"
	"jeton/model/token"
	"jeton/model/workload"
)

// kind is a row of the table that recognizes a value.
type kind struct {
	name token.Kind
	// is reports whether the value is of this kind, valid or not.
	is           func(*Directory, *fsm.State, Value) bool
	authenticate func(*Core, context.Context, Value, jwtUse) (Identity, error)
}

// kinds recognizes a value for every route. The first row that has a value decides, also if it refuses
// it. Imported keys come first because they can have any form; importedKeyCredential.recordIn says
// which values they may not take from the other rows.
var kinds = []*kind{{
	name: token.KindImported,
	is: func(d *Directory, state *fsm.State, v Value) bool {
		if state.ImportedKeys() == 0 {
			return false
		}
		key, ok := v.asKey(d)
		return ok && key.recordIn(d, state) != nil
	},
	authenticate: (*Core).byImportedKey,
}, {
	name: token.KindService,
	is: func(_ *Directory, _ *fsm.State, v Value) bool {
		return v.Bearer.Name != "" && (v.account == "" || v.account == v.Bearer.Account())
	},
	authenticate: func(s *Core, ctx context.Context, v Value, _ jwtUse) (Identity, error) {
		if err := s.CheckTLS(FeatureAuthentication); err != nil {
			return Identity{}, &AuthenticationError{Kind: NotTried, Cause: err}
		}
		return s.authenticator.byServiceToken(ctx, v.Bearer)
	},
}, {
	name: token.KindAccess, // also refresh tokens, and the console's sessions
	is:   func(_ *Directory, _ *fsm.State, v Value) bool { return v.OAuth.ID != "" && v.account == "" },
	authenticate: func(s *Core, ctx context.Context, v Value, _ jwtUse) (Identity, error) {
		if s.TokenService.Enabled {
			return s.byAccessToken(ctx, v, isNoSession)
		}
		who, err := s.byAccessToken(ctx, v, IsLogin)
		if IsRefusal(err) {
			err = &AuthenticationError{Kind: BadBearer}
		}
		return who, err
	},
}, {
	name: token.KindJWT,
	is:   func(_ *Directory, _ *fsm.State, v Value) bool { return v.IsJWT },
	authenticate: func(s *Core, ctx context.Context, v Value, use jwtUse) (Identity, error) {
		use.account = v.account
		return s.byJWT(ctx, v.Text.Reveal(), use)
	},
}, unknownKind}

// unknownKind has every other value. Join tokens and enrollment strings are among them, because they authenticate nobody.
var unknownKind = &kind{
	is: func(*Directory, *fsm.State, Value) bool { return true },
	authenticate: func(*Core, context.Context, Value, jwtUse) (Identity, error) {
		return Identity{}, &AuthenticationError{Kind: BadBearer}
	},
}

// kindOf returns the row that decides about the value in that state.
func (d *Directory) kindOf(state *fsm.State, v Value) *kind {
	return kinds[slices.IndexFunc(kinds, func(k *kind) bool { return k.is(d, state, v) })]
}

// KindOf returns the kind of a value, valid or not. It returns "" for a value that authenticates nobody.
func (d *Directory) KindOf(state *fsm.State, v Value) token.Kind { return d.kindOf(state, v).name }

// isServiceToken reports whether values of the kind are secrets of an account's tokens.
func (k *kind) isServiceToken() bool {
	return k.name == token.KindService || k.name == token.KindImported
}

// Value is a string that may be a token, with what its form says. It has at most one of the forms.
type Value struct {
	Text    fsm.Sensitive // a token.Secret would cost every check an allocation
	account string        // whose it must be, because the caller says so; "" is anybody's
	Bearer  token.Bearer
	OAuth   token.OAuth
	IsJWT   bool
}

// ValueOf reads the form of a string. account is the account that the caller names as its owner, or "".
func ValueOf(text token.Secret, account string) Value {
	v := Value{Text: fsm.Sensitive(text.Reveal()), account: account, IsJWT: workload.IsJWT(text.Reveal())}
	v.Bearer, _ = token.ParseBearer(text.Reveal())
	v.OAuth, _ = token.ParseOAuth(text)
	return v
}

// Spelling returns the first of several spellings of a value that is a token or an imported key, or else
// the first one. Clients encode and quote secrets, and an imported key may look as if they had.
func (s *Service) Spelling(ctx context.Context, first token.Secret, others ...token.Secret) (token.Secret, error) {
	all := slices.CompactFunc(append([]token.Secret{first}, others...), func(a, b token.Secret) bool { return a.Reveal() == b.Reveal() })
	known := func(state *fsm.State) (bool, error) {
		i := slices.IndexFunc(all, func(text token.Secret) bool { return s.core.Directory.kindOf(state, ValueOf(text, "")) != unknownKind })
		first = all[max(i, 0)]
		return i >= 0, nil
	}
	if len(all) == 1 {
		return first, nil
	}
	if ok, _ := known(s.core.State.Current()); ok {
		return first, nil
	}
	if err := s.core.Replica.Authenticate(ctx, known); err != nil && !errors.Is(err, ErrMiss) {
		return token.Secret{}, err
	}
	return first, nil
}
