package signin

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"jeton/internal/testing/testkit"
)

// glewlwydConfig needs the port, the directory, the certificate's file and the key's file.
const glewlwydConfig = `
port = %[1]s
bind_address = "127.0.0.1"
external_url = "https://127.0.0.1:%[1]s"
api_prefix = "api"
login_url = "login.html"
log_mode = "console"
log_level = "INFO"
cookie_secure = 1
session_key = "GLEWLWYD2_SESSION_ID"
admin_scope = "g_admin"
profile_scope = "g_profile"
hash_algorithm = "SHA512"
user_module_path = "/usr/lib/glewlwyd/user"
client_module_path = "/usr/lib/glewlwyd/client"
user_auth_scheme_module_path = "/usr/lib/glewlwyd/scheme"
plugin_module_path = "/usr/lib/glewlwyd/plugin"
database = {type = "sqlite3"; path = "%[2]s/glewlwyd.db"}
use_secure_connection = true
secure_connection_pem_file = "%[3]s"
secure_connection_key_file = "%[4]s"
static_files_path = "%[2]s/webapp/"
static_files_mime_types = (
	{extension = ".html"; mime_type = "text/html"},
	{extension = ".css"; mime_type = "text/css"},
	{extension = ".js"; mime_type = "application/javascript"},
	{extension = ".json"; mime_type = "application/json"}
)
`

// glewlwydFiles creates the database and the web pages from Debian's packages. The pages are
// copied, because Glewlwyd follows no link out of their directory.
const glewlwydFiles = `
sqlite3 -cmd 'PRAGMA synchronous = OFF' glewlwyd.db </usr/share/dbconfig-common/data/glewlwyd/install/sqlite3
cp -RL /usr/share/glewlwyd/webapp .
rm -r webapp/config.json
cp /usr/share/glewlwyd/templates/config.json webapp
`

// object is a JSON object for Glewlwyd's API.
type object map[string]any

// glewlwyd is Debian's Glewlwyd. It has groups, and marks no address as verified.
type glewlwyd struct {
	*provider
	t     *testing.T
	api   string
	admin *http.Client
}

// startGlewlwyd starts Glewlwyd with an empty database, and configures it through its API.
func startGlewlwyd(t *testing.T, redirect string) *glewlwyd {
	t.Helper()
	dir, address, cert := t.TempDir(), testkit.FreeAddress(t), newCertificate(t)
	prepare := exec.Command("sh", "-ec", glewlwydFiles)
	prepare.Dir = dir
	if out, err := prepare.CombinedOutput(); err != nil {
		t.Fatalf("prepare Glewlwyd's files: %v\n%s", err, out)
	}
	_, port, _ := net.SplitHostPort(address)
	config := filepath.Join(dir, "glewlwyd.conf")
	testkit.WriteFile(t, config, fmt.Sprintf(glewlwydConfig, port, dir, cert.file, cert.keyFile))

	g := &glewlwyd{t: t, api: "https://" + address + "/api", admin: cert.client()}
	g.provider = &provider{
		name:         "Glewlwyd",
		issuer:       g.api + "/oidc",
		certificate:  cert,
		authenticate: authenticateAtGlewlwyd,
		stop:         serve(t, address, "glewlwyd", "--config-file", config),
		// Glewlwyd does not decode a secret in the Authorization header, as OAuth requires.
		settings: "rp.client_auth_method: client_secret_post",
	}
	g.admin.Jar, _ = cookiejar.New(nil) // It fails for no options.
	g.call("POST", "/auth/", object{"username": "admin", "password": "password"})
	g.addGroupsToUsers()
	g.addOpenIDConnect()
	g.call("POST", "/client/", object{
		"client_id": clientID, "name": "Jeton", "enabled": true, "confidential": true, "password": clientSecret,
		"redirect_uri": []string{redirect}, "authorization_type": []string{"code"}, "token_endpoint_auth_method": []string{"client_secret_post"},
		"scope": []string{},
	})
	g.addUser("ann", "platform-team", "everybody")
	g.addUser("bob", "sales", "everybody")
	return g
}

