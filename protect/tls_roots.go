package protect

import (
	"context"
	"crypto/rand"
	"fmt"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
)

// ServiceRoot returns the PEM certificate that verifies the guards of a service, if they use automatic TLS. It is for
// whoever may read the service, for the service's own account, and for the accounts that the service admits. Errors
// include *NotFoundError.
func (s *Service) ServiceRoot(ctx context.Context, who auth.Identity, name string) (string, error) {
	if err := s.authorizeRoot(ctx, who, name); err != nil {
		return "", err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return "", err
	}
	p := s.policies.named(state, name)
	if p == nil {
		return "", &auth.NotFoundError{Kind: resource.Services.Name, Name: name}
	}
	ca, err := s.serviceCA(ctx, state, p)
	if err != nil {
		return "", err
	}
	return ca.Root(), nil
}

func (s *Service) authorizeRoot(ctx context.Context, who auth.Identity, name string) error {
	usesService := func(state *fsm.State) (bool, error) {
		now, err := who.In(state)
		return err == nil && (now.Username == name || s.policies.named(state, name).mayAdmit(now, s.core.Now())), nil
	}
	if who.ServiceAccount && s.core.Replica.Decide(ctx, usesService) == nil {
		return s.core.Authorize(ctx, who, account.ActionAuthenticate)
	}
	_, err := s.core.AuthorizeAccounts(ctx, who, resource.Services.Actions().Get, name)
	return err
}

// RotateServiceRoots replaces the roots of all services, without an overlap. Once it returns, every login has the
// new root.
func (s *Service) RotateServiceRoots(ctx context.Context, who auth.Identity) error {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionRotateCA)
	if err != nil {
		return err
	}
	_, _, err = perm.Propose(ctx, &fsm.RotateRootSecret{Secret: newRootSecret()})
	return err
}

// RotateServiceRoot is RotateServiceRoots for one service. Errors include *NotFoundError.
func (s *Service) RotateServiceRoot(ctx context.Context, who auth.Identity, name string) error {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionRotateCA)
	if err != nil {
		return err
	}
	switch code, _, err := perm.Propose(ctx, &fsm.RotateServiceRoot{Service: name, Salt: rand.Text()}); {
	case err != nil:
		return err
	case code == fsm.NotFound:
		return &auth.NotFoundError{Kind: resource.Services.Name, Name: name}
	case code == fsm.Full:
		return &auth.ArgumentError{Reason: fmt.Sprintf("the root was not replaced, because the cluster has reached its limit of %d separately replaced roots: "+
			"replace all roots with `jeton service rotate-roots`", fsm.MaxRootSalts)}
	}
	return nil
}

// newRootSecret has at least 256 random bits, like the keys that are derived from it.
func newRootSecret() fsm.Sensitive { return fsm.Sensitive(rand.Text() + rand.Text()) }

// createRootSecret writes one log entry, even if all guards ask at once, as they do after a restore.
func (s *Service) createRootSecret(ctx context.Context) error {
	if s.creatingRoots.Acquire(ctx, 1) != nil {
		return &auth.NotReadyError{Reason: "the roots of services are being created; try again in a moment"}
	}
	defer s.creatingRoots.Release(1)
	if s.core.State.Current().RootSecret() != "" {
		return nil
	}
	// The secret is this node's change, which needs no privilege of the caller.
	_, err := s.asNode.Outcome(ctx, &fsm.CreateRootSecret{Secret: newRootSecret()})
	return err
}

// serviceCA returns the CA of a service. It creates the cluster's secret if no service has needed that before.
func (s *Service) serviceCA(ctx context.Context, state *fsm.State, of *policy) (*serviceCA, error) {
	if state.RootSecret() == "" {
		if err := s.createRootSecret(ctx); err != nil {
			return nil, err
		}
		state = s.core.State.Current()
	}
	secret, salt := state.RootSecret(), state.RootSalt(of.record.Name)
	if ca := of.ca.Load(); ca != nil && ca.IsFrom(secret, salt) {
		return ca, nil
	}
	ca, err := deriveCA(secret, salt, of.record)
	if of.URL != "" { // only an administrator sets a url, so no team can fill the cache beyond its budget
		of.ca.Store(ca)
	}
	return ca, err
}
