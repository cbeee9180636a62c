package gateways

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"jeton/client"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// explanation has the fields that the audit log, a service's callers and an access log share.
type explanation struct{ reason, account, token, fingerprint string }

type incident struct {
	name    string
	headers []string // of a request to DELETE /orders
	status  int
	explanation
	claimed string
}

const onCallPassword = "only-reads-things"

// command runs jeton as a user, and returns all that it prints.
func (s *site) command(t *testing.T, user, stdin string, args ...string) (stdout, stderr string) {
	t.Helper()
	cmd, out, errs := exec.Command(jetonBinary(t), args...), new(strings.Builder), new(strings.Builder)
	cmd.Env = []string{"JETON_URL=" + s.Nodes[0].URL(), "JETON_USER=" + user, "JETON_PASSWORD=" + onCallPassword}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), out, errs
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return out.String(), errs.String()
}

// onCall runs jeton as a user who can change nothing, and decodes its output.
func onCall[T any](t *testing.T, s *site, stdin string, args ...string) (result T) {
	t.Helper()
	stdout, stderr := s.command(t, "oncall", stdin, append(args, "-o", "json")...)
	if err := json.Unmarshal([]byte(stdout), &result); err != nil {
		t.Fatalf("jeton %s: %v\n%s%s", args, err, stdout, stderr)
	}
	return result
}

func (s *site) accessToken(t *testing.T, account, token, resource string) string {
	t.Helper()
	form := url.Values{"grant_type": {"client_credentials"}, "client_id": {account}, "client_secret": {token}, "resource": {resource}}
	r := read(http.PostForm(s.Nodes[0].URL()+"/oauth2/token", form))
	var issued struct {
		Token string `json:"access_token"`
	}
	if err := json.Unmarshal([]byte(r.body), &issued); err != nil || issued.Token == "" {
		t.Fatalf("%+v", r)
	}
	return issued.Token
}

func (s *site) causeIncidents(t *testing.T) []incident {
	const tokensOfCI, oldKey, typo = accounts + "apps/ci/credential/token/", "legacy-4f9a1c7e2b8d6035a1f4c9e7", "a-key-with-a-typo-7c1e94b2d0"
	expired := s.must(t, "POST", accounts+"apps/nightly/credential/token/job", `{"expiration":"1ms"}`).JSON(t)["token"].(map[string]any)["value"].(string)

	rotated := s.namedToken(t, "apps/ci", "rotated")
	s.must(t, "POST", tokensOfCI+"rotated/_rotate", `{"grace_period":"1ms"}`)
	deleted := s.namedToken(t, "apps/ci", "deleted")
	s.must(t, "DELETE", tokensOfCI+"deleted", "")

	disabled := s.create(t, "apps/left")
	file := fmt.Sprintf("account,name,sha256\napps/left,legacy,%x\n", sha256.Sum256([]byte(oldKey)))
	s.command(t, "admin", "", "token", "import", write(t, t.TempDir(), "keys.csv", file))
	s.must(t, "PUT", accounts+"apps/left", `{"roles":[],"enabled":false}`)

	revoked := s.accessToken(t, "apps/ci", s.ci, "")
	s.must(t, "POST", "/_jeton/token/_revoke", fmt.Sprintf(`{"value":%q}`, revoked))
	s.putService(t, "shop/stock", "https://stock.example", s.service, `"allow":{"ci":{"accounts":["apps/ci"]}}`)
	bound := s.accessToken(t, "apps/ci", s.ci, "https://stock.example")

	fingerprint := func(value string) string {
		found := onCall[client.Finding](t, s, value+"\r\n", "token", "inspect", "--value-file", "-")
		if found.Fingerprint == "" {
			t.Fatalf("no fingerprint: %+v", found)
		}
		return found.Fingerprint
	}
	return []incident{
		{"no credential", nil, 401, explanation{reason: "no_credential"}, ""},
		{"a whole file as the token", []string{"Authorization", "Bearer " + strings.Repeat("x", 9000)}, 401, explanation{reason: "malformed_credential"}, ""},
		{"a mistyped key", bearer(typo), 401, explanation{reason: "unknown_credential", fingerprint: fingerprint(typo)}, ""},
		{"a deleted token", bearer(deleted), 401, explanation{reason: "unknown_credential", fingerprint: fingerprint(deleted)}, "apps/ci/deleted"},
		{"an expired token", bearer(expired), 401, explanation{"expired", "apps/nightly", "job", ""}, ""},
		{"the value before a rotation", bearer(rotated), 401, explanation{"rotated", "apps/ci", "rotated", ""}, ""},
		{"a disabled account", bearer(disabled), 401, explanation{"account_disabled", "apps/left", "build", ""}, ""},
		{"its imported key", []string{"X-API-Key", oldKey}, 401, explanation{"account_disabled", "apps/left", "legacy", ""}, ""},
		{"a revoked access token", bearer(revoked), 401, explanation{"revoked", "apps/ci", "build", ""}, ""},
		{"a token for another service", bearer(bound), 403, explanation{"wrong_audience", "apps/ci", "build", ""}, ""},
		{"a method that no rule admits", bearer(s.cron), 403, explanation{"no_rule", "apps/cron", "build", ""}, ""},
		{"a user's password", basic("oncall", onCallPassword), 403, explanation{reason: "not_an_account"}, ""},
	}
}

