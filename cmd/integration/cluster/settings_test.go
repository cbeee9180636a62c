package cluster_test

import (
	"net/http"
	"slices"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestSettingsAreChangedInOneRequest(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"PUT /_cluster/settings": `{"acknowledged":true,"persistent":{}}`})
	env := []string{"JETON_URL=" + a.URL}
	for _, wrong := range [][]string{{"auth.lease"}, {"=2s"}, {"auth.lease=2s", "auth.lease=3s"}} {
		commandtest.Jeton(t, env, "", append([]string{"settings", "set"}, wrong...)...).Expect(t, exit.Usage, "", "NAME=VALUE")
	}
	commandtest.Jeton(t, env, "", "settings", "set", "oauth.issuer=https://a.example/x=y", "auth.lease=").Expect(t, exit.OK, "set auth.lease, oauth.issuer\n", "")
	want := `PUT /_cluster/settings?flat_settings=true {"persistent":{"auth.lease":null,"oauth.issuer":"https://a.example/x=y"}}`
	if !slices.Equal(a.Requests, []string{want}) {
		t.Errorf("sent %q", a.Requests)
	}
}

func TestSettingsAreListedAsTheyAreSet(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"GET /_cluster/settings": `{"persistent":{"oauth.audiences":["a","b"]},"defaults":{"auth.lease":"5s"}}`})
	commandtest.Jeton(t, nil, "", "settings", "list", "--url", a.URL).Expect(t, exit.OK,
		"NAME             VALUE  SOURCE\noauth.audiences  a,b    set\nauth.lease       5s     default\n", "")
}

func TestALeaseThatOutlastsARevocationIsRefused(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		for _, lease := range []string{"30s", "45s"} {
			o.Jeton("settings", "set", "auth.lease="+lease).Expect(t, exit.Failed, "", "auth.lease ("+lease+") is not below this node's request.timeout (30s)")
		}
		for _, harmless := range []string{"autopilot.min_quorum=3", "auth.lease=20s", "auth.lease="} {
			if got := o.Jeton("settings", "set", harmless); got.Code != exit.OK || got.Stderr != "" {
				t.Errorf("%s: %+v", harmless, got)
			}
		}
	})
}

func TestALeaseThatIsAlreadyTooLongCanBeKeptOrShortened(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"request.timeout=2s"}}).Nodes[0]
		for _, lease := range []string{"5s", "3s"} {
			story.Must(t, n, http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.lease":"`+lease+`"}}`)
		}
	})
}
