package signin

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
		kim.with("JETON_TOKEN=").start(t, "whoami").ends(t, 1, "JETON_TOKEN is empty")

		login := kim.with("JETON_TOKEN=").start(t, "login", "--no-browser")
		address := login.address(t)
		b.Open(address)
		login.paste(t, b.Submit(address, url.Values{"username": {"kim"}, "password": {"kim's password"}}).Code(t))
		login.ends(t, 0, "will not use this sign-in")
		kim.start(t, "whoami").ends(t, 0, "kim")

		admin := kim.with("JETON_PASSWORD=" + c.Password)
		for _, command := range []string{"whoami", "user list", "account list", "status", "health --wait-for-status green --timeout 1h"} {
			args := strings.Fields(command)
			for _, flag := range []string{"--token", "--token-file", "--user", "--password-file"} {
				kim.start(t, append(args, flag, "")...).ends(t, 1, flag+" is empty", "stored sign-in")
			}
			for _, variable := range []string{"JETON_TOKEN", "JETON_USER", "JETON_PASSWORD"} {
				kim.with(variable+"=").start(t, args...).ends(t, 1, variable+" is empty", "stored sign-in")
			}
		}
		kim.with("JETON_TOKEN=\r\n").start(t, "whoami").ends(t, 1, "JETON_TOKEN is empty")
		kim.start(t, "whoami", "--token", " ").ends(t, 1, "is empty")
		for _, content := range []string{"", "\n", "# none yet\n", `""`} {
			path := filepath.Join(t.TempDir(), "token")
			testkit.WriteFile(t, path, content)
			kim.start(t, "whoami", "--token-file", path).ends(t, 1, "is empty")
		}
		kim.start(t, "whoami", "--password-file", "-").ends(t, 1, "stdin is empty")

		// Beside another credential, an empty one counts as absent.
		if out := admin.with("JETON_TOKEN=", "JETON_USER=").start(t, "whoami").ends(t, 0, "elastic"); strings.Contains(out, "empty") {
			t.Error(out)
		}
		admin.start(t, "whoami", "--token", "").ends(t, 0, "elastic", "warning: --token is empty")
		kim.with("JETON_TOKEN=").start(t, "logout").ends(t, 0, "Signed out")
	})
}