func TestSomebodyWhoMayOnlyReadFindsTheCauseOfTwelveIncidents(t *testing.T) {
	s := newSite(t, 1, nodetest.Options{Settings: []string{story.AuditOn, "xpack.security.authc.token.enabled=true"}})
	s.must(t, "PUT", "/_security/role/oncall", `{"cluster":["monitor","read_security","read_audit"]}`)
	s.must(t, "PUT", "/_security/user/oncall", fmt.Sprintf(`{"password":%q,"roles":["oncall"]}`, onCallPassword))
	s.must(t, "PUT", "/_security/user/admin", fmt.Sprintf(`{"password":%q,"roles":["superuser"]}`, onCallPassword))
	s.must(t, "PUT", accounts+"apps/nightly", `{"roles":[]}`)
	s.create(t, orders)
	incidents := s.causeIncidents(t)

	t.Run("behind nginx", func(t *testing.T) {
		d := s.deploy(t, gatewayEntrance(atNginx), setup{})
		for _, i := range incidents {
			d.diagnose(t, i)
		}
	})
	t.Run("at a guard", func(t *testing.T) {
		log := accessLog(filepath.Join(t.TempDir(), "access.log"))
		d := s.deploy(t, entrance{atGuard, true, func(t *testing.T, d *deployment) {
			cmd := exec.Command(jetonBinary(t), "guard", orders, "--listen", d.address, "--access-log", string(log))
			cmd.Env = []string{"JETON_URL=" + d.Nodes[0].URL(), "JETON_TOKEN=" + d.newToken(t, orders)}
			serve(t, cmd, d.address)
		}}, setup{})
		testkit.Eventually(t, "the guard to cache a caller", func() bool {
			d.ask("GET", "/orders", "", bearer(s.ci)...)
			return strings.Contains(s.must(t, "GET", "/_jeton/guards", "").Body, `"cached_credentials":1`)
		})
		for _, i := range incidents {
			id := d.diagnose(t, i)
			line := log.await(t, 1, func(l logLine) bool { return l.RequestID == id })[0]
			if got := (explanation{line.Reason, line.Caller, line.TokenName, line.Fingerprint}); got != i.explanation || line.Claimed != i.claimed {
				t.Errorf("%s: the access log has %+v", i.name, line)
			}
		}
		d.traceLeak(t, log)
	})
	t.Run("one command repairs an expired token", s.repairExpired)
}

// diagnose finds an incident by the id of its refusal, which it returns, and among the service's callers.
func (d *deployment) diagnose(t *testing.T, i incident) (id string) {
	t.Helper()
	r := d.ask("DELETE", "/orders", "", i.headers...)
	r.has(t, i.name, i.status)
	if told := fmt.Sprint(r.header, r.body); strings.Contains(told, i.reason) || strings.Contains(told, "apps/") {
		t.Errorf("%s: the caller learns %s", i.name, told)
	}
	id = r.header.Get("X-Request-Id")
	events := onCall[client.AuditResult](t, d.site, "", "audit", "--request", id).Events
	if id == "" || len(events) != 1 {
		t.Errorf("%s: the request %q has %d events", i.name, id, len(events))
		return id
	}
	e := events[0]
	got, claimed := explanation{e.Reason, e.User, e.TokenName, e.Fingerprint}, ""
	if e.NameClaimed && strings.Contains(e.Sentence, "claims to be") {
		claimed, got.account, got.token = e.User+"/"+e.TokenName, "", ""
	}
	if got != i.explanation || claimed != i.claimed || e.Service != orders {
		t.Errorf("%s: the audit log has %s", i.name, e.Event)
	}
	callers := onCall[client.Callers](t, d.site, "", "service", "callers", orders).Callers
	if !slices.ContainsFunc(callers, func(c client.Calls) bool {
		return explanation{c.Reason, c.Account, c.TokenName, c.Fingerprint} == i.explanation && c.Claimed == i.claimed
	}) {
		t.Errorf("%s is not among the callers %+v", i.name, callers)
	}
	return id
}

