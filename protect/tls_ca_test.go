package protect

import (
	"crypto"
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"jeton/fsm"
)

const rootSecret = "VQ4XK7ZD2M5RJ3WN6TBAYHCEGL"

var ordersRecord = fsm.Record{Name: "shop/orders", Created: 1767225600000}

func derive(t *testing.T, secret fsm.Sensitive, service fsm.Record) *serviceCA {
	t.Helper()
	ca, err := deriveCA(secret, "", &service)
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

// Nodes of different releases serve the same callers, and users keep roots in files.
func TestARootHasTheSameBytesInEveryRelease(t *testing.T) {
	golden, err := os.ReadFile("testdata/root.golden")
	if root := derive(t, rootSecret, ordersRecord).Root(); err != nil || root != string(golden) {
		t.Errorf("the root differs from the golden file (%v):\n%s", err, root)
	}
}

func TestASaltedRootHasTheSameKeyInEveryRelease(t *testing.T) {
	ca, err := deriveCA(rootSecret, "H3TQ6WZB5NKD2XRM7JYAFCELVG", &ordersRecord)
	if err != nil {
		t.Fatal(err)
	}
	if ca.ID() != "75af78c5d3f3758614d657b15a87ec5e" {
		t.Errorf("the root has the id %s", ca.ID())
	}
}

func TestOnlyItsOwnRootVerifiesACertificate(t *testing.T) {
	own := derive(t, rootSecret, ordersRecord)
	for _, host := range []string{"orders.example", "shop_orders", "10.0.0.7", "2001:db8::7"} {
		der, err := own.Sign(&derive(t, "any key", ordersRecord).key.PublicKey, []string{"a.example", host, "10.0.0.8"}, time.Now(), time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		leaf, err := x509.ParseCertificate(der)
		if err != nil {
			t.Fatal(err)
		}
		for name, ca := range map[string]*serviceCA{
			"the service":         own,
			"a different service": derive(t, rootSecret, fsm.Record{Name: "shop/stock", Created: ordersRecord.Created}),
			"a recreated service": derive(t, rootSecret, fsm.Record{Name: ordersRecord.Name, Created: ordersRecord.Created + 1}),
			"a different secret":  derive(t, rootSecret+"2", ordersRecord),
		} {
			roots := x509.NewCertPool()
			roots.AppendCertsFromPEM([]byte(ca.Root()))
			if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: host}); (err == nil) != (ca == own) {
				t.Errorf("%s with the root of %s: %v", host, name, err)
			}
		}
	}
}

func TestNoRootIsDerivedWithoutASecret(t *testing.T) {
	if _, err := deriveCA("", "salt", &ordersRecord); err == nil {
		t.Error("anybody could derive this root")
	}
}

func TestOnlyAP256KeyIsAccepted(t *testing.T) {
	p256, _ := ecdh.P256().GenerateKey(rand.Reader)
	p384, _ := ecdh.P384().GenerateKey(rand.Reader)
	edwards, _, _ := ed25519.GenerateKey(nil)
	for name, key := range map[string]crypto.PublicKey{"P-256": p256.Public(), "P-384": p384.Public(), "Ed25519": edwards} {
		der, err := x509.MarshalPKIXPublicKey(key)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := parseGuardKey(der); (err == nil) != (name == "P-256") {
			t.Errorf("%s: %v", name, err)
		}
		der[len(der)-1] ^= 1
		if _, err := parseGuardKey(der); err == nil {
			t.Errorf("%s: a damaged key is accepted", name)
		}
	}
}

func TestABudgetUsesUpOnlyItsOwnSignatures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l signatureLimiter
		wantAllowed := func(budget string, want int) {
			t.Helper()
			allowed := 0
			for l.Allow(budget) {
				allowed++
			}
			if allowed != want {
				t.Errorf("%s gets %d signatures, want %d", budget, allowed, want)
			}
		}
		wantAllowed("shop", 2000)
		wantAllowed("pay", 2000)
		time.Sleep(time.Second)
		wantAllowed("shop", 200)
		time.Sleep(time.Hour)
		if wantAllowed("shop", 2000); len(l.fullAt) != 1 {
			t.Errorf("the limiter remembers %v", l.fullAt)
		}
	})
}
