package cluster_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

// caStages is a cluster whose CA rotation advances by one stage with each GET, after the
// POST that starts it.
type caStages struct {
	mu     sync.Mutex
	stages []string
	asked  []string
}

func (s *caStages) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.Method == http.MethodPost {
		body := make([]byte, 100)
		n, _ := r.Body.Read(body)
		s.asked = append(s.asked, string(body[:n]))
		s.stages = s.stages[1:]
		fmt.Fprint(w, `{"acknowledged":true}`)
		return
	}
	fmt.Fprint(w, s.stages[0])
	if len(s.asked) > 0 && len(s.stages) > 1 {
		s.stages = s.stages[1:]
	}
}

func caAt(stage, current string, more ...string) string {
	nodes := ""
	for _, waits := range more {
		nodes = `{"id":"b","name":"node1","answers":false,"trusted":[],"issuer":"","expires":"","waits_for":"` + waits + `"}`
	}
	return `{"certificate":"","cas":[{"role":"current","fingerprint":"` + current + `","expires":"2046-01-02T03:04:05Z"}],"stage":"` + stage + `","nodes":[` + nodes + `]}`
}

func rotating(t *testing.T, stages []string, args ...string) (commandtest.Outcome, []string) {
	t.Helper()
	cluster := &caStages{stages: stages}
	server := testkit.Serve(t, cluster)
	o := commandtest.Jeton(t, []string{"JETON_URL=" + server.URL, "JETON_USER=u", "JETON_PASSWORD=p"}, "", append([]string{"ca", "rotate"}, args...)...)
	return o, cluster.asked
}

func TestCARotateWaitsAndPrintsItsProgress(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o, asked := rotating(t, []string{
			caAt("idle", "old"), caAt("idle", "old"), // from a node that does not know of the rotation yet
			caAt("trusting", "old", "does not answer: start it"), caAt("trusting", "old", "does not answer: start it"),
			caAt("renewing", "new"), caAt("idle", "new"),
		}, "--yes")
		o.Expect(t, exit.OK, "the cluster's CA is now new; give clients and gateways its certificate, from `jeton ca cert`, and reload the gateways\n", ""+
			"waiting until every node trusts the next CA\n  node1 does not answer: start it\nwaiting until every node has a certificate from the new CA\n")
		if len(asked) != 1 || asked[0] != "" {
			t.Errorf("asked %q", asked)
		}
	})
}

func TestCARotateCanOnlyPrepare(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o, asked := rotating(t, []string{caAt("idle", "old"), caAt("prepared", "old", "does not trust it yet"), caAt("prepared", "old")}, "--prepare")
		o.Expect(t, exit.OK, "every node trusts the next CA; give clients and gateways the certificates from `jeton ca cert`, reload the gateways, then continue with `jeton ca rotate`\n", "node1 does not trust it yet")
		if len(asked) != 1 || strings.TrimSpace(asked[0]) != `{"prepare":true}` {
			t.Errorf("asked %q", asked)
		}
		o, _ = rotating(t, []string{caAt("renewing", "new")}, "--prepare")
		o.Expect(t, exit.Failed, "", "another rotation is in progress")
	})
}

func TestCARotateStopsWaitingAfterItsTimeout(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o, _ := rotating(t, []string{caAt("trusting", "old"), caAt("trusting", "old")}, "--timeout", "5s")
		o.Expect(t, exit.Failed, "", "continues by itself: `jeton ca status` shows what it waits for")
	})
}

func TestTheStatusOfTheCAIsATableOrJSON(t *testing.T) {
	view := caAt("trusting", "0123456789abcdef0123", "does not answer")
	a := commandtest.NewStub(t, map[string]string{"GET /_jeton/ca": view})
	a.Run(t, "ca", "status").Expect(t, exit.OK, ""+
		"CA       FINGERPRINT           EXPIRES\n"+
		"current  0123456789abcdef0123  2046-01-02\n"+
		"\nstage: trusting\n\n"+
		"NODE   ISSUER  EXPIRES  WAITING FOR\n"+
		"node1  -       -        does not answer\n", "")
	o := a.Run(t, "ca", "status", "-o", "json")
	if !strings.Contains(o.Stdout, `"stage": "trusting"`) || !strings.Contains(o.Stdout, `"waits_for": "does not answer"`) {
		t.Error(o.Stdout)
	}
}

func TestTheCACertificateNeedsNoCredentials(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		certificate := o.Must("ca", "cert")
		anonymous := slices.DeleteFunc(slices.Clone(o.Env), func(variable string) bool { return strings.HasPrefix(variable, "JETON_PASSWORD=") })
		commandtest.Jeton(t, anonymous, "", "ca", "cert").Expect(t, exit.OK, certificate, "")
		commandtest.Jeton(t, anonymous, "", "ca", "cert", "--token", "expired").Expect(t, exit.OK, certificate, "")
		commandtest.Jeton(t, anonymous, "", "ca", "cert", "--token", "expired", "-o", "json").Expect(t, exit.Failed, "", "check the credentials")
		commandtest.Jeton(t, append(anonymous, "JETON_USER=elastic", "JETON_PASSWORD="), "", "ca", "cert").Expect(t, exit.OK, certificate, "")
		commandtest.Jeton(t, anonymous, "", "ca", "status").Expect(t, exit.Failed, "", "missing authentication credentials")
	})
}
