package users

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/token"
)

// NewPassword is a password in clear text or its hash; the zero value is neither.
type NewPassword struct {
	Clear *token.Secret
	Hash  *token.Secret // in one of the forms of token.ParseHash
}

// The limits of a password in clear text.
const (
	minPassword = 6    // characters
	maxPassword = 4096 // bytes; longer ones would not fit into a header
	maxBcrypt   = 72   // bytes; bcrypt ignores the rest
)

// newPassword returns the hash of a user's new password, or "" if there is none. own:
// users change their own password, which needs no privilege.
func (s *Service) newPassword(ctx context.Context, name string, p NewPassword, own bool) (fsm.Sensitive, error) {
	switch {
	case p.Clear != nil && p.Hash != nil:
		return "", auth.Invalid("password_hash and password cannot both be set")
	case p.Hash != nil:
		given, err := givenHash(*p.Hash, own, s.core.Hashing)
		if err == nil && own {
			// Compute a hash anyway: otherwise changes would cost so little that any user
			// could fill the Raft log and the audit log.
			_, err = s.core.HashPassword(ctx, name, token.NewSecret())
		}
		return given, err
	case p.Clear == nil:
		return "", nil
	}
	if err := checkPassword(p.Clear.Reveal(), s.core.Hashing); err != nil {
		return "", err
	}
	hash, err := s.core.HashPassword(ctx, name, *p.Clear)
	return fsm.Sensitive(hash.Text()), err
}

func checkPassword(clear string, hashing token.Algorithm) error {
	limit := maxPassword
	if strings.HasPrefix(hashing.String(), "bcrypt") {
		limit = maxBcrypt
	}
	switch {
	case utf8.RuneCountInString(clear) < minPassword:
		return auth.Invalid(fmt.Sprintf("passwords must be at least [%d] characters long", minPassword))
	case len(clear) > limit:
		return auth.Invalid(fmt.Sprintf("passwords hashed with [%s] must be at most [%d] bytes long", hashing, limit))
	}
	return nil
}

// givenHash checks a hash that the client computed. Fast hashes are refused, because
// passwords can be guessed. A hash for the caller's own password must not be more
// expensive than usual, because verifying it delays other users.
func givenHash(text token.Secret, own bool, usual token.Algorithm) (fsm.Sensitive, error) {
	hash, err := token.ParseHash(text.Reveal())
	switch {
	case err != nil:
		return "", &auth.ArgumentError{Reason: "The provided password hash is not a hash or it could not be resolved to a supported hash algorithm: it " + err.Error()}
	case !hash.Slow():
		return "", &auth.ArgumentError{Reason: "The provided password hash is made by a function that is too fast for passwords. Supported are bcrypt, pbkdf2 and pbkdf2_stretch"}
	case own && hash.Costlier(usual):
		return "", &auth.ArgumentError{Reason: "The provided password hash costs more than users may spend on their own; the usual costs are [bcrypt], [pbkdf2], [pbkdf2_stretch] and [" + usual.String() + "]"}
	}
	return fsm.Sensitive(hash.Text()), nil
}

// SetUserEnabled enables or disables a native or reserved user.
func (s *Service) SetUserEnabled(ctx context.Context, who auth.Identity, name string, enabled bool) error {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionSetEnabled)
	if err != nil {
		return err
	}
	if name == who.Username && (who.Realm == auth.RealmNative || who.Realm == auth.RealmReserved) {
		return &auth.ArgumentError{Reason: "users may not update the enabled status of their own account"}
	}
	newID := ""
	if _, reserved := account.LookupReservedUser(name); reserved {
		newID = rand.Text()
	} else if account.CheckName("user", name) != nil {
		return errCannotEnable(enabled)
	}
	code, again, err := perm.Propose(ctx, &fsm.SetUserEnabled{Name: name, Enabled: enabled, NewID: newID})
	if err == nil && !enabled {
		s.reportFileUser(ctx, name)
	}
	switch {
	case err != nil || code == fsm.OK:
		return err
	case again:
		return auth.ErrOutcomeUnknown // an earlier attempt may have changed the user
	}
	return errCannotEnable(enabled)
}

