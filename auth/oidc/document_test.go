package oidc

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/model/trust"
)

func TestDocumentsAreReadAsWindowsServersSendThem(t *testing.T) {
	op := testissuer.NewProvider(t)
	discovery := fmt.Sprintf(`{"issuer":%[1]q,"authorization_endpoint":%[1]q,"token_endpoint":%[1]q,"jwks_uri":%q}`, op.URL, op.JWKSURL())
	for way, save := range testkit.WaysToSave() {
		t.Run(way, func(t *testing.T) {
			op.Set(behavior{Handlers: handlers{
				trust.DiscoveryPath: responds(200, save(discovery+"\n")),
				"/keys":             responds(200, save(string(op.JWKS())+"\n")),
			}})
			p := clientOf(t, op, nil)
			if _, err := p.discover(t.Context()); err != nil {
				t.Error(err)
			}
			if _, err := p.keys(t.Context(), &metadata{Keys: op.JWKSURL()}); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestKeysMayHaveTheirOwnMediaType(t *testing.T) {
	op := testissuer.NewProvider(t)
	keys := op.JWKS()
	op.Set(behavior{IDToken: ann(said{"groups": "ops"}), Handlers: handlers{"/keys": func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.Header.Get("Accept"), "application/jwk-set+json") {
			w.WriteHeader(http.StatusNotAcceptable)
			return
		}
		_, _ = w.Write(keys)
	}}})
	wantOutcome(t, clientOf(t, op, nil), "")
}
