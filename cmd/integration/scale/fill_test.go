package scale_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"jeton/internal/testing/testissuer"
	"jeton/model/keyfile"
	"jeton/node/nodetest"
)

// size is what a cluster has besides the namespace shop.
type size struct{ tokens, accounts int }

func (s size) tenfold() size { return size{10 * s.tokens, 10 * s.accounts} }

const (
	accountsPerTeam = 10
	writers         = 16
	passwordHash    = "$2a$04$abcdefghijklmnopqrstuuAbCdEfGhIjKlMnOpQrStUvWxYz01234"
)

// change is a request that stores a record.
type change struct{ path, body string }

// fill creates the records. A fifth of the tokens belong to devices/sensor. Tokens are imported, because one request
// can import hundreds.
func (w *world) fill(t testing.TB, s size) {
	issuer := testissuer.Offline("https://token.actions.githubusercontent.com", "ES256")
	records := []change{
		{"/_cluster/settings", fmt.Sprintf(`{"persistent":{"namespace.budget":"1gb","oauth.issuer":%q}}`, w.proxy)},
		{"/_jeton/issuer/github", fmt.Sprintf(`{"url":%q,"audience":"https://jeton.example","jwks":%s}`, issuer.URL, issuer.JWKS())},
		{"/_security/role/common", `{"cluster":["monitor"]}`},
		{"/_security/user/alice", fmt.Sprintf(`{"password":%q,"roles":["superuser"]}`, nodetest.Password)},
		{"/_security/service/shop/web", `{"roles":["shop"]}`},
		{"/_security/service/devices/sensor", `{"roles":[]}`},
		{"/_jeton/service/shop/repairs", `{"allow":{"incident":{"accounts":["shop/web"],"expires":"2100-01-01T00:00:00Z"}}}`},
	}
	teams := teamOf("shop/web")
	keys := slices.Concat(keysOf("shop/web", 20), keysOf("devices/sensor", s.tokens/5))
	for i := range s.accounts {
		account := fmt.Sprintf("team-%04d/app-%d", i/accountsPerTeam, i%accountsPerTeam)
		records = append(records, change{"/_security/service/" + account, `{"roles":["common"]}`})
		keys = append(keys, keysOf(account, s.tokens*4/5/s.accounts)...)
		if i%accountsPerTeam == 0 {
			teams = append(teams, teamOf(account)...)
		}
	}
	w.putAll(t, records)
	w.putAll(t, teams)
	for batch := range slices.Chunk(keys, keyfile.MaxBatch) {
		must(t, w.send("elastic", http.MethodPost, change{"/_security/service/_import", `{"keys":[` + strings.Join(batch, ",") + `]}`}))
	}
	must(t, w.send("alice", http.MethodPut, change{"/_security/service/shop/web/credential/token/host", `{"expiration":"20d"}`}))
}

// teamOf returns what the account's namespace has besides accounts and tokens.
func teamOf(account string) []change {
	namespace, _, _ := strings.Cut(account, "/")
	rules := fmt.Sprintf(`{"allow":{"web":{"accounts":[%q]}}}`, account)
	return []change{
		{"/_jeton/service/" + namespace + "/orders", rules},
		{"/_jeton/service/" + namespace + "/stock", rules},
		{"/_security/service/" + account + "/credential/trust/main", fmt.Sprintf(`{"issuer":"github","claims":{"repository_id":"42","event_name":"push","environment":%q}}`, namespace)},
		{"/_security/role/" + namespace, `{"cluster":["monitor"]}`},
		{"/_security/user/" + namespace, fmt.Sprintf(`{"password_hash":%q,"roles":[%q]}`, passwordHash, namespace)},
		{"/_security/role_mapping/" + namespace, fmt.Sprintf(`{"enabled":true,"roles":[%q],"rules":{"field":{"groups":%[1]q}}}`, namespace)},
	}
}

func keysOf(account string, count int) (keys []string) {
	for i := range count {
		keys = append(keys, fmt.Sprintf(`{"account":%q,"name":"key-%06d","sha256":"%x"}`, account, i, sha256.Sum256(fmt.Appendln(nil, account, i))))
	}
	return keys
}

// putAll sends the changes concurrently, so that they share commits.
func (w *world) putAll(t testing.TB, changes []change) {
	var sending sync.WaitGroup
	errs := make([]error, writers)
	for writer := range writers {
		sending.Go(func() {
			for i := writer; i < len(changes) && errs[writer] == nil; i += writers {
				errs[writer] = w.send("elastic", http.MethodPut, changes[i])
			}
		})
	}
	sending.Wait()
	must(t, errors.Join(errs...))
}

func (w *world) send(user, method string, c change) error {
	r, err := http.NewRequest(method, w.node+c.path, strings.NewReader(c.body))
	if err != nil {
		return err
	}
	r.SetBasicAuth(user, nodetest.Password)
	r.Header.Set("Content-Type", "application/json")
	_, err = bodyOf(w.browser.Do(r))
	return err
}
