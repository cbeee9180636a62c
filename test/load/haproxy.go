//go:build linux

package main

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"jeton/internal/testing/testissuer"
)

// verifyingHAProxy checks a JWT's signature, issuer, audience and expiry, and no rule. Like a
// guard, it replaces the credential by the caller's name.
const verifyingHAProxy = `
listen orders
	mode http
	bind %s
	timeout connect 5s
	timeout client 1h
	timeout server 1h
	http-request set-var(txn.jwt) http_auth_bearer
	http-request set-var(txn.now) date
	http-request deny deny_status 401 unless { var(txn.jwt),jwt_verify(RS256,"%s") -m int 1 }
	http-request deny deny_status 401 unless { var(txn.jwt),jwt_payload_query('$.iss') -m str %s }
	http-request deny deny_status 401 unless { var(txn.jwt),jwt_payload_query('$.aud') -m str %s }
	http-request deny deny_status 401 unless { var(txn.jwt),jwt_payload_query('$.exp','int'),sub(txn.now) -m int gt 0 }
	http-request set-header Remote-User %%[var(txn.jwt),jwt_payload_query('$.sub')]
	http-request del-header Authorization
	http-reuse always
	server upstream %s
`

// startHAProxy starts the fastest peer of `jeton guard`. It returns nil if HAProxy is not installed.
func (s *shop) startHAProxy(limit *subject) (peer *subject, address string, err error) {
	if _, err := exec.LookPath("haproxy"); err != nil {
		fmt.Println("\nHAProxy is not installed, so it is left out")
		return nil, "", nil
	}
	address, keyFile := freeAddress(), filepath.Join(s.bench.dir, "haproxy.pem")
	if err := os.WriteFile(keyFile, platform().PublicKey(), 0o600); err != nil {
		return nil, "", err
	}
	config := fmt.Sprintf(verifyingHAProxy, address, keyFile, platform().URL, audience, strings.TrimPrefix(s.bench.service, "http://"))
	if err := s.bench.startProgram(&s.running, "haproxy", address, config); err != nil {
		return nil, "", err
	}
	return s.subject("HAProxy, the shortest JWTs", limit, address, s.jwts, s.running.pids[len(s.running.pids)-1]), address, refusesForgery(address)
}

// refusesForgery makes sure that a peer is not fast because it skips the signature.
func refusesForgery(address string) error {
	conn, err := dial(address)
	if err != nil {
		return err
	}
	defer conn.Close()
	forged := platform().SignWithOtherKey(testissuer.Claims{"iss": platform().URL, "aud": audience, "sub": "thief", "exp": time.Now().Add(time.Hour).Unix()})
	status, _, err := conn.ask(order(0, "Bearer "+forged))
	if err == nil && status != http.StatusUnauthorized {
		err = fmt.Errorf("%s responds to a forged JWT with %d", address, status)
	}
	return err
}
