package workloads

import (
	"context"
	"errors"
	"net/url"
	"strings"
	"testing"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"jeton/internal/testing/testissuer"
	"jeton/model/trust"
)

// assertion configures Go's client to send the JWT as a client assertion.
func (s *site) assertion(account, jwt string) *clientcredentials.Config {
	return &clientcredentials.Config{ClientID: account, TokenURL: s.tokenURL(), EndpointParams: url.Values{
		"client_assertion_type": {"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}, "client_assertion": {jwt},
	}}
}

func (s *site) context(t *testing.T) context.Context {
	return context.WithValue(t.Context(), oauth2.HTTPClient, s.client)
}

func TestEachPlatformsWorkloadPassesUntilItsTrustIsDeleted(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	type platform struct {
		claims  string // of the trust
		jwt     func(*testissuer.Issuer) testissuer.Claims
		differs string // the claim in which a stranger differs
	}
	platforms := map[string]platform{
		trust.GitHub:     {`{"repository_id":"42","event_name":"push","ref":"refs/heads/main"}`, func(i *testissuer.Issuer) testissuer.Claims { return i.GitHub(audience) }, "repository_id"},
		trust.Forgejo:    {`{"repository_id":"42","event_name":"push","ref":"refs/heads/main"}`, func(i *testissuer.Issuer) testissuer.Claims { return i.Forgejo(audience) }, "repository_id"},
		trust.GitLab:     {`{"project_id":"42","pipeline_source":"push","ref_path":"refs/heads/main"}`, func(i *testissuer.Issuer) testissuer.Claims { return i.GitLab(audience) }, "project_id"},
		trust.Google:     {`{"/google/compute_engine/project_number":"739419398126"}`, func(i *testissuer.Issuer) testissuer.Claims { return i.Google(audience) }, "google"},
		trust.Kubernetes: {`{"sub":"system:serviceaccount:shop:web"}`, func(i *testissuer.Issuer) testissuer.Claims { return i.Kubernetes(audience, "shop", "web") }, "sub"},
		trust.SPIFFE:     {`{"sub":"spiffe://example.org/shop"}`, func(i *testissuer.Issuer) testissuer.Claims { return i.SPIFFE(audience, "/shop") }, "sub"},
	}
	for _, preset := range trust.Presets() {
		t.Run(preset, func(t *testing.T) {
			p, ok := platforms[preset]
			if !ok {
				t.Fatal("add the preset to this test")
			}
			signer, account := testissuer.New(t), "apps/"+preset
			issuer := discovered(preset, signer)
			if preset == trust.SPIFFE { // a trust domain has a bundle, and no discovery
				signer = testissuer.Offline("spiffe://example.org", "ES256")
				issuer = trust.Issuer{Preset: preset, URL: signer.URL, JWKS: signer.JWKS()}
			}
			s.admit(t, account, issuer, p.claims)

			jwt := signer.Sign(p.jwt(signer))
			s.expect(t, jwt, "account="+account, 200)
			token, err := s.assertion(account, jwt).Token(s.context(t))
			if err != nil {
				t.Fatal(err)
			}
			s.expect(t, token.AccessToken, "account="+account, 200)

			stranger := signer.Sign(p.jwt(signer).With(p.differs, signer.URL+"/stranger"))
			s.expect(t, stranger, "account=*", 401)
			_, err = s.assertion(account, stranger).Token(s.context(t))
			if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); !ok || refusal.ErrorCode != "invalid_client" || !strings.Contains(refusal.ErrorDescription, p.differs) {
				t.Errorf("a stranger gets %v, want invalid_client that names %s", err, p.differs)
			}

			s.must(t, "DELETE", accounts+account+"/credential/trust/main", "")
			s.expect(t, jwt, "account=*", 401)
			s.expect(t, token.AccessToken, "account=*", 401)
		})
	}
}
