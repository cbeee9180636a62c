package protect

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

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/protect/lending"
	"jeton/store/oauth"
)

const ordersWithAutoTLS = `{"url": "https://orders.example", "tls": "auto", "allow": {"web": {"accounts": ["shop/web"]}}}`

func TestOnlyThoseWhoUseAServiceGetItsRoot(t *testing.T) {
	n := oneNode(t)
	n.PutService(storetest.OrdersName, ordersWithAutoTLS)
	want, err := protected(n.World.AddNode()).ServiceRoot(t.Context(), storetest.Elastic, storetest.OrdersName)
	storetest.ExpectPermitted(t, err)

	for _, c := range []struct{ account, byRoute, byLogin string }{{"shop/web", want, want}, {storetest.OrdersName, want, ""}, {"pay/ledger", "", ""}} {
		who := n.ExpectAccepted(n.TokenOf(t, c.account))
		root, err := n.ServiceRoot(t.Context(), who, storetest.OrdersName)
		if root != c.byRoute || root == "" && !errors.As(err, new(*auth.PermissionError)) {
			t.Errorf("%s gets the root %q and the error %v", c.account, root, err)
		}
		if root := n.LimitedAccess(who, oauth.AccessRequest{Service: storetest.OrdersName}).ServiceRoot; root != c.byLogin {
			t.Errorf("the login of %s has the root %q", c.account, root)
		}
		if _, err := n.ServiceRoot(t.Context(), who, "shop/missing"); !errors.As(err, new(*auth.PermissionError)) {
			t.Errorf("%s learns about a missing service: %v", c.account, err)
		}
	}
}

func TestManyRequestsForTheFirstRootWriteOneEntry(t *testing.T) {
	n := oneNode(t)
	synctest.Test(t, func(t *testing.T) {
		before := n.World.Entries()
		n.World.BeforeCommit = func([]byte) { time.Sleep(time.Second) }
		var requests sync.WaitGroup
		for range 10 {
			requests.Go(func() {
				if err := n.createRootSecret(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		if requests.Wait(); n.World.Entries() != before+1 {
			t.Errorf("the log has %d new entries", n.World.Entries()-before)
		}
	})
}

func TestRotatingTheRootsNeedsThePrivilegesOfACARotation(t *testing.T) {
	n := oneNode(t)
	n.PutService(storetest.OrdersName, ordersWithAutoTLS)
	for privileges, allowed := range map[string]bool{"manage": false, "manage_security": false, "manage-manage_security": true} {
		n.Role(privileges, strings.Split(privileges, "-")...)
		before := n.State.Current().RootSecret()
		who := n.User(privileges, privileges)
		err := n.RotateServiceRoots(t.Context(), who)
		if changed := n.State.Current().RootSecret() != before; changed != allowed || (err == nil) != allowed {
			t.Errorf("with %s, the secret has changed: %t, and the error is %v", privileges, changed, err)
		}
		if err := n.RotateServiceRoot(t.Context(), who, storetest.OrdersName); (err == nil) != allowed {
			t.Errorf("with %s, rotating one root has the error %v", privileges, err)
		}
	}
}

func TestARequestThatOutlastsItsTokenGetsNoCertificateFromTheNewRoot(t *testing.T) {
	n := oneNode(t)
	n.PutService(storetest.OrdersName, ordersWithAutoTLS)
	attacker := n.ExpectAccepted(n.TokenOf(t, storetest.OrdersName))
	key, _ := ecdh.P256().GenerateKey(rand.Reader)
	public, _ := x509.MarshalPKIXPublicKey(key.Public())
	request := lending.Request{TLS: &lending.CertificateRequest{Key: public}}
	storetest.ExpectPermitted(t, storetest.Second(n.RenewGuard(t.Context(), attacker, storetest.OrdersName, request)))
	if events := n.Audited.Recorded(); !slices.Contains(events, "access_granted shop/orders token t cluster:admin/jeton/guard/certificate") {
		t.Errorf("the audit log does not show the certificate: %q", events)
	}

	n.Propose(&fsm.DeleteServiceToken{Account: storetest.OrdersName, Name: "t"})
	storetest.ExpectPermitted(t, n.RotateServiceRoots(t.Context(), storetest.Elastic))
	r, err := n.RenewGuard(t.Context(), attacker, storetest.OrdersName, request)
	storetest.ExpectPermitted(t, err)
	if r.TLS.DER != nil || r.TLS.Refusal != errGuardRevoked.Error() {
		t.Errorf("the attacker gets %+v", r.TLS)
	}
}
