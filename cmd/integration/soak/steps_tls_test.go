//go:build linux && !race && !realtime

package soak_test

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"jeton/internal/testing/spec"
)

// A root is what the product has returned for a root of the model.
type root struct {
	pem  string
	pool *x509.CertPool
}

func (r root) verify(leaf *x509.Certificate, host string, now time.Time) error {
	_, err := leaf.Verify(x509.VerifyOptions{Roots: r.pool, DNSName: host, CurrentTime: now})
	return err
}

// sawRoot expects the same bytes for a root each time, and different bytes for different roots.
func (r *run) sawRoot(want spec.Root, pem, where string) {
	pem = strings.TrimSpace(pem)
	if (pem == "") != (want == spec.Root{}) {
		r.fail("%s: %s must return the root %+v, but returns %q", brokenBy(pem != ""), where, want, pem)
		return
	}
	for other, known := range r.roots {
		if (other == want) != (known.pem == pem) {
			r.fail("%s: %s must return the root %+v, but compared with %+v, its bytes are %s", brokenBy(other != want), where, want, other,
				map[bool]string{true: "the same", false: "different"}[known.pem == pem])
		}
	}
	if _, known := r.roots[want]; known || pem == "" {
		return
	}
	r.roots[want] = root{pem, x509.NewCertPool()}
	if !r.roots[want].pool.AppendCertsFromPEM([]byte(pem)) {
		r.fail("available: %s returns no certificate: %s", where, pem)
	}
}

// brokenBy returns the property that a wrong outcome breaks.
func brokenBy(passed bool) string {
	if passed {
		return "safe"
	}
	return "available"
}

// contradicts counts a verdict, and reports whether the outcome is wrong.
func (r *run) contradicts(want spec.Verdict, passed bool) bool {
	r.count(want)
	return want != spec.Either && passed != (want == spec.MustPass)
}

// checkRootAtLogin compares the root in the response to a login with the model's root.
func (r *run) checkRootAtLogin(token spec.AccessToken, got reply) {
	returned := decode[struct {
		Root string `json:"service_root"`
	}](got)
	r.sawRoot(r.state().RootAtLogin(token, nil, token.Service, token.Issued), returned.Root, "the last login")
}

func printAnyRoot(r *run) { r.printRoot(pick(r, services...)) }

func (r *run) printRoot(name string) {
	r.tell("jeton service cert %s", name)
	got := r.command(r.owner(name), "service", "cert", name)
	r.sawRoot(r.state().PeerOf(name).Root, got.out, "jeton service cert "+name+" "+strings.TrimPrefix(got.text, got.out))
}

func rotateRoots(r *run) {
	secret := r.newID()
	r.jeton(change{about: nobody, effect: func(s *spec.State) bool { return s.RotateRoots(secret) }}, "service", "rotate-roots", "--yes")
}

func rotateSomeRoots(r *run) {
	if r.oneIn(2) {
		rotateRoots(r)
		return
	}
	name, salt := pick(r, services...), r.newID()
	r.jeton(change{about: nobody, effect: func(s *spec.State) bool { return s.RotateRoot(name, salt) }}, "service", "rotate-roots", name, "--yes")
}

// newCluster returns the state of a cluster that shares no roots with an earlier cluster.
func (r *run) newCluster() *spec.State {
	s := spec.New()
	s.Cluster = r.newID()
	s.RotateRoots(s.Cluster)
	return s
}

func tlsOf(auto bool) string { return map[bool]string{true: "auto"}[auto] }

func setTLS(auto bool) edit {
	return set("tls", tlsOf(auto), func(s *spec.Service) { s.AutoTLS = auto })
}

// encryptAt sets a service's URL and `tls: auto` together.
func encryptAt(url string) edit {
	e := set("service-url", url, func(s *spec.Service) { s.URL, s.AutoTLS = url, true })
	e.flags = append(e.flags, "--tls=auto")
	return e
}

// drawURL often gives several services the same host, so that only their roots tell them apart.
func (r *run) drawURL(service string) string {
	port := 8443 + slices.Index(services, service)
	return pick(r, urlOf(service), fmt.Sprint("https://api.example:", port), fmt.Sprint("https://[::1]:", port))
}

func changeTLS(r *run) {
	name := pick(r, services...)
	toggle := setTLS(!r.state().Services[name].AutoTLS)
	switch team, _, _ := strings.Cut(name, "/"); {
	case r.oneIn(4):
		_, exists := r.state().Services[name]
		r.jeton(change{by: team, effect: func(*spec.State) bool { return false }}, append(put("service", name, exists), toggle.flags[0])...)
	case r.estate != nil && !r.estate.autoTLS: // its callers would refuse the guards for the rest of the run
	case r.oneIn(2):
		r.edit("", name, toggle)
	default:
		r.edit("", name, encryptAt(pick(r, r.drawURL(name), r.drawURL(name), "http://localhost:8080")))
	}
}
