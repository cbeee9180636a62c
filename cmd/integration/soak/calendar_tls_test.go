//go:build linux && !race && !realtime

package soak_test

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"net/http"
	"slices"

	"jeton/fsm"
	"jeton/internal/testing/spec"
	"jeton/protect/lending"
)

// certified are the services for which the calendar requests certificates. The last service has the name of a
// caller's account, because the steps give that account every kind of credential.
var certified = slices.Concat(services, accounts[:1])

// A certificate is what a node has signed, and what the model knows about it.
type certificate struct {
	spec.Certificate
	leaf *x509.Certificate
}

// addGuardToken hands the token to no caller, so that no step revokes it.
func (c *calendar) addGuardToken(service string) {
	c.setRoles("", service, nil)
	name, id, now := spec.Name{Account: service, Name: "guard"}, c.newID(), c.now()
	got := c.jeton(change{effect: func(s *spec.State) bool { return s.CreateToken(name, id, spec.TokenOptions{}, now) }}, "token", "create", service+"/"+name.Name, "-o", "json")
	value := decode[struct{ Token struct{ Value string } }](got).Token.Value
	c.guardTokens[service] = &credential{Credential: spec.Secret{ID: id}, label: "the token of the guard of " + service, value: value}
}

// requestCertificates asks for the certificate and the root of one service with every credential.
func (c *calendar) requestCertificates() {
	name := pick(c.run, certified...)
	if c.state().Services[name].URL == "" && !c.oneIn(4) {
		c.edit("", name, encryptAt(c.drawURL(name)))
	}
	if guard := c.guardTokens[name]; guard != nil && c.oneIn(2) {
		l := pick(c.run, spec.Login{}, spec.Login{Service: name}, spec.Login{Audience: urlOf(name)})
		l.Account, l.With = name, guard.Credential
		if token, got := c.logIn(guard, l); got.ok {
			c.handPair(token, decode[pair](got), "from "+guard.label)
		}
	}
	c.tell("everybody requests a certificate and the root of %s", name)
	everybody := slices.Clone(c.issued)
	for _, service := range services {
		everybody = append(everybody, c.guardTokens[service])
	}
	for _, held := range everybody {
		c.requestCertificate(held, name)
		c.sawRoot(c.state().ReadRoot(held.Credential, name, c.now()), c.readRoot(held, name), "_root, for "+held.label+",")
	}
	c.requestCertificate(&credential{label: "the administrator", user: administrator.user, value: administrator.value}, name)
}

func (c *calendar) readRoot(as *credential, name string) string {
	return decode[struct{ Root string }](c.request(as, http.MethodGet, "/_jeton/service/"+name+"/_root", "")).Root
}

// requestCertificate opens a session as a guard with --tls auto does, and ends the session at once.
func (c *calendar) requestCertificate(held *credential, name string) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	c.must(err)
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	c.must(err)
	send := func(r lending.Request) reply {
		body, err := json.Marshal(r)
		c.must(err)
		return c.request(held, http.MethodPost, "/_jeton/service/"+name+"/_lease", string(body))
	}
	got := send(lending.Request{Level: fsm.Level, NoClock: true, TLS: &lending.CertificateRequest{Key: public}})
	response := decode[lending.Response](got)
	if response.Session != "" {
		send(lending.Request{Session: response.Session, End: true})
	}
	want, allowed := c.state().Certify(held.Credential, name, c.now())
	signed := response.TLS != nil && len(response.TLS.DER) > 0
	c.compare(held, "the request for a certificate ("+got.text+")", spec.Answer{Passes: allowed}, spec.Answer{Passes: signed})
	if !signed || !allowed {
		return
	}
	leaf, err := x509.ParseCertificate(response.TLS.DER)
	c.must(err)
	if leaf.IsCA || !key.PublicKey.Equal(leaf.PublicKey) || !slices.Equal(leaf.ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}) {
		c.fail("safe: %s must get only a server certificate for its own key", held.label)
	}
	c.certificates = append(c.certificates, certificate{want, leaf})
}

// checkCertificates shows every certificate to a caller of each service, and to a caller that has missed all
// changes since the certificate was signed.
func (c *calendar) checkCertificates() {
	if len(c.certificates) == 0 { // so that a guard or a login can be the first to need the secret
		return
	}
	var peers []spec.Peer
	for _, name := range certified {
		peer := c.state().PeerOf(name)
		c.sawRoot(peer.Root, c.readRoot(administrator, name), "_root of "+name)
		peers = append(peers, peer)
	}
	for _, issued := range c.certificates {
		for _, expected := range append(peers, issued.Peer) {
			trusted, exists := c.roots[expected.Root]
			if !exists {
				continue
			}
			expected.Host = cmp.Or(expected.Host, issued.Host)
			err := trusted.verify(issued.leaf, expected.Host, c.now())
			if c.contradicts(issued.Verifies(expected, c.now()), err == nil) {
				c.fail("%s: a caller that expects %+v verifies %+v with the error %v", brokenBy(err == nil), expected, issued.Certificate, err)
			}
		}
	}
}
