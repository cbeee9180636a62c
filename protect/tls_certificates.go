package protect

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/service"
	jetonfleet "jeton/protect/fleet"
	"jeton/protect/lending"
)

// actionCertificate is the audit log's name for getting a certificate, which outlasts the revocation of its token.
const actionCertificate = actionGuard + "/certificate"

const (
	// certificateLife is added to the service's outage time. Guards replace their certificates every ten minutes,
	// and the rest is a margin for clocks and for failed replacements.
	certificateLife = time.Hour
	// certificateTimeout bounds how long a certificate delays the lease with which it is sent.
	certificateTimeout = time.Second
)

// Why a guard gets no certificate. The guard logs these messages.
var (
	errNoHost        = errors.New("the service has no url, whose host the certificate must name: an administrator sets it with `jeton service update --service-url`")
	errNoSigningTime = errors.New("the node cannot reach a majority, so it signs only for a guard without a certificate, and only within the service's outage time: see `jeton status`")
	errGuardRevoked  = errors.New("the guard's credential is no longer valid")
	errManySigned    = errors.New("the guards of this namespace request more certificates than a node signs for it")
)

// certify responds to the TLS part of an authorized guard's request. It returns nil if the request has no such part.
// A refusal is no error, because the guard still needs its lease.
func (s *Service) certify(ctx context.Context, who auth.Identity, name string, r lending.Request) *lending.Certificate {
	if r.TLS == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, certificateTimeout)
	defer cancel()
	var (
		response lending.Certificate
		err      error
	)
	if r.TLS.Key == nil {
		var current certificateProfile
		if current, err = s.certificateProfile(ctx, s.core.State.Current(), name); err == nil {
			response.Profile = current.String()
		}
	} else {
		response, err = s.signCertificate(s.withOutage(ctx, name, r.Floor), who, name, r.TLS)
	}
	if err != nil {
		return &lending.Certificate{Refusal: err.Error()}
	}
	return &response
}

// certificateProfile is everything that the state decides about a guard's certificate. The guard chooses only the key.
type certificateProfile struct {
	ca       *serviceCA
	hosts    []string
	lifetime time.Duration
}

// String returns lending.Certificate.Profile.
func (p certificateProfile) String() string {
	return fmt.Sprintf("%s %s %s", p.ca.ID(), strings.Join(p.hosts, ","), p.lifetime)
}

func (s *Service) certificateProfile(ctx context.Context, state *fsm.State, name string) (certificateProfile, error) {
	p := s.policies.named(state, name)
	if p == nil || p.URL == "" {
		return certificateProfile{}, errNoHost
	}
	ca, err := s.serviceCA(ctx, state, p)
	return certificateProfile{ca, p.CertificateHosts(), certificateLife + time.Duration(p.record.Outage)*time.Millisecond}, err
}

func (s *Service) signCertificate(ctx context.Context, who auth.Identity, name string, r *lending.CertificateRequest) (lending.Certificate, error) {
	key, err := parseGuardKey(r.Key)
	if err != nil {
		return lending.Certificate{}, err
	}
	state, outageLeft, err := s.stateForSigning(ctx, who, name, r.Replaces)
	if err != nil {
		return lending.Certificate{}, err
	}
	profile, err := s.certificateProfile(ctx, state, name)
	if err != nil {
		return lending.Certificate{}, err
	}
	if !s.signatures.Allow(s.core.BudgetOf(state, name)) {
		return lending.Certificate{}, errManySigned
	}
	if outageLeft > 0 { // the profile then differs from the usual profile, so the guard replaces this certificate soon
		profile.lifetime = outageLeft
	}
	s.core.Audit.Access(ctx, who, actionCertificate, nil)
	der, err := profile.ca.Sign(key, profile.hosts, s.core.Now(), profile.lifetime)
	return lending.Certificate{Profile: profile.String(), DER: der, Lifetime: profile.lifetime.Milliseconds()}, err
}

// stateForSigning returns a state in which the guard's credential is valid. A request can be delayed, so without this
// check, a revoked token could get a certificate from the root that has replaced the stolen root. outageLeft is the
// remaining outage time if the state is stale, and otherwise zero.
func (s *Service) stateForSigning(ctx context.Context, who auth.Identity, name string, replaces bool) (state *fsm.State, outageLeft time.Duration, err error) {
	permit := s.core.Replica.Permit()
	read, err := s.core.Replica.DecideHow(ctx, func(candidate *fsm.State) (bool, error) {
		state = candidate
		return who.ValidIn(candidate), nil
	})
	switch {
	case errors.Is(err, auth.ErrMiss):
		return nil, 0, errGuardRevoked
	case err != nil || read != peer.ReadByStale:
		return state, 0, err
	}
	if outageLeft = s.outages.Left(permit, state, name); outageLeft == 0 || replaces {
		return nil, 0, errNoSigningTime
	}
	return state, outageLeft, nil
}

// tlsProblem returns the fleet problem for a result of certify, or "".
func (s *Service) tlsProblem(name string, certificate *lending.Certificate) string {
	if certificate != nil && certificate.Refusal != "" {
		return jetonfleet.NoCertificate
	}
	if p := s.policies.named(s.core.State.Current(), name); certificate == nil && p != nil && p.TLS == service.AutoTLS {
		return jetonfleet.NoAutoTLS
	}
	return ""
}