// traceLeak makes five requests, of which a node sees only the first, and searches for them at once.
func (d *deployment) traceLeak(t *testing.T, log accessLog) {
	leaked := d.namedToken(t, "apps/ci", "leaked")
	for range 5 {
		d.ask("GET", "/orders", "", bearer(leaked)...).has(t, "the leaked token", http.StatusOK)
	}
	found := onCall[client.AuditResult](t, d.site, "", "audit", "--service", orders, "--account", "apps/ci", "--token-name", "leaked")
	var requests int64
	for _, e := range found.Events {
		if requests += max(e.Count, 1); e.Rule != "ci" {
			t.Errorf("the event lacks the rule: %s", e.Event)
		}
	}
	if requests != 5 || !*found.Complete || !strings.Contains(fmt.Sprint(found.Notes), "access log") {
		t.Errorf("the search finds %d requests, with the notes %q and the nodes %+v", requests, found.Notes, found.Nodes)
	}
	log.await(t, 5, func(l logLine) bool { return l.TokenName == "leaked" && l.Rule == "ci" && l.RequestID != "" })
}

func (s *site) repairExpired(t *testing.T) {
	const repair = "jeton token rotate apps/nightly/job --expires 90d"
	s.must(t, "PUT", "/_jeton/service/shop/reports", `{"allow":{"nightly":{"accounts":["apps/nightly"]}}}`)
	explain := []string{"service", "explain", "shop/reports", "--account", "apps/nightly"}
	for _, c := range []struct {
		user string
		args []string
	}{
		{"oncall", []string{"status"}}, {"oncall", explain},
		{"admin", []string{"token", "create", "apps/nightly/job"}}, {"admin", []string{"token", "rotate", "apps/nightly/job"}},
	} {
		stdout, stderr := s.command(t, c.user, "", c.args...)
		if !strings.Contains(stdout+stderr, repair) || strings.HasPrefix(stdout, "allowed") {
			t.Errorf("jeton %s does not name the repair:\n%s%s", c.args, stdout, stderr)
		}
	}
	const series = `jeton_service_token_expired_in_use{account="apps/nightly",token="job"} 1`
	if !strings.Contains(s.must(t, "GET", "/metrics", "").Body, series) {
		t.Errorf("the metrics lack %s", series)
	}

	s.must(t, "PUT", "/_cluster/settings", `{"persistent":{"service_token.max_lifetime":"30d"}}`)
	value, stderr := s.command(t, "admin", "", strings.Fields(repair)[1:]...)
	node := &gateway{url: s.Nodes[0].URL(), client: newClient(t)}
	node.ask("GET", "/_jeton/check/shop/reports/", "", bearer(strings.TrimSpace(value))...).has(t, "the new value, after "+stderr, http.StatusOK)
	status, _ := s.command(t, "oncall", "", "status")
	explained, _ := s.command(t, "oncall", "", explain...)
	if strings.Contains(status, repair) || !strings.HasPrefix(explained, "allowed") || strings.Contains(s.must(t, "GET", "/metrics", "").Body, series) {
		t.Errorf("after the repair:\n%s%s", status, explained)
	}
}

// accessLog is the path of a guard's access log.
type accessLog string

type logLine struct {
	Caller, Rule, Reason, Fingerprint, Claimed string

	RequestID string `json:"request_id"`
	TokenName string `json:"token_name"`
}

// await waits until the log has that many matching lines.
func (log accessLog) await(t *testing.T, count int, matches func(logLine) bool) (found []logLine) {
	t.Helper()
	testkit.Eventually(t, "lines in the access log", func() bool {
		text, _ := os.ReadFile(string(log))
		found = nil
		for line := range strings.Lines(string(text)) {
			if l := (logLine{}); json.Unmarshal([]byte(line), &l) == nil && matches(l) {
				found = append(found, l)
			}
		}
		return len(found) == count
	})
	return found
}

// requestIDs says whether the audit log has the X-Request-Id of a 401 and of a 403.
func requestIDs(t *testing.T, d *deployment) string {
	return each([]string{"wrong", d.cron}, func(token string) string {
		ids := d.ask("DELETE", "/orders", "", bearer(token)...).header.Values("X-Request-Id")
		if len(ids) != 1 || ids[0] == "" {
			return fmt.Sprintf("it has the ids %q", ids)
		}
		if !strings.Contains(d.must(t, "GET", "/_jeton/audit?only=refusals&request_id="+ids[0], "").Body, ids[0]) {
			return "the audit log lacks it"
		}
		return "the audit log has it"
	})
}
