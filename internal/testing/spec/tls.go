package spec

import (
	"net/url"
	"slices"
	"time"
)

const (
	certificateLifetime = time.Hour // plus the service's outage time
	backdating          = 24 * time.Hour
)

// A Root signs the certificates of one service. The zero Root is none. Nothing in it depends on the cluster's CA.
type Root struct {
	Secret, Salt ID
	Service      string
	Created      time.Time
}

// A Peer is whom a caller expects at a service's address, and whom a certificate proves.
type Peer struct {
	Root Root
	Host string
}

// A Certificate is what a guard with --tls auto serves.
type Certificate struct {
	Peer
	From, Until time.Time
}

// RotateRoots replaces the roots of all services, without an overlap. A new cluster has a new secret too, while
// a recovery keeps the survivor's secret.
func (s *State) RotateRoots(secret ID) bool {
	s.RootSecret, s.RootSalts = secret, nil
	return true
}

// RotateRoot replaces the root of one service.
func (s *State) RotateRoot(name string, salt ID) bool {
	if !has(s.Services, name) {
		return false
	}
	s.RootSalts = copyOf(s.RootSalts)
	s.RootSalts[name] = salt
	return true
}

// PeerOf returns the root of a service and the host of its URL, also without `tls: auto`.
func (s *State) PeerOf(name string) Peer {
	service, exists := s.Services[name]
	address, err := url.Parse(service.URL)
	if !exists || err != nil {
		return Peer{}
	}
	return Peer{Root{s.RootSecret, s.RootSalts[name], name, service.Created}, address.Hostname()}
}

// Certify gives a certificate only to the service's own account, with a credential that is neither confined nor
// bound to an audience. The service needs a URL.
func (s *State) Certify(c Credential, name string, now time.Time) (Certificate, bool) {
	guards := s.bearer(c, At(now), func(c Caller) bool { return c.IsAccount && c.Name == name && c.Service == "" && c.Audience == "" })
	if len(guards) == 0 || s.PeerOf(name).Host == "" {
		return Certificate{}, false
	}
	return Certificate{s.PeerOf(name), now.Add(-backdating), now.Add(certificateLifetime + s.Services[name].Outage)}, true
}

// RootAtLogin returns the root that a login for a service returns. The service must have `tls: auto`, and admit the caller.
func (s *State) RootAtLogin(c Credential, only Narrowing, name string, now time.Time) Root {
	for _, caller := range (narrowed{c, only}).callers(s, At(now)) {
		if s.Services[name].AutoTLS && s.letsIn(name, caller, now) {
			return s.PeerOf(name).Root
		}
	}
	return Root{}
}

// ReadRoot returns the root to the service's own account and to the accounts that it admits, also without `tls: auto`.
func (s *State) ReadRoot(c Credential, name string, now time.Time) Root {
	callers := s.bearer(c, At(now), passesAPI)
	if len(callers) > 0 && callers[0].IsAccount && (callers[0].Name == name || s.letsIn(name, callers[0], now)) {
		return s.PeerOf(name).Root
	}
	return Root{}
}

// letsIn reports whether a service admits a caller. An observed service admits everybody.
func (s *State) letsIn(name string, c Caller, now time.Time) bool {
	return s.Services[name].Observed || s.mayAdmit(s.Services[name], c, now)
}

// Verifies says whether a caller accepts the certificate. It needs no State, because nothing revokes a certificate.
// X.509 has only whole seconds, so the second around each end is undecided.
func (c Certificate) Verifies(expected Peer, now time.Time) Verdict {
	switch {
	case c.Peer != expected:
		return MustFail
	case now.Sub(c.From).Abs() < time.Second, now.Sub(c.Until).Abs() < time.Second:
		return Either
	case now.Before(c.From), now.After(c.Until):
		return MustFail
	}
	return MustPass
}

// Serves says whether a running guard proves to be the expected peer. The guard has followed all changes until the
// time informed, and may have followed later changes. While its service has no URL, it may have any earlier certificate.
func (h *History) Serves(name string, expected Peer, informed, now time.Time) Verdict {
	var may, mayNot bool
	for _, change := range h.since(informed, now) {
		peer := change.after.PeerOf(name)
		may, mayNot = may || peer == expected || peer.Host == "", mayNot || peer != expected || peer.Host == ""
	}
	switch {
	case !may, expected.Root.Service != name:
		return MustFail
	case mayNot:
		return Either
	}
	return MustPass
}

// A Handshake is between a caller and a guard, each of which may have missed changes.
type Handshake struct {
	Service string
	// Informed is until when both sides have followed all changes, or can catch up during the call.
	Informed time.Time
	// LoggedIn is no later than the caller's latest login that named a URL.
	LoggedIn time.Time
	// Heard is the latest time at which the guard can have reached a node.
	Heard time.Time
}

// Connects says whether a proxy or a transport accepts the certificate of its guard.
func (h *History) Connects(c Handshake, now time.Time) Verdict {
	differs := func(change *Change) bool {
		return !change.after.Services[c.Service].AutoTLS || change.after.PeerOf(c.Service) != h.Present().PeerOf(c.Service)
	}
	if !slices.ContainsFunc(h.since(c.Informed, now), differs) {
		return MustPass
	}
	for _, ofCaller := range h.since(c.LoggedIn, now) {
		for _, ofGuard := range h.since(time.Time{}, c.Heard) {
			if ofCaller.after.Services[c.Service].AutoTLS && ofCaller.after.PeerOf(c.Service) == ofGuard.after.PeerOf(c.Service) {
				return Either
			}
		}
	}
	return MustFail
}
