package peer

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"jeton/internal/integrity"
)

// endorsed returns the endorsement of the node by the other one.
func endorsed(t *testing.T, node, by *tls.Certificate) *x509.Certificate {
	t.Helper()
	der, err := endorse(Certificate{Certificate: certPEM(node.Certificate[0])}, by.Leaf.Subject.CommonName, by)
	if err != nil {
		t.Fatal(err)
	}
	endorsement, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return endorsement
}

func keyOf(c *tls.Certificate) string { return Fingerprint(c.Leaf.RawSubjectPublicKeyInfo) }

func TestAnEndorsedNodeIsAMember(t *testing.T) {
	ca := newCA(t)
	known, next, last := sign(t, ca, "known"), sign(t, ca, "next"), sign(t, ca, "last")
	gone, unrecorded, thief := sign(t, ca, "gone"), sign(t, ca, "unrecorded"), sign(t, ca, "thief")
	thiefAsKnown := sign(t, ca, "known") // anybody with the CA's key can make it
	list := knownMembers{Keys: map[string]string{"known": keyOf(known), "unrecorded": ""}, Removed: []string{"gone"}}
	chain := func(endorsements ...*x509.Certificate) []*x509.Certificate { return endorsements }
	for about, c := range map[string]struct {
		node         *tls.Certificate
		endorsements []*x509.Certificate
		member       bool
	}{
		"a known one": {known, nil, true},
		"a known one whose key is not recorded yet": {unrecorded, nil, true},
		"endorsed by a known one":                   {next, chain(endorsed(t, next, known)), true},
		"endorsed by one that is endorsed":          {last, chain(endorsed(t, last, next), endorsed(t, next, known)), true},

		"a known one with another key":               {thiefAsKnown, nil, false},
		"an unknown one":                             {next, nil, false},
		"endorsed by an unknown one":                 {last, chain(endorsed(t, last, next)), false},
		"endorsed by itself":                         {thief, chain(endorsed(t, thief, thief)), false},
		"endorsed in the name of a known one":        {thief, chain(endorsed(t, thief, thiefAsKnown)), false},
		"with the endorsement of another":            {thief, chain(endorsed(t, next, known)), false},
		"endorsed by a removed one":                  {thief, chain(endorsed(t, thief, gone)), false},
		"a removed one that was endorsed":            {gone, chain(endorsed(t, gone, known)), false},
		"with the CA's signature for an endorsement": {next, chain(next.Leaf), false},
	} {
		if err := list.check(c.node.Leaf.Subject.CommonName, keyOf(c.node), c.endorsements); (err == nil) != c.member {
			t.Errorf("%s: %v", about, err)
		}
	}
	withoutKeys := knownMembers{Keys: map[string]string{"unrecorded": ""}, Removed: []string{"gone"}}
	if err := withoutKeys.check("next", keyOf(next), nil); err != nil {
		t.Errorf("an unknown one, while no member has a key: %v", err)
	}
	for _, list := range []knownMembers{list, withoutKeys} {
		if err := list.check("gone", keyOf(gone), nil); !errors.Is(err, errRemoved) {
			t.Errorf("%v, want %v", err, errRemoved)
		}
	}
}

func TestADamagedMemberListCountsAsMissing(t *testing.T) {
	path := t.TempDir() + "/" + membersFile
	text := integrity.Seal([]byte(`{"index":7,"keys":{"a":"1234"}}`))
	if err := os.WriteFile(path, bytes.Replace(text, []byte("1234"), []byte("1235"), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	if list, err := openMemberList(filepath.Dir(path)); err != nil || list.known().Index != 0 || list.known().haveKeys() {
		t.Errorf("%+v, %v", list.known(), err)
	}
}

func TestAnEndorsementMustBeByAnECDSAKey(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	node := sign(t, newCA(t), "node")
	by := &tls.Certificate{PrivateKey: key, Leaf: &x509.Certificate{}}
	if by.Leaf.RawSubjectPublicKeyInfo, err = x509.MarshalPKIXPublicKey(key.Public()); err != nil {
		t.Fatal(err)
	}
	by.Leaf.Subject.CommonName = "by"
	_, _, err = endorser(endorsed(t, node, by), "node", keyOf(node))
	wantError(t, err, "ECDSA")
}
