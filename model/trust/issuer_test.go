package trust

import (
	"encoding/json"
	"net/netip"
	"strings"
	"testing"

	"jeton/internal/testing/testissuer"
)

func TestValidIssuers(t *testing.T) {
	served := testissuer.New(t)
	for _, issuer := range []Issuer{
		{Preset: GitHub}, {Preset: GitLab}, {Preset: Google}, {Preset: Kubernetes},
		{Preset: Forgejo, URL: "https://git.example/api/actions"},
		{Preset: SPIFFE, URL: "spiffe://example.org", JWKSURL: "https://spire.example/bundle"},
		{URL: "http://git.example", JWKS: served.JWKS()},
		{URL: served.URL, JWKS: served.JWKS()}, // nothing is fetched, so no consent is needed
		{URL: served.URL, CA: served.CA(), BearerTokenFile: "cluster-b.token", AllowPrivate: true},
	} {
		if faults := issuer.Check("name"); faults != nil {
			t.Errorf("%+v: %q", issuer, faults)
		}
	}
}

func TestInvalidIssuers(t *testing.T) {
	const url = "https://issuer.example"
	served := testissuer.New(t)
	for _, c := range []struct {
		issuer Issuer
		want   string
	}{
		{Issuer{}, "needs a [url] or a [preset]"},
		{Issuer{Preset: "gitea"}, "one of [forgejo, github, gitlab, google, kubernetes, spiffe]"},
		{Issuer{Preset: Forgejo}, "needs a [url], such as https://codeberg.org/api/actions"},
		{Issuer{Preset: Kubernetes, URL: "https://gitlab.com"}, "belongs to the preset [gitlab]"},
		{Issuer{URL: "issuer.example"}, "must be a URL"},
		{Issuer{URL: "urn:acme:idp"}, "also give [jwks_url] or [jwks]"},
		{Issuer{URL: url + "?tenant=7"}, "also give [jwks_url] or [jwks]"},
		{Issuer{URL: "idp\r", JWKSURL: url}, "no control characters"},
		{Issuer{Preset: Kubernetes, URL: "gitlab.com", JWKSURL: url}, "belongs to the preset [gitlab]"},
		{Issuer{URL: url + "/a b"}, "must be a URL"},
		{Issuer{URL: url + "/" + strings.Repeat("a", maxURL)}, "at most 1024 bytes"},
		{Issuer{URL: "https://user:secret@issuer.example"}, "must not contain a user"},
		{Issuer{URL: url + DiscoveryPath}, "leave out /.well-known"},
		{Issuer{URL: "http://issuer.example"}, "begins with https://"},
		{Issuer{URL: "spiffe://example.org"}, "give [jwks_url] or [jwks]"},
		{Issuer{URL: "spiffe://example.org/web", JWKSURL: url}, "only the trust domain"},
		{Issuer{URL: url, JWKSURL: "http://issuer.example/keys"}, "[jwks_url] must begin with https://"},
		{Issuer{URL: "https://127.0.0.1"}, "set [allow_private_addresses]"},
		{Issuer{URL: url, JWKSURL: "https://169.254.169.254/keys", AllowPrivate: true}, "never fetched"},
		{Issuer{URL: url, JWKS: served.JWKS(), JWKSURL: url}, "must be left out"},
		{Issuer{URL: url, JWKS: json.RawMessage(`{"keys":[{"kty":"oct","k":"c2VjcmV0"}]}`)}, "no public signing key"},
		{Issuer{URL: url, BearerTokenFile: "/etc/passwd"}, "not a path"},
		{Issuer{URL: url, BearerTokenFile: "../users"}, "not a path"},
		{Issuer{URL: url, CA: "ca.crt"}, "certificates in PEM"},
		{Issuer{URL: url, CA: served.CA() + "-----BEGIN PRIVATE KEY-----\nc2VjcmV0\n-----END PRIVATE KEY-----\n"}, "and no key"},
		{Issuer{URL: url, Audience: "jeton\n"}, "[audience]"},
		{Issuer{Preset: Kubernetes, Audience: "https://kubernetes.default.svc"}, "that of the API server"},
	} {
		faults := c.issuer.Check("name")
		expectFault(t, faults, c.want)
		if strings.Contains(strings.Join(faults, ""), "secret") {
			t.Errorf("%q quotes a password", faults)
		}
	}
}

func TestOnlyTheClustersOwnAPIServerIsInCluster(t *testing.T) {
	for want, issuers := range map[bool][]Issuer{
		true: {
			{Preset: Kubernetes},
			{Preset: Kubernetes, URL: "https://kubernetes.default.svc"},
			{Preset: Kubernetes, URL: "https://api.internal.example", JWKSURL: "https://kubernetes.default.svc/openid/v1/jwks"},
		},
		false: {
			{URL: "https://kubernetes.default.svc"},
			{Preset: Kubernetes, URL: "https://oidc.eks.eu-west-1.amazonaws.com/id/AB"},
			{Preset: Kubernetes, JWKSURL: "https://other-cluster.example/openid/v1/jwks"},
			{Preset: Kubernetes, JWKS: json.RawMessage(`{}`)},
		},
	} {
		for _, issuer := range issuers {
			if i := issuer.WithDefaults(); i.InCluster() != want || i.AllowPrivate != want {
				t.Errorf("%+v: in cluster %t, want %t", i, i.InCluster(), want)
			}
		}
	}
}

func TestWhichAddressesKeysMayComeFrom(t *testing.T) {
	for _, c := range []struct {
		addresses            string
		without, withConsent bool
	}{
		{"192.0.2.1 2001:db8::1 64:ff9b::192.0.2.1", true, true},
		{"127.0.0.1 ::1 10.0.0.1 172.16.0.1 192.168.0.1 100.64.0.1 fd12::1 ::ffff:10.0.0.1 64:ff9b::10.0.0.1 2002:a00:1::", false, true},
		{"169.254.169.254 ::ffff:169.254.169.254 64:ff9b::169.254.169.254 2002:a9fe:a9fe:: fe80::1 fe80::1%eth0", false, false},
		{"fd00:ec2::254 fd00:ec2::254%eth0 100.100.100.200 168.63.129.16 192.0.0.192 0.0.0.0 :: 224.0.0.1 ff02::1", false, false},
	} {
		for text := range strings.FieldsSeq(c.addresses) {
			address := netip.MustParseAddr(text)
			without, with := Issuer{}.CheckAddress(address), Issuer{AllowPrivate: true}.CheckAddress(address)
			if (without == nil) != c.without || (with == nil) != c.withConsent {
				t.Errorf("%s: %v, and with consent %v", text, without, with)
			}
		}
	}
}