func errCannotEnable(enabled bool) error {
	if enabled {
		return auth.Invalid("only existing users can be enabled")
	}
	return auth.Invalid("only existing users can be disabled")
}

// ChangePassword changes the password of a native or reserved user; an empty name means
// the caller. Native and reserved users may change their own password if it is still the
// one with which they authenticated.
func (s *Service) ChangePassword(ctx context.Context, who auth.Identity, name string, p NewPassword) error {
	if name == "" {
		name = who.Username
	}
	perm, own, err := s.authorizePassword(ctx, who, name)
	if err != nil {
		return err
	}
	if p.Clear == nil && p.Hash == nil {
		return auth.Invalid("password is missing")
	}
	c := &fsm.SetPassword{Name: name}
	if own {
		c.Previous, err = s.presentedPassword(ctx, who)
	} else {
		c.By = who.Recipient()
		c.NewID, err = s.changeable(ctx, name)
	}
	if err != nil {
		return err
	}
	if c.Password, err = s.newPassword(ctx, name, p, own); err != nil {
		return err
	}
	code, again, err := perm.Propose(ctx, c)
	if err == nil && code == fsm.OK {
		s.reportFileUser(ctx, name)
	}
	switch {
	case err != nil || code == fsm.OK:
		return err
	case again:
		return auth.ErrOutcomeUnknown // an earlier attempt may have changed it
	case own:
		return s.core.Audit.RevokedMeanwhile(ctx, who, account.ActionChangePassword)
	}
	return errNoSuchUser()
}

func errNoSuchUser() error { return auth.Invalid("user must exist in order to change password") }

// presentedPassword returns the hash of the password with which the caller authenticated.
func (s *Service) presentedPassword(ctx context.Context, who auth.Identity) (shown fsm.Sensitive, err error) {
	err = s.core.Replica.Decide(ctx, func(state *fsm.State) (bool, error) {
		u, ok := state.User(who.Username)
		if !ok || !who.ValidIn(state) {
			return false, nil
		}
		shown = u.Password
		return true, nil
	})
	if errors.Is(err, auth.ErrMiss) {
		err = s.core.Audit.RevokedMeanwhile(ctx, who, account.ActionChangePassword)
	}
	return shown, err
}

// authorizePassword checks that the caller may change the password of the user. own is
// true if it is allowed because it is the caller's own password.
func (s *Service) authorizePassword(ctx context.Context, who auth.Identity, name string) (perm auth.Permission, own bool, err error) {
	if who.HasPasswordOf(name) && account.GrantedToSelf(account.ActionChangePassword) {
		switch who.Realm {
		case auth.RealmNative, auth.RealmReserved:
			return s.core.AuthorizeOwn(ctx, who, account.ActionChangePassword), true, nil
		case auth.RealmFile:
			return auth.Permission{}, false, fileUserError(name)
		}
	}
	perm, err = s.core.AuthorizeChange(ctx, who, account.ActionChangePassword)
	return perm, false, err
}

func fileUserError(name string) error {
	return auth.Invalid(fmt.Sprintf("user [%s] is a(n) %s/%s user and cannot be managed via this API: use `jeton users passwd` on each node that has it",
		name, auth.RealmFile.Type, auth.RealmFile.Name))
}

// changeable checks, before a password is hashed, that the user exists. It returns the id
// for the first record of a reserved user.
func (s *Service) changeable(ctx context.Context, name string) (newID string, err error) {
	if _, reserved := account.LookupReservedUser(name); reserved {
		return rand.Text(), nil
	}
	if _, ok := s.core.State.Current().User(name); ok {
		return "", nil
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return "", err
	}
	if _, ok := state.User(name); ok {
		return "", nil
	}
	if _, ok := s.core.Directory.FileUser(name); ok {
		return "", fileUserError(name)
	}
	return "", errNoSuchUser()
}
