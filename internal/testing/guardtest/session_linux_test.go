package guardtest

import (
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/story"
)

// tampering calls itself before each request to a node. An error loses the request.
type tampering func(path, body string) error

func (before tampering) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.GetBody != nil {
		again, _ := r.GetBody()
		body, _ = io.ReadAll(again)
	}
	if err := before(r.URL.Path, string(body)); err != nil {
		return nil, err
	}
	return http.DefaultTransport.RoundTrip(r)
}

// An election can delay a check for longer than an open request may stay unconfirmed.
func TestAStreamThatWasAdmittedSlowlyStaysOpen(t *testing.T) {
	t.Parallel()
	c, web := withService(t, 1, admitsEveryAccount)
	story.Must(t, c.Nodes[0], http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.lease":"2s","auth.consistency":"quorum"}}`)
	g := startGuardWith(t, c, guardedName, client.Config{URL: c.Nodes[0].URL(), Transport: tampering(func(path, _ string) error {
		if path == "/_jeton/auth" {
			time.Sleep(2200 * time.Millisecond)
		}
		return nil
	})})
	g.Stream(http.MethodGet, "", web).StaysOpen(t, SeveralRechecks)
}

func TestAGuardWhoseRenewalsAllFailSaysSo(t *testing.T) {
	t.Parallel()
	c, _ := withService(t, 2, admitsEveryAccount)
	lost := errors.New("a proxy has dropped the renewal")
	cluster, err := client.New(client.Config{
		URL:   c.Nodes[0].URL() + "," + c.Nodes[1].URL(),
		Token: client.Static(accountToken(t, c, guardedName, "guard")),
		Transport: tampering(func(_, body string) error {
			if strings.Contains(body, `"session"`) && !strings.Contains(body, `"end"`) {
				return lost
			}
			return nil
		}),
	})
	if err != nil {
		t.Fatal(err)
	}
	g := guardWith(t, c, cluster, guardedName)
	g.await("the failure", func(s client.GuardStatus) bool { return errors.Is(s.Err, lost) })
}

func TestAGuardWhoseTokenFileIsGoneStillReturnsItsLease(t *testing.T) {
	t.Parallel()
	c, web := withService(t, 1, admitsEveryAccount)
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte(accountToken(t, c, guardedName, "guard")), 0o600); err != nil {
		t.Fatal(err)
	}
	cluster, err := client.New(client.Config{URL: c.Nodes[0].URL(), Token: client.File(file)})
	if err != nil {
		t.Fatal(err)
	}
	g := guardWith(t, c, cluster, guardedName)
	g.learn(http.MethodGet, "/", web)
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	g.Close()
	if list := story.Must(t, c.Nodes[0], http.MethodGet, "/_jeton/guards", "").Body; strings.Contains(list, guardedName) {
		t.Errorf("the node still has the guard's session: %s", list)
	}
}
