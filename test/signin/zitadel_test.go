package signin

import (
	"crypto/tls"
	"log/slog"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"

	"jeton/internal/testing/testkit"
)

// startZitadel starts the example server of zitadel/oidc. It has no groups, and gives names and
// addresses only in userinfo. It marks ann's address as verified, and not bob's.
func startZitadel(t *testing.T, redirect string) *provider {
	t.Helper()
	file := filepath.Join(t.TempDir(), "users.json")
	testkit.WriteFile(t, file, `{
		"1": {"ID": "1", "Username": "ann", "Password": "`+peoplesPassword+`", "FirstName": "Ann", "LastName": "Lee", "Email": "ann@example.com", "EmailVerified": true},
		"2": {"ID": "2", "Username": "bob", "Password": "`+peoplesPassword+`", "FirstName": "Bob", "LastName": "Ray", "Email": "bob@example.com"}
	}`)
	users, err := storage.StoreFromFile(file)
	must(t, err)
	clients := map[string]*storage.Client{clientID: storage.WebClient(clientID, clientSecret, redirect)}

	server := httptest.NewUnstartedServer(nil)
	p := &provider{name: "ZITADEL", issuer: "https://" + server.Listener.Addr().String(), certificate: newCertificate(t), stop: server.Close}
	server.Config.Handler = exampleop.SetupServer(p.issuer, storage.NewStorageWithClients(users, clients), slog.New(slog.DiscardHandler), false)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{p.certificate.Certificate}}
	server.StartTLS()
	t.Cleanup(server.Close)

	// The server has no sessions, so it always asks for the password.
	p.authenticate = func(b *browser, username string) {
		b.t.Helper()
		b.sees("Username:")
		b.fill("username", username)
		b.fill("password", peoplesPassword)
		b.click("Login")
	}
	return p
}
