package processes_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// scriptSite is a cluster of three processes, and one script of the guide.
type scriptSite struct {
	commandtest.Terminal // an administrator's
	nodes                []*programtest.Process
	urls                 []string
	path, script         string
}

func newScriptSite(t *testing.T, heading string) *scriptSite {
	t.Helper()
	s := &scriptSite{nodes: programtest.StartThree(t), path: installed(t), script: testkit.ReadCodeBlock(t, "../../../docs/operate/scripts.md", heading, "bash")}
	for _, n := range s.nodes {
		s.urls = append(s.urls, n.Ready())
	}
	s.Terminal = commandtest.Admin(t, strings.Join(s.urls, ","))
	s.Input("a-jobs-password").Succeeds("user create job --role job --new-password-file -")
	return s
}

// run runs the script as the user job. The variables replace the usual ones.
func (s *scriptSite) run(variables ...string) programtest.Outcome {
	s.Helper()
	cmd := exec.Command("bash", "-c", s.script)
	cmd.Env = programtest.Environ(slices.Concat(s.As("job", "a-jobs-password").Env, []string{"PATH=" + s.path}, variables)...)
	return programtest.Finish(s.T, cmd)
}

// runAndKillLeader runs the script, and kills the leader after it has served a request, whose response is then lost.
// That request is the first whose path and body match.
func (s *scriptSite) runAndKillLeader(request string) programtest.Outcome {
	s.Helper()
	leader := programtest.LeaderOf(s.T, s.nodes, s.urls[0])
	at := slices.Index(s.nodes, leader)
	toLeader, matches := testkit.ReverseProxy(s.T, s.urls[at]), regexp.MustCompile(request).MatchString
	var killed atomic.Bool
	var front *httptest.Server
	front = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // the leader refuses a part of it
		r.Body = io.NopCloser(bytes.NewReader(body))
		if !matches(r.URL.Path + " " + string(body)) {
			toLeader.ServeHTTP(w, r)
			return
		}
		toLeader.ServeHTTP(httptest.NewRecorder(), r)
		leader.Kill()
		killed.Store(true)
		_ = front.Listener.Close()
		panic(http.ErrAbortHandler)
	}))
	front.Start()
	defer front.Close()
	// The script must not reach a follower before the leader is dead, or a slow read could lead it past the front.
	followers := slices.Delete(slices.Clone(s.urls), at, at+1)
	toFollower := testkit.ReverseProxy(s.T, followers[0])
	behind := testkit.Serve(s.T, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !killed.Load() {
			<-r.Context().Done()
			return
		}
		toFollower.ServeHTTP(w, r)
	}))
	o := s.run("JETON_URL=" + front.URL + "," + behind.URL)
	if !killed.Load() {
		s.Fatalf("the script has not sent the request:\n%s", o.Text())
	}
	return o
}

// restartLeader starts the node that runAndKillLeader has killed.
func (s *scriptSite) restartLeader() {
	s.Helper()
	killed := s.nodes[slices.IndexFunc(s.nodes, (*programtest.Process).HasEnded)]
	killed.Start()
	programtest.WaitGreen(s.T, killed.Ready(), len(s.nodes))
}

// failsWithoutCredentialOrCluster ends with a dead cluster.
func (s *scriptSite) failsWithoutCredentialOrCluster() {
	s.Helper()
	s.Has(s.run("JETON_PASSWORD=a-wrong-password"), exit.Denied)
	for _, n := range s.nodes {
		if !n.HasEnded() {
			n.Kill()
		}
	}
	s.Has(s.run(), exit.Unavailable)
}

// ageTokens makes an account's tokens years old, by replacing them with those of a backup with earlier times.
func (s *scriptSite) ageTokens(account string) {
	s.Helper()
	saved := s.Must("backup", "save", "-")
	s.Succeeds("account delete --force " + account)
	records := saved[:strings.LastIndex(saved, `{"sha256"`)]
	records = regexp.MustCompile(`"created":\d{13}`).ReplaceAllString(records, `"created":1600000000000`)
	s.Input(fmt.Sprintf("%s{\"sha256\":\"%x\"}\n", records, sha256.Sum256([]byte(records)))).Succeeds("backup restore - --yes --bring-back")
}

func TestTheNightlyCleanupPassesOnlyWhenItsTokensAreRevoked(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	s := newScriptSite(t, "A nightly cleanup")
	s.Succeeds("account create shop/web")
	s.Succeeds("role create job --manage billing/*")
	s.Has(s.run(), exit.Failed, "nothing that you may see matches")
	s.Succeeds("role create job --manage shop/* --replace")
	keys := "account,name,value\n"
	for i := range 2500 { // three batches
		keys += fmt.Sprintf("shop/web,t%04d,%x\n", i, sha256.Sum256([]byte{byte(i), byte(i >> 8)}))
	}
	s.Input(keys).Succeeds("token import -")
	s.ageTokens("shop/web")
	s.Succeeds("token create shop/web/new")

	s.Has(s.runAndKillLeader(`_bulk_revoke .*t1000`), exit.OK, "the revocation is not confirmed (exit code 7)", "500 revoked, 2000 not found")
	s.Has(s.run(), exit.Uncertain, "uses there in the last minute are missing")
	s.restartLeader()
	s.Has(s.run(), exit.OK, "0 revoked, 0 not found")
	if left := strings.Split(s.Value("token", "list"), "\n"); len(left) != 2 || !strings.HasPrefix(left[1], "shop/web/new ") {
		t.Errorf("%d tokens are left, want only the new token", len(left)-1)
	}
	s.failsWithoutCredentialOrCluster()
}

func TestTheCheckOfRulesPassesOnlyForTheExpectedAnswers(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	s := newScriptSite(t, "A check of rules in CI")
	s.Input(`{"cluster":["read_security"]}`).Succeeds("role create job --file -")
	s.Has(s.run(), exit.NotFound, "shop/orders does not exist")
	s.Succeeds("account create shop/web")
	s.Must("service", "create", "shop/orders", "--rule", "web: accounts=shop/web")
	s.Has(s.run(), exit.Failed, "expected refused, but got allowed")
	s.Must("service", "update", "shop/orders", "--rule", "web: accounts=shop/web methods=GET")
	s.Has(s.run(), exit.NotFound, "billing/report does not exist")
	s.Succeeds("account create billing/report")
	s.Has(s.run(), exit.OK)
	s.Has(s.run(), exit.OK)

	// The command repeats its question at a follower, which may give up before the election has ended.
	if o := s.runAndKillLeader(`_explain .*DELETE`); o.Code != exit.Unavailable {
		s.Has(o, exit.OK, "refused")
	}
	testkit.Eventually(t, "the check to pass under the new leader", func() bool { return s.run().Code == exit.OK })
	s.failsWithoutCredentialOrCluster()
}
