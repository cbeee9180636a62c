package auth

import (
	"context"
	"errors"
	"fmt"

	"jeton/fsm"
	"jeton/model/token"
)

// Credential is a secret that a caller holds. Each kind has its own file, credential_*.go.
//
// identify is the only code that judges a credential: when a caller presents it, whenever the
// request is authorized again, and whenever an access token that was created with it is used. Its
// result never outlives the request, so a credential becomes invalid with the record that it
// depends on.
//
// A new kind needs a row in kinds, a case in parentOf if access tokens can be created with it, and
// a row in the conformance test of package node. Without the first two it is refused, and without
// the last that test fails.
type Credential interface {
	// identify returns the caller that the credential authenticates now, according to the state
	// and to this node's files. It must be fast and must not block. Its error is one of the
	// refusals below.
	identify(d *Directory, state *fsm.State) (Identity, error)
}

// The refusals of identify. Those that wrap ErrMiss may only mean that the state is out of date.
var (
	ErrInvalid       = fmt.Errorf("there is no such credential: %w", ErrMiss)
	ErrDisabled      = fmt.Errorf("the credential's owner is disabled: %w", ErrMiss)
	errParentInvalid = fmt.Errorf("the access token's parent is invalid: %w", ErrMiss)
	// errExpired needs no round with the leader, because the token can never become valid again.
	errExpired = errors.New("the access token has expired or was invalidated")
)

// Identify calls the credential's method. The identity keeps the credential, so that it can be
// judged again.
func (d *Directory) Identify(c Credential, state *fsm.State) (Identity, error) {
	who, err := c.identify(d, state)
	if err != nil {
		return Identity{}, err
	}
	who.credential, who.directory, who.judgedIn = c, d, state
	return who, nil
}

// accept identifies the caller from a state that is recent enough for the result. Its error is a
// refusal of identify, or says why this node cannot decide.
func (a *authenticator) accept(ctx context.Context, c Credential) (who Identity, err error) {
	var refusal error
	err = a.replica.Authenticate(ctx, func(state *fsm.State) (bool, error) {
		if who, refusal = a.directory.Identify(c, state); errors.Is(refusal, ErrMiss) {
			return false, nil
		}
		return refusal == nil, refusal
	})
	switch {
	case errors.Is(err, ErrMiss):
		return Identity{}, refusal
	case err != nil:
		return Identity{}, err
	}
	if who.Workload != nil {
		a.uses.NoteTrust(who.Workload.record, a.now())
	}
	return who, nil
}

// Proof reports whether the caller has shown that it knows the secret of a stored hash.
type Proof func(stored fsm.Sensitive) bool

// BySecret is the proof of a random secret, whose hash is fast.
func BySecret(secret token.Secret) Proof {
	return func(stored fsm.Sensitive) bool { return token.VerifyText(stored.Reveal(), secret) }
}

// byHash is the proof of a secret that the verifier has compared with a slow hash.
func byHash(verified string) Proof {
	return func(stored fsm.Sensitive) bool { return stored.Reveal() == verified }
}

// byDigest is the proof that an access token stores of the secret with which it was created.
func byDigest(digest string) Proof {
	return func(stored fsm.Sensitive) bool { return digestOf(stored) == digest }
}
