package console_test

import (
	"crypto/tls"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// signedInWithTLS creates the service shop/orders in a cluster with TLS, and signs an administrator in.
func signedInWithTLS(t *testing.T, settings ...string) *person {
	t.Helper()
	c := nodetest.StartWith(t, 1, nodetest.Options{Settings: append(settings, "xpack.security.http.ssl.enabled=true")})
	ann := stranger(t, c.Nodes[0])
	ann.http.Transport = testkit.TLSTransport(t, &tls.Config{InsecureSkipVerify: true}) //nolint:gosec // the test reads only pages
	ann.expect(200, ">elastic<")(ann.send("sign-in", "username=elastic", "password="+nodetest.Password))
	ann.expect(200, "shop/orders")(ann.send("create-service", "service=shop/orders"))
	return ann
}

func TestTheSuggestedGuardTrustsTheNodesCertificate(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		ann := signedInWithTLS(t)
		ann.reads(ordersPage, "jeton ca cert > ca.crt jeton guard shop/orders --url "+ann.node.URL(), "--cacert ca.crt")

		files := testkit.CompanyCertificate(t, "localhost")
		ann = signedInWithTLS(t, "xpack.security.http.ssl.certificate="+files.Certificate, "xpack.security.http.ssl.key="+files.Key)
		ann.reads(ordersPage, "give the guard that CA with --cacert")
		ann.misses(ordersPage, "ca.crt")

		newShop(t, `{}`).kim.misses(ordersPage, "ca.crt") // this cluster has no TLS
	})
}
