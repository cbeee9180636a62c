package cli_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/tokens"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

// greenFacts has no count of expiring tokens, so jeton status lists them.
const greenFacts = `{"facts":{"status":"green"}}`

// repeated joins n members or elements.
func repeated(n int, format string) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(parts, ",")
}

func TestAListMayBeLongerThanAnyOtherResponse(t *testing.T) {
	t.Parallel()
	const n = tableBlock + 1
	soon := fmt.Sprint(time.Now().Add(time.Hour).UnixMilli())
	a := commandtest.NewStub(t, map[string]string{
		"GET /_security/service/_credentials": `{"credentials":[` + repeated(n, `{"service_account":"a/b","name":"n%05d","creation":1,"expiration":`+soon+`}`) + `]}`,
		"GET " + story.Credentials:            `{"tokens":{` + repeated(n, `"n%05d":{}`) + `}}`,
		"GET /_security/user":                 `{` + repeated(n, `"n%05d":{"username":"n%05[1]d","full_name":"`+strings.Repeat("x", maxAnswer/n)+`"}`) + `}`,
		"GET /_jeton/facts":                   greenFacts,
		"GET /_security/service":              `{}`,
	})
	for _, line := range []string{"token list", "token list elastic/fleet-server", "token inspect elastic/fleet-server", "user list"} {
		if o := a.Run(t, strings.Fields(line)...); o.Code != exit.OK || strings.Count(o.Stdout, "\n") != 1+n || !strings.Contains(o.Stdout, "n10000") {
			t.Errorf("%s: exit code %d, %d lines: %s", line, o.Code, strings.Count(o.Stdout, "\n"), o.Stderr)
		}
	}
	o := a.Run(t, "status")
	for _, want := range []string{"expire within 30 days: 10001, of which the next ", "\na/b/n00030 "} {
		if !strings.Contains(o.Stdout, want) {
			t.Errorf("status lacks %q: %.500s", want, o.Stdout)
		}
	}
}

func TestAListThatIsCutOffIsNoSuccess(t *testing.T) {
	soon := time.Now().Add(time.Hour).UnixMilli()
	a := commandtest.NewStub(t, map[string]string{
		"GET /_security/service/_credentials": fmt.Sprintf(`{"credentials":[{"service_account":"a/b","name":"first","expiration":%d},`, soon),
		"GET " + story.Credentials:            `{"tokens":{` + repeated(tableBlock, `"n%05d":{}`),
		"GET /_jeton/facts":                   greenFacts,
	})
	a.Run(t, "token", "list", "-o", "json").Expect(t, exit.Failed, "", "is not the expected JSON")
	a.Run(t, "token", "inspect", "elastic/fleet-server").Expect(t, exit.Failed, "", "are incomplete")
	if o := a.Run(t, "status"); !strings.Contains(o.Stdout, "the tokens were not checked") || !strings.Contains(o.Stdout, "a/b/first") {
		t.Errorf("status: %+v", o)
	}
}

func TestServicesAreListedAlthoughTheirActivityDoesNotArrive(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		a := &commandtest.Stub{Server: testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/_jeton/service" {
				<-r.Context().Done()
			}
			fmt.Fprint(w, `{"count":1,"services":[{"name":"shop/orders","mode":"enforce"}]}`)
		}))}
		for _, format := range []string{"text", "json"} {
			began := time.Now()
			o := a.Run(t, "service", "list", "-o", format)
			if o.Code != exit.Failed || !strings.Contains(o.Stdout, "unknown") || !strings.Contains(o.Stderr, "no response arrived") || time.Since(began) > 20*time.Second {
				t.Errorf("after %s: %+v", time.Since(began), o)
			}
		}
	})
}

func TestAllTokensAreListedByAccountThenByName(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		want := []string{"apps/ci/a", "apps/ci/z", "apps/ci-2/a"}
		o.Must("account", "create", "apps/ci")
		o.Must("account", "create", "apps/ci-2")
		for _, name := range want {
			o.Must("token", "create", name)
		}
		printed := o.Must("token", "list", "-o", "json")
		var list struct {
			Tokens []tokens.TokenInfo `json:"tokens"`
		}
		var again bytes.Buffer
		if err := json.Unmarshal([]byte(printed), &list); err != nil || cli.WriteJSON(&again, list) != nil || again.String() != printed {
			t.Fatalf("%v: the layout differs from that of other JSON:\n%s", err, printed)
		}
		if !slices.EqualFunc(list.Tokens, want, func(t tokens.TokenInfo, name string) bool { return t.ServiceAccount+"/"+t.Name == name }) {
			t.Error(printed)
		}
		if count := o.Node.Do(http.MethodGet, "/_security/service/_credentials", "").JSON(t)["count"]; count != 3.0 {
			t.Errorf("count is %v", count)
		}
	})
}
