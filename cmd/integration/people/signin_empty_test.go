package people_test

import (
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAnEmptyCredentialNeverUsesTheSession(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{})
		n := c.Nodes[0]
		story.Must(t, n, http.MethodPut, "/_security/user/kim", `{"password":"kim's password","roles":["superuser"]}`)
		kim, b := newLaptop(t, n.URL()), signintest.NewProvider(t).NewBrowser(t, public, n)
		kim.with("JETON_TOKEN=").Begin("whoami").Ends(1, "JETON_TOKEN is empty")

		login := kim.with("JETON_TOKEN=").Begin("login", "--no-browser")
		address := login.Address()
		b.Open(address)
		login.Paste(b.Submit(address, url.Values{"username": {"kim"}, "password": {"kim's password"}}).Code(t))
		login.Ends(0, "will not use this sign-in")
		kim.Begin("whoami").Ends(0, "kim")

		admin := kim.with("JETON_PASSWORD=" + c.Password)
		for _, command := range []string{"whoami", "user list", "account list", "status", "health --wait-for-status green --timeout 1h"} {
			args := strings.Fields(command)
			for _, flag := range []string{"--token", "--token-file", "--user", "--password-file"} {
				kim.Begin(append(args, flag, "")...).Ends(64, flag+" is empty")
			}
			for _, variable := range []string{"JETON_TOKEN", "JETON_USER", "JETON_PASSWORD"} {
				kim.with(variable+"=").Begin(args...).Ends(1, variable+" is empty", "stored sign-in")
			}
		}
		kim.with("JETON_TOKEN=\r\n").Begin("whoami").Ends(1, "JETON_TOKEN is empty")
		kim.Begin("whoami", "--token", " ").Ends(64, "is empty")
		for _, content := range []string{"", "\n", "# none yet\n", `""`} {
			path := filepath.Join(t.TempDir(), "token")
			testkit.WriteFile(t, path, content)
			kim.Begin("whoami", "--token-file", path).Ends(1, "is empty")
		}
		kim.Begin("whoami", "--password-file", "-").Ends(1, "stdin is empty")

		// Beside another credential, an empty variable counts as absent.
		if out := admin.with("JETON_TOKEN=", "JETON_USER=").Begin("whoami").Ends(0, "elastic"); strings.Contains(out, "empty") {
			t.Error(out)
		}
		admin.Begin("whoami", "--token", "").Ends(64, "--token is empty")
		kim.with("JETON_TOKEN=").Begin("logout").Ends(0, "Signed out")
	})
}
