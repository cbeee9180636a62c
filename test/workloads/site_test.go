package workloads

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/model/trust"
	"jeton/node/nodetest"
)

const (
	audience = "https://jeton.example"
	account  = "apps/deploy"
	accounts = "/_security/service/"
)

// site is a cluster with TLS and the roles read and write.
type site struct {
	*nodetest.Cluster
	client *http.Client // trusts the nodes
}

func newSite(t *testing.T) *site {
	t.Helper()
	s := &site{Cluster: nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{"xpack.security.http.ssl.enabled=true"}})}
	s.Trust(s.CACert())
	roots := testkit.CertPool(s.CACert())
	s.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}, Timeout: nodetest.Patience}
	t.Cleanup(s.client.CloseIdleConnections)
	s.must(t, "PUT", "/_cluster/settings", `{"persistent":{"oauth.issuer":"`+audience+`"}}`)
	s.must(t, "PUT", "/_security/role/read", `{}`)
	s.must(t, "PUT", "/_security/role/write", `{}`)
	return s
}

func (s *site) must(t *testing.T, method, path, body string) nodetest.Answer {
	t.Helper()
	return story.Must(t, s.Nodes[0], method, path, body)
}

// discovered describes an issuer on loopback, whose keys the leader finds by discovery.
func discovered(preset string, i *testissuer.Issuer) trust.Issuer {
	return trust.Issuer{Preset: preset, URL: i.URL, CA: i.CA(), AllowPrivate: true}
}

// admit creates the issuer, the account and its trust main, and waits for the issuer's keys.
func (s *site) admit(t *testing.T, account string, issuer trust.Issuer, claims string) {
	t.Helper()
	body, err := json.Marshal(issuer)
	if err != nil {
		t.Fatal(err)
	}
	path := "/_jeton/issuer/" + issuer.Preset
	s.must(t, "PUT", path, string(body))
	s.must(t, "PUT", accounts+account, `{"roles":["read","write"]}`)
	s.must(t, "PUT", accounts+account+"/credential/trust/main", fmt.Sprintf(`{"issuer":%q,"claims":%s}`, issuer.Preset, claims))
	s.Eventually("the issuer's keys", func() error {
		var info struct{ Keys struct{ IDs []string } }
		a := s.must(t, "GET", path, "")
		if err := json.Unmarshal([]byte(a.Body), &info); err != nil || len(info.Keys.IDs) == 0 {
			return fmt.Errorf("the issuer is %s", a.Body)
		}
		return nil
	})
}

func (s *site) tokenURL() string { return s.Nodes[1].URL() + "/oauth2/token" }

// expect asks every node, as a gateway does.
func (s *site) expect(t *testing.T, token, requirement string, status int) {
	t.Helper()
	for i, n := range s.Nodes {
		r, err := http.NewRequestWithContext(t.Context(), "GET", n.URL()+"/_jeton/auth?"+requirement, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Authorization", "Bearer "+token)
		res, err := s.client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		_ = res.Body.Close()
		if res.StatusCode != status {
			t.Errorf("%s at node%d: %d %s, want %d", requirement, i, res.StatusCode, res.Header.Get("WWW-Authenticate"), status)
		}
	}
}

func write(t *testing.T, dir, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(dir, name)
	testkit.WriteFile(t, path, text)
	return path
}
