package security

import (
	"context"
	"encoding/json"
	"time"

	"jeton/fsm"
	"jeton/security/account"
	"jeton/security/token"
)

// TokenOptions are the optional properties of a new service token.
type TokenOptions struct {
	Expiration time.Duration   // 0 is never
	Metadata   json.RawMessage // an object; nil is none
}

// The limits of TokenOptions.
const (
	maxExpiration    = 10 * 365 * 24 * time.Hour
	maxTokenMetadata = 16 << 10 // bytes, without whitespace
)

// How long the previous secret of a rotated token remains valid.
const (
	defaultGrace = 24 * time.Hour
	maxGrace     = 30 * 24 * time.Hour
)

// check validates the options and returns the metadata to store.
func (o TokenOptions) check() (json.RawMessage, error) {
	var reasons []string
	if o.Expiration < 0 || o.Expiration > maxExpiration {
		reasons = append(reasons, "the expiration must be above 0 and at most 3650d")
	}
	metadata, reason := compactMetadata(o.Metadata)
	if len(metadata) > maxTokenMetadata {
		reason = "metadata must have at most 16384 bytes"
	}
	if reason != "" {
		reasons = append(reasons, reason)
	}
	if reasons != nil {
		return nil, &ValidationError{reasons}
	}
	return metadata, nil
}

// RotateServiceToken gives an index-backed token a new secret. The previous secret
// remains valid for the grace period: nil means 24 h, 0 ends it at once, and 30 d is the
// maximum. Any older secret ends at once. The token's expiration does not change.
func (s *Service) RotateServiceToken(ctx context.Context, who Identity, namespace, service, name string, grace *time.Duration) (CreatedToken, error) {
	ctx, err := s.authorizeAccounts(ctx, who, account.TokenAction(namespace, account.ActionRotateServiceToken), namespace+"/"+service)
	if err != nil {
		return CreatedToken{}, err
	}
	if err := s.CheckTLS(featureRotateToken); err != nil {
		return CreatedToken{}, err
	}
	if err := checkTokenPath(namespace, service, name); err != nil {
		return CreatedToken{}, err
	}
	if grace != nil && (*grace < 0 || *grace > maxGrace) {
		return CreatedToken{}, &ArgumentError{"the previous secret of a token can stay valid for 0 to 30d"}
	}
	bearer := token.Bearer{Namespace: namespace, Service: service, Name: name, Secret: token.NewSecret()}
	record, until, err := s.rotate(ctx, bearer, grace)
	if err != nil {
		return CreatedToken{}, err
	}
	return CreatedToken{Name: name, Value: bearer.Encode(), Expires: record.Expires, PreviousUntil: until}, nil
}

// rotate proposes the new secret. It returns the token before the rotation, and until
// when its previous secret is valid.
func (s *Service) rotate(ctx context.Context, b token.Bearer, grace *time.Duration) (*fsm.ServiceToken, int64, error) {
	record, err := s.tokenToRotate(ctx, b.Namespace, b.Service, b.Name)
	if err != nil {
		return nil, 0, err
	}
	c := &fsm.RotateServiceToken{
		Account: record.Account, Name: record.Name, ID: record.ID,
		Hash: fsm.Sensitive(token.HashFast(b.Secret).Text()), PreviousUntil: previousUntil(record, s.now(), grace),
	}
	code, again, err := s.Propose(ctx, c)
	switch {
	case err != nil || code == fsm.OK:
		return record, c.PreviousUntil, err
	case again:
		return nil, 0, ErrOutcomeUnknown // an earlier attempt may have rotated it
	}
	return nil, 0, &TokenUnknownError{Principal: record.Account, Name: record.Name}
}

// tokenToRotate finds the token in an up-to-date state.
func (s *Service) tokenToRotate(ctx context.Context, namespace, service, name string) (*fsm.ServiceToken, error) {
	state, err := s.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	principal := namespace + "/" + service
	_, builtIn := account.Lookup(namespace, service)
	if _, there := state.ServiceAccount(principal); !builtIn && !there {
		return nil, &UnknownAccountError{principal}
	}
	record, ok := state.ServiceToken(principal, name)
	if !ok {
		return nil, &TokenUnknownError{Principal: principal, Name: name}
	}
	if hasExpired(record, s.now()) {
		return nil, &ArgumentError{"service account token [" + principal + "/" + name + "] has expired; create another one"}
	}
	return record, nil
}

// previousUntil returns until when the present secret remains valid, in Unix
// milliseconds; 0: it ends at once.
func previousUntil(t *fsm.ServiceToken, now time.Time, grace *time.Duration) int64 {
	g := defaultGrace
	if grace != nil {
		g = *grace
	}
	if g == 0 {
		return 0
	}
	until := now.Add(g).UnixMilli()
	if t.Expires != 0 {
		until = min(until, t.Expires)
	}
	return until
}
