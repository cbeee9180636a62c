package people_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const (
	kimPath     = "/_security/user/kim"
	kimPassword = "a-long-password"
	newKim      = `{"password":"` + kimPassword + `","roles":["viewer"]}`
)

// beforePut calls meanwhile after a command has read all that it wants to, and before its first PUT arrives.
type beforePut struct {
	http.RoundTripper
	meanwhile func()
}

func (b beforePut) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodPut {
		b.meanwhile()
	}
	return b.RoundTripper.RoundTrip(r)
}

// overtaken returns a terminal whose next change arrives after this request of somebody else.
func overtaken(admin commandtest.Operator, method, path, body string) commandtest.Terminal {
	meanwhile := sync.OnceFunc(func() {
		if a, err := admin.Node.Try(method, path, body); err != nil || a.Status != http.StatusOK {
			admin.Errorf("%s %s: %v, %v", method, path, a, err)
		}
	})
	return admin.Through(admin.Node.URL(), beforePut{testkit.Transport(admin.T), meanwhile}, func(_ *http.Response, body string) string { return body })
}

func TestAUserCommandUndoesNoConcurrentChange(t *testing.T) {
	t.Parallel()
	for name, settings := range map[string][]string{"the newest level": nil, "the level of 0.9.0": {"node.max_feature_level=17"}} {
		t.Run(name, func(t *testing.T) {
			testkit.Virtual(t, func(t *testing.T) {
				n := nodetest.StartWith(t, 1, nodetest.Options{Settings: settings}).Nodes[0]
				admin := commandtest.OperatorAt(t, n)
				kim := func() string { return story.Must(t, n, http.MethodGet, kimPath, "").Body }

				overtaken(admin, http.MethodPut, kimPath, newKim).Input("another-password").
					Exits(exit.Conflict, "user create kim --role superuser --detailed-exit-codes", "already exists")
				testkit.WantIn(t, story.Must(t, n, http.MethodGet, story.WhoAmI, "", story.As("kim", kimPassword)).Body, `["viewer"]`)

				overtaken(admin, http.MethodPut, kimPath, `{"roles":["viewer"],"email":"kim@example.com"}`).Succeeds("user update kim --role viewer,editor")
				testkit.WantIn(t, kim(), `["viewer","editor"]`, "kim@example.com")

				overtaken(admin, http.MethodPut, kimPath+"/_disable", "").Succeeds("user update kim --role editor")
				testkit.WantIn(t, kim(), `["editor"]`, `"enabled":false`)
				story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", story.As("kim", kimPassword)), "kim")

				overtaken(admin, http.MethodDelete, kimPath, "").Exits(exit.NotFound, "user update kim --role viewer --detailed-exit-codes")
			})
		})
	}
}

func TestAnOmittedEnabledKeepsItsValue(t *testing.T) {
	t.Parallel()
	const rules = `"rules":{"field":{"groups":"staff"}},`
	for _, record := range []struct{ path, more string }{
		{kimPath, `"password":"` + kimPassword + `",`},
		{"/_security/service/shop/web", ""},
		{"/_security/role_mapping/staff", rules},
	} {
		t.Run(record.path, func(t *testing.T) {
			testkit.Virtual(t, func(t *testing.T) {
				n := nodetest.Start(t, 1).Nodes[0]
				put := func(fields string, options ...nodetest.Option) string {
					story.Must(t, n, http.MethodPut, record.path, "{"+record.more+fields+"}", options...)
					query := map[bool]string{true: "?type=user_managed"}[strings.Contains(record.path, "/service/")]
					return story.Must(t, n, http.MethodGet, record.path+query, "").Body
				}
				testkit.WantIn(t, put(`"roles":["viewer"]`), `"enabled":true`)
				testkit.WantIn(t, put(`"roles":["editor"]`), `"enabled":true`)
				put(`"roles":["editor"],"enabled":false`)
				testkit.WantIn(t, put(`"roles":["viewer"]`), `"enabled":false`, "viewer")
				testkit.WantIn(t, put(`"roles":["viewer"],"enabled":true`), `"enabled":true`)

				// The command account enable of 0.9.0 omits the field, and sends a condition.
				put(`"roles":["viewer"],"enabled":false`)
				testkit.WantIn(t, put(`"roles":["viewer"]`, nodetest.Header("If-Match", "*")), `"enabled":true`)
			})
		})
	}
}
