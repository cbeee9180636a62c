//go:build linux && !race && !realtime

package soak_test

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"slices"
	"strings"
	"time"

	"jeton/client/sleep"
	"jeton/internal/testing/spec"
)

// catchingUp is how long guards and callers may take to follow a new root or host, once they can reach a node.
const catchingUp = 10 * time.Second

// lookUpPause is the longest pause between the logins of a caller that keeps refusing the same certificate.
const lookUpPause = time.Minute

// unverified is for the probes of credentials, which must reach a guard whatever it serves. checkCertificate
// verifies the certificate separately.
var unverified = &tls.Config{InsecureSkipVerify: true}

// A contact says which changes a guard or a caller must have followed.
type contact struct {
	hindered time.Time // when the process last could not reach a node
	informed time.Time // the process has followed all changes until then
}

// note records whether the process can reach a node at present. The process may follow a change with that delay.
func (c *contact) note(reaches bool, delay time.Duration) {
	if !reaches {
		c.hindered = time.Now()
	} else if time.Since(c.hindered) > delay {
		c.informed = latest(c.informed, time.Now().Add(-delay))
	}
}

// watchContacts keeps the contacts of all guards and callers up to date until the run ends.
func (e *estate) watchContacts() {
	for sleep.For(e.ctx, 250*time.Millisecond) {
		e.locked(func() {
			for _, g := range e.guards {
				g.contact.note(g.process%2 == 0 && g.alone.IsZero() && e.canLogIn(g.token), catchingUp)
			}
			for _, h := range e.allHolders() {
				// Without a failed verification, a caller logs in at its first call in the second half of its token's life.
				h.contact.note(e.getsRoot(h), slices.Max(e.scale.outage)+h.every+catchingUp)
			}
		})
	}
}

// canLogIn reports whether the cluster works and accepts a token. It allows no time for settling, and needs the run's lock.
func (e *estate) canLogIn(f *tokenFile) bool {
	serves := func(m *member) bool { return !m.readyAt.Equal(forever) }
	return slices.ContainsFunc(e.healthy(), serves) && !e.lackedLeaderSince(time.Now()) &&
		time.Until(f.readyAt) <= settling && e.history.Present().Identifies(f.secret, time.Now())
}

// getsRoot reports whether a login of the holder would return a root. It needs the run's lock.
func (e *estate) getsRoot(h *holder) bool {
	return h.cutAt.IsZero() && e.canLogIn(h.token) && e.isOwedRoot(h)
}

// isOwedRoot reports whether the holder's service has `tls: auto` and admits the holder. It needs the run's lock.
func (e *estate) isOwedRoot(h *holder) bool {
	return e.history.Present().RootAtLogin(h.token.secret, h.only, h.guard.service, time.Now()) != spec.Root{}
}

// noteFirstLogin is for a caller that starts, and so knows no earlier root.
func (e *estate) noteFirstLogin(h *holder) {
	e.locked(func() {
		if h.contact.informed = (time.Time{}); e.getsRoot(h) {
			h.contact.informed = time.Now()
		}
	})
}

// handshakeOf returns what a holder and its guard know about each other. It needs the run's lock.
func (e *estate) handshakeOf(h *holder, sent time.Time) spec.Handshake {
	informed := h.contact.informed
	if e.getsRoot(h) && sent.Sub(h.contact.hindered) > catchingUp && sent.Sub(h.deniedRoot) > lookUpPause {
		informed = sent.Add(-catchingUp)
	}
	return spec.Handshake{
		Service: h.guard.service, LoggedIn: h.contact.informed, Heard: cmp.Or(h.guard.alone, time.Now()),
		Informed: slices.MinFunc([]time.Time{informed, h.guard.contact.informed}, time.Time.Compare),
	}
}

// excusesHandshake reports whether a holder has refused its guard's certificate, and was allowed to. It fails the
// run if the guard has responded although the holder had to refuse the certificate. resp is nil after an error.
func (e *estate) excusesHandshake(who caller, sent time.Time, resp *http.Response, outcome string) bool {
	if !e.autoTLS || who.holder == nil {
		return false
	}
	var want spec.Verdict
	e.locked(func() { want = e.history.Connects(e.handshakeOf(who.holder, sent), time.Now()) })
	reached := resp != nil && resp.Header.Get("X-Jeton-Proxy-Error") == ""
	if want == spec.MustFail && reached {
		e.fail("safe: %s has sent its token to a guard that cannot have the right certificate", who.holder.name)
	}
	if want == spec.MustPass || reached || !strings.Contains(outcome, "certificate") {
		return false
	}
	e.count(want)
	e.locked(func() {
		delete(who.holder.guard.known, who) // the guard does not see the holder's next token
		if !e.isOwedRoot(who.holder) {
			who.holder.deniedRoot = time.Now()
		}
	})
	return true
}

// encryptServices is the administrator who sets `tls: auto`, also again for a service that was recreated.
func (e *estate) encryptServices() {
	for _, name := range services {
		if service, exists := e.state().Services[name]; e.autoTLS && exists && !service.AutoTLS {
			e.edit("", name, encryptAt(cmp.Or(service.URL, urlOf(name))))
		}
	}
}

// learnRoots fetches the roots that the run has not seen yet. The cluster has a secret from then on, as the model assumes.
func (e *estate) learnRoots() {
	for _, name := range services {
		if want := e.state().PeerOf(name).Root; want != (spec.Root{}) && e.roots[want].pool == nil {
			e.printRoot(name)
		}
	}
}

// clientOfGuards returns the client with which the holders of credentials call a guard directly.
func (e *estate) clientOfGuards() *http.Client {
	if e.autoTLS {
		return e.trusting
	}
	return e.client.Load()
}

// checkCertificate verifies what a guard serves with each root that any service has ever had.
func (e *estate) checkCertificate(g *guard) {
	if !e.autoTLS || g.server == nil {
		return
	}
	leaf, failure := e.certificateOf(g)
	for id, trusted := range e.roots {
		expected, err := spec.Peer{Root: id, Host: e.state().PeerOf(g.service).Host}, failure
		if err == nil {
			err = trusted.verify(leaf, expected.Host, time.Now())
		}
		if e.contradicts(e.serves(g, expected), err == nil) {
			e.fail("%s: a caller that expects %+v verifies %s with the error %v", brokenBy(err == nil), expected, g.name, err)
		}
	}
}

func (e *estate) serves(g *guard, expected spec.Peer) (want spec.Verdict) {
	e.locked(func() { want = e.history.Serves(g.service, expected, g.contact.informed, time.Now()) })
	return want
}

// certificateOf sends no server name, like a caller of an IP address.
func (e *estate) certificateOf(g *guard) (*x509.Certificate, error) {
	plain, err := e.network.DialContext(e.ctx, "tcp", g.address)
	if err != nil {
		return nil, err
	}
	conn := tls.Client(plain, unverified)
	defer conn.Close()
	if err := conn.HandshakeContext(e.ctx); err != nil {
		return nil, err
	}
	return conn.ConnectionState().PeerCertificates[0], nil
}
