package security

import (
	"crypto/ecdh"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"jeton/fsm"
	"jeton/protect/lending"
)

const ordersWithAutoTLS = `{"url": "https://orders.example", "tls": "auto", "allow": {"web": {"accounts": ["shop/web"]}}}`

func TestOnlyThoseWhoUseAServiceGetItsRoot(t *testing.T) {
	n := oneNode(t)
	n.putService(ordersName, ordersWithAutoTLS)
	want, err := n.world.node().ServiceRoot(t.Context(), elastic, ordersName)
	expectPermitted(t, err)

	for _, c := range []struct{ account, byRoute, byLogin string }{{"shop/web", want, want}, {ordersName, want, ""}, {"pay/ledger", "", ""}} {
		who := n.expectAccepted(n.tokenOf(t, c.account))
		root, err := n.ServiceRoot(t.Context(), who, ordersName)
		if root != c.byRoute || root == "" && !errors.As(err, new(*PermissionError)) {
			t.Errorf("%s gets the root %q and the error %v", c.account, root, err)
		}
		if root := n.limitedAccess(who, AccessRequest{Service: ordersName}).ServiceRoot; root != c.byLogin {
			t.Errorf("the login of %s has the root %q", c.account, root)
		}
		if _, err := n.ServiceRoot(t.Context(), who, "shop/missing"); !errors.As(err, new(*PermissionError)) {
			t.Errorf("%s learns about a missing service: %v", c.account, err)
		}
	}
}

func TestManyRequestsForTheFirstRootWriteOneEntry(t *testing.T) {
	n := oneNode(t)
	synctest.Test(t, func(t *testing.T) {
		before := n.world.Entries()
		n.world.BeforeCommit = func([]byte) { time.Sleep(time.Second) }
		var requests sync.WaitGroup
		for range 10 {
			requests.Go(func() {
				if err := n.createRootSecret(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		if requests.Wait(); n.world.Entries() != before+1 {
			t.Errorf("the log has %d new entries", n.world.Entries()-before)
		}
	})
}

func TestRotatingTheRootsNeedsThePrivilegesOfACARotation(t *testing.T) {
	n := oneNode(t)
	n.putService(ordersName, ordersWithAutoTLS)
	for privileges, allowed := range map[string]bool{"manage": false, "manage_security": false, "manage-manage_security": true} {
		n.role(privileges, strings.Split(privileges, "-")...)
		before := n.State.Current().RootSecret()
		who := n.user(privileges, privileges)
		err := n.RotateServiceRoots(t.Context(), who)
		if changed := n.State.Current().RootSecret() != before; changed != allowed || (err == nil) != allowed {
			t.Errorf("with %s, the secret has changed: %t, and the error is %v", privileges, changed, err)
		}
		if err := n.RotateServiceRoot(t.Context(), who, ordersName); (err == nil) != allowed {
			t.Errorf("with %s, rotating one root has the error %v", privileges, err)
		}
	}
}

func TestARequestThatOutlastsItsTokenGetsNoCertificateFromTheNewRoot(t *testing.T) {
	n := oneNode(t)
	n.putService(ordersName, ordersWithAutoTLS)
	attacker := n.expectAccepted(n.tokenOf(t, ordersName))
	key, _ := ecdh.P256().GenerateKey(rand.Reader)
	public, _ := x509.MarshalPKIXPublicKey(key.Public())
	request := lending.Request{TLS: &lending.CertificateRequest{Key: public}}
	expectPermitted(t, second(n.RenewGuard(t.Context(), attacker, ordersName, request)))
	if events := n.Audited.Recorded(); !slices.Contains(events, "access_granted shop/orders token t cluster:admin/jeton/guard/certificate") {
		t.Errorf("the audit log does not show the certificate: %q", events)
	}

	n.propose(&fsm.DeleteServiceToken{Account: ordersName, Name: "t"})
	expectPermitted(t, n.RotateServiceRoots(t.Context(), elastic))
	r, err := n.RenewGuard(t.Context(), attacker, ordersName, request)
	expectPermitted(t, err)
	if r.TLS.DER != nil || r.TLS.Refusal != errGuardRevoked.Error() {
		t.Errorf("the attacker gets %+v", r.TLS)
	}
}
