package spec

import (
	"net/url"
	"time"
)

const (
	certificateLifetime = time.Hour // plus the service's outage time
	backdating          = 24 * time.Hour
)

// A Root signs the certificates of one service. The zero Root is none. Nothing in it depends on the cluster's CA.
type Root struct{ Secret, Service ID }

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
	s.RootSecret = secret
	return true
}

// PeerOf returns the root of a service and the host of its URL, also without `tls: auto`.
func (s *State) PeerOf(name string) Peer {
	service, exists := s.Services[name]
	address, err := url.Parse(service.URL)
	if !exists || err != nil {
		return Peer{}
	}
	return Peer{Root{s.RootSecret, service.ID}, address.Hostname()}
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
func (s *State) RootAtLogin(c Credential, name string, now time.Time) Root {
	for _, caller := range c.callers(s, At(now)) {
		if s.Services[name].AutoTLS && s.mayAdmit(s.Services[name], caller) {
			return s.PeerOf(name).Root
		}
	}
	return Root{}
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
// time informed, and may have followed later changes. While its service has no URL, it may have any certificate.
func (h *History) Serves(name string, expected Peer, informed, now time.Time) Verdict {
	var may, mayNot bool
	for _, change := range h.since(informed, now) {
		peer := change.after.PeerOf(name)
		may, mayNot = may || peer == expected || peer.Host == "", mayNot || peer != expected || peer.Host == ""
	}
	switch {
	case !may:
		return MustFail
	case mayNot:
		return Either
	}
	return MustPass
}