func (g *glewlwyd) addGroupsToUsers() {
	g.t.Helper()
	g.call("PUT", "/mod/user/database", object{"module": "database", "name": "database", "order_rank": 0, "parameters": object{
		"use-glewlwyd-connection": true,
		"data-format":             object{"groups": object{"multiple": true, "read": true, "write": true, "profile-read": true}},
	}})
	g.call("PUT", "/mod/user/database/reset", nil)
}

func (g *glewlwyd) addOpenIDConnect() {
	g.t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(g.t, err)
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	must(g.t, err)
	g.call("POST", "/mod/plugin/", object{"module": "oidc", "name": "oidc", "parameters": object{
		"iss":                    g.issuer,
		"jwt-type":               "rsa",
		"jwt-key-size":           "256",
		"key":                    encodePEM("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key)),
		"cert":                   encodePEM("PUBLIC KEY", public),
		"jwks-show":              true,
		"access-token-duration":  3600,
		"refresh-token-duration": 3600,
		"code-duration":          600,
		"auth-type-code-enabled": true,
		"pkce-allowed":           true,
		"pkce-required":          true,
		"oauth-as-iss-id":        true,
		"allowed-scope":          []string{"openid"},
		"name-claim":             "mandatory",
		"email-claim":            "mandatory",
		"claims":                 []object{{"name": "groups", "user-property": "groups", "type": "string", "mandatory": true}},
	}})
}

func glewlwydUser(username string, groups ...string) object {
	return object{
		"username": username, "name": strings.ToUpper(username[:1]) + username[1:], "email": username + "@example.com",
		"password": peoplesPassword, "enabled": true, "scope": []string{"openid", "g_profile"}, "groups": groups,
	}
}

// addUser adds a person who has already granted access to Jeton. Glewlwyd's page for that does not show
// when it has stored a grant, and asks again if the browser continues too early.
func (g *glewlwyd) addUser(username string, groups ...string) {
	g.t.Helper()
	g.call("POST", "/user/", glewlwydUser(username, groups...))
	as := *g
	as.admin = g.certificate.client()
	as.admin.Jar, _ = cookiejar.New(nil) // It fails for no options.
	as.call("POST", "/auth/", object{"username": username, "password": peoplesPassword})
	as.call("PUT", "/auth/grant/"+clientID, object{"scope": "openid"})
}

// setGroups replaces a person's groups.
func (g *glewlwyd) setGroups(username string, groups ...string) {
	g.t.Helper()
	g.call("PUT", "/user/"+username, glewlwydUser(username, groups...))
}

func (g *glewlwyd) call(method, path string, body object) {
	g.t.Helper()
	data, err := json.Marshal(body)
	must(g.t, err)
	request, err := http.NewRequest(method, g.api+path, bytes.NewReader(data))
	must(g.t, err)
	request.Header.Set("Content-Type", "application/json")
	response, err := g.admin.Do(request)
	must(g.t, err)
	defer response.Body.Close()
	if text, _ := io.ReadAll(response.Body); response.StatusCode != http.StatusOK {
		g.t.Fatalf("Glewlwyd responds to %s %s with %s: %s", method, path, response.Status, text)
	}
}

// submitPassword fills and submits an empty form in one step, because Glewlwyd resets the form whenever one
// of the page's own requests returns. React notices a value only if it is set in this way.
const submitPassword = `
if (document.getElementById("password")?.value === "") {
	for (const [name, text] of [["username", %q], ["password", %q]]) {
		const input = document.getElementById(name);
		Object.getOwnPropertyDescriptor(HTMLInputElement.prototype, "value").set.call(input, text);
		input.dispatchEvent(new Event("input", {bubbles: true}));
	}
	document.querySelector("#passwordForm [type=submit]").click();
}
true`

// authenticateAtGlewlwyd enters the password if Glewlwyd asks for it. It does so at the first sign-in
// in a browser.
func authenticateAtGlewlwyd(b *browser, username string) {
	b.t.Helper()
	testkit.Eventually(b.t, "Glewlwyd's last page", func() error {
		page := b.read("body")
		if strings.Contains(page, "Continue") {
			return nil
		}
		_, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](fmt.Sprintf(submitPassword, username, peoplesPassword)))
		return errors.Join(err, fmt.Errorf("the page has this text:\n%s", page))
	})
	b.click("Continue")
}
