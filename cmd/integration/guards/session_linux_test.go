package guards_test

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
	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

type roundTripper func(*http.Request) (*http.Response, error)

func (send roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return send(r) }

// tampering calls before ahead of each request to a node. An error loses the request.
func tampering(t *testing.T, before func(path, body string) error) roundTripper {
	transport := testkit.Transport(t)
	return func(r *http.Request) (*http.Response, error) {
		var body []byte
		if r.GetBody != nil {
			again, _ := r.GetBody()
			body, _ = io.ReadAll(again)
		}
		if err := before(r.URL.Path, string(body)); err != nil {
			return nil, err
		}
		return transport.RoundTrip(r)
	}
}

// An election can delay a check for longer than an open request may stay unconfirmed.
func TestAStreamThatWasAdmittedSlowlyStaysOpen(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, admitsEveryAccount)
		story.Must(t, c.Nodes[0], http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.lease":"2s","auth.consistency":"quorum"}}`)
		g := startGuardWith(t, c, guardedName, client.Config{URL: c.Nodes[0].URL(), Transport: tampering(t, func(path, _ string) error {
			if path == "/_jeton/auth" {
				time.Sleep(2200 * time.Millisecond)
			}
			return nil
		})})
		g.Stream(http.MethodGet, "", web).StaysOpen(t, guardtest.SeveralRechecks)
	})
}

func TestAGuardWhoseRenewalsAllFailSaysSo(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 2, admitsEveryAccount)
		lost := errors.New("a proxy has dropped the renewal")
		cluster := newClient(t, client.Config{
			URL:   c.Nodes[0].URL() + "," + c.Nodes[1].URL(),
			Token: client.Static(accountToken(t, c, guardedName, "guard")),
			Transport: tampering(t, func(_, body string) error {
				if strings.Contains(body, `"session"`) && !strings.Contains(body, `"end"`) {
					return lost
				}
				return nil
			}),
		})
		g := guardWith(t, c, cluster, guardedName)
		g.await("the failure", func(s client.GuardStatus) bool { return errors.Is(s.Err, lost) })
	})
}

func TestAGuardWhoseTokenFileIsGoneStillReturnsItsLease(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, admitsEveryAccount)
		file := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(file, []byte(accountToken(t, c, guardedName, "guard")), 0o600); err != nil {
			t.Fatal(err)
		}
		cluster := newClient(t, client.Config{URL: c.Nodes[0].URL(), Token: client.File(file)})
		g := guardWith(t, c, cluster, guardedName)
		g.learn(http.MethodGet, "/", web)
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
		g.Close()
		if list := story.Must(t, c.Nodes[0], http.MethodGet, "/_jeton/guards", "").Body; strings.Contains(list, guardedName) {
			t.Errorf("the node still has the guard's session: %s", list)
		}
	})
}
