package operations_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
	"jeton/node/settings"
)

// unsettled are the values that differ in each run, by their placeholders in golden files.
var unsettled = []struct {
	form *regexp.Regexp
	name string
}{
	{regexp.MustCompile(`"timestamp":"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d,\d{3}\+0000"`), `"timestamp":"TIME"`},
	{regexp.MustCompile(`"node.id":"[^"]+"`), `"node.id":"ID"`},
	{regexp.MustCompile(`"origin.address":"127\.0\.0\.1:\d+"`), `"origin.address":"ADDRESS"`},
	{regexp.MustCompile(`"uuid":"[^"]+"`), `"uuid":"UUID"`},
}

// The test compares the audit log of a typical day with a golden file.
func TestAScriptedDayInTheAuditLog(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.AuditOn, "xpack.security.audit.logfile.events.include=_all"}})
		n := c.Nodes[0]
		day := []struct {
			id, method, path, body string
			status                 int
			options                []nodetest.Option
		}{
			{"login", http.MethodGet, story.WhoAmI, "", 200, nil},
			{"wrong-password", http.MethodGet, story.WhoAmI, "", 401, []nodetest.Option{story.As("elastic", "wrong-password-hush")}},
			{"stranger", http.MethodGet, story.WhoAmI, "", 401, []nodetest.Option{nodetest.Header("Authorization", "")}},
			{"put-role", http.MethodPut, "/_security/role/watch", `{"cluster":["monitor"],"run_as":["carol"]}`, 200, nil},
			{"put-user", http.MethodPut, "/_security/user/bob?refresh=true", `{"password":"bobs-password-hush","roles":["watch"]}`, 200, nil},
			{"denied", http.MethodPut, "/_security/user/eve", `{"password":"eves-password-hush","roles":["superuser"]}`, 403, []nodetest.Option{story.As("bob", "bobs-password-hush")}},
			{"create-token", http.MethodPost, story.Tokens + "/token1", "", 200, []nodetest.Option{nodetest.Header("X-Opaque-Id", "job 7")}},
			{"create-again", http.MethodPost, story.Tokens + "/token1", "", 409, nil},
			{"delete-token", http.MethodDelete, story.Tokens + "/token1", "", 200, nil},
			{"put-carol", http.MethodPut, "/_security/user/carol", `{"password":"carols-password-hush","roles":[]}`, 200, nil},
			{"run-as", http.MethodGet, story.WhoAmI, "", 200, []nodetest.Option{story.As("bob", "bobs-password-hush"), nodetest.Header("es-security-runas-user", "carol")}},
			{"run-as-denied", http.MethodGet, story.WhoAmI, "", 403, []nodetest.Option{story.As("bob", "bobs-password-hush"), nodetest.Header("es-security-runas-user", "elastic")}},
			{"disable", http.MethodPut, "/_security/user/bob/_disable", "", 200, nil},
			{"settings", http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.lease":"3s"}}`, 200, nil},
			{"join-token", http.MethodPost, "/_jeton/join_token", "", 200, nil},
			{"misused", http.MethodGet, story.WhoAmI + "?token=hush", "", 400, nil},
		}
		for _, s := range day {
			story.WantStatus(t, s.status, n.Do(s.method, s.path, s.body, append(s.options, story.Named(s.id))...), s.id)
		}
		n.Stop() // and the last line is there
		text := story.ReadAudit(t, n)
		if strings.Contains(text, "hush") || strings.Contains(text, nodetest.Password) {
			t.Errorf("a secret stands in the audit log:\n%s", text)
		}
		for _, u := range unsettled {
			text = u.form.ReplaceAllString(text, u.name)
		}
		// The moment at which a new cluster raises its feature level varies.
		text = regexp.MustCompile(`(?m)^.*"raise_level".*\n`).ReplaceAllString(text, "")
		text = regexp.MustCompile(`("create":\{"join_token":\{"id":)"[^"]+"`).ReplaceAllString(text, `$1"ID"`)
		// Programs read the events of earlier releases, so fields may only be added.
		for _, added := range []string{
			`"reason":"no_privilege",`, `"authentication.claimed":true,"reason":"unknown_credential",`, `"reason":"no_credential",`,
			`,"differences":["added monitor to cluster","added carol to run_as"]`, `,"differences":["changed auth.lease from 5s to 3s"]`,
		} {
			if !strings.Contains(text, added) {
				t.Errorf("no event has %s", added)
			}
			text = strings.ReplaceAll(text, added, "")
		}
		wantGolden(t, "../../../node/testdata/audit.golden", text)
	})
}

func wantGolden(t *testing.T, path, got string) {
	t.Helper()
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestARequestIsFoundByTheIDOfItsAnswer(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var log testkit.Log
		c := nodetest.StartWith(t, 1, nodetest.Options{
			Settings: []string{story.AuditOn},
			Tune: func(_ string, o *node.Options) {
				o.Logger = slog.New(slog.NewJSONHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
			},
		})
		n := c.Nodes[0]
		id := n.Do(http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.lease":"3s"}}`).Header.Get("X-Request-Id")
		if id == "" {
			t.Fatal("the answer has no id")
		}
		c.Eventually("the id to be in log and audit log", func() error {
			for what, want := range map[string][]string{
				"the log":       {`"msg":"request"`, `"msg":"the cluster's settings were changed"`},
				"the audit log": {`"event.action":"access_granted"`, `"event.action":"put_cluster_settings"`},
			} {
				text := log.String()
				if what == "the audit log" {
					text = story.ReadAudit(t, n)
				}
				for _, w := range want {
					if !story.LineWith(text, w, id) {
						return fmt.Errorf("%s has no %s with %s", what, w, id)
					}
				}
			}
			return nil
		})
	})
}

func TestAnUnwritableAuditLogIsReportedAtStartup(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		c := nodetest.Start(t, 1)
		n := c.Nodes[0]
		n.Stop()
		s, _, err := settings.Load(t.TempDir(), []string{story.AuditOn, "path.logs=" + file, "path.data=" + filepath.Join(n.Dir, "data"), "http.port=0", "transport.port=0"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		_, err = node.Start(t.Context(), node.Options{Settings: s, ConfigDir: t.TempDir(), Logger: slog.New(slog.DiscardHandler)})
		if err == nil || !strings.Contains(err.Error(), "[path.logs]") {
			t.Errorf("%v", errors.Join(err, errors.New("the start should have named the setting")))
		}
	})
}

// The test runs every use case with a secret in its request or answer, and searches the
// audit log and the debug log for the secrets.
func TestNoSecretIsInTheAuditLogOrTheLog(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var log testkit.Log
		c := nodetest.StartWith(t, 1, nodetest.Options{
			Settings: []string{story.AuditOn, "xpack.security.audit.logfile.events.include=_all", "xpack.security.authc.token.enabled=true"},
			Tune: func(_ string, o *node.Options) {
				o.Logger = slog.New(slog.NewJSONHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
			},
		})
		n := c.Nodes[0]
		secrets := []string{nodetest.Password, "marked-1", "marked-2", "marked-3", "marked-4", "marked-5", "$2a$", "PBKDF2", "SSHA256", "PRIVATE KEY"}
		ask := func(want int, method, path, body string, o ...nodetest.Option) map[string]any {
			t.Helper()
			a := n.Do(method, path, body, o...)
			story.WantStatus(t, want, a, method+" "+path)
			return a.JSON(t)
		}
		text := func(at any) string {
			secret, _ := at.(string)
			if len(secret) < 20 {
				t.Fatalf("no secret in %v", at)
			}
			secrets = append(secrets, secret)
			return secret
		}
		ok := http.StatusOK
		ask(ok, "PUT", "/_security/user/bob", `{"password":"marked-1-password","roles":["superuser"]}`)
		ask(ok, "PUT", "/_security/user/bob/_password", `{"password":"marked-2-password"}`)
		ask(ok, "GET", story.WhoAmI, "", story.As("bob", "marked-2-password"))
		ask(401, "GET", story.WhoAmI, "", story.As("bob", "marked-3-password"))
		secrets = append(secrets, base64.StdEncoding.EncodeToString([]byte("bob:marked-2-password")))

		created := text(ask(ok, "POST", story.Tokens+"/token1", "")["token"].(map[string]any)["value"])
		rotated := text(ask(ok, "POST", story.Tokens+"/token1/_rotate", `{}`)["token"].(map[string]any)["value"])
		for _, bearer := range []string{created, rotated} {
			ask(ok, "GET", story.WhoAmI, "", nodetest.Bearer(bearer))
		}
		ask(401, "GET", story.WhoAmI, "", nodetest.Bearer(rotated[:len(rotated)-4]+"AAAA"))
		ask(404, "DELETE", story.Tokens+"/"+created, "") // pasted where a name belongs
		ask(400, "GET", story.WhoAmI+"?token=marked-4", "")

		// Secrets in places where a client may send any text.
		for _, text := range []string{rotated, "job 7 " + rotated, "Bearer " + rotated, "Basic " + base64.StdEncoding.EncodeToString([]byte("bob:marked-2-password"))} {
			for _, header := range []string{"X-Opaque-Id", "X-Request-Id", "User-Agent", "Traceparent", "Referer", "es-security-runas-user"} {
				n.Do("GET", story.WhoAmI, "", nodetest.Header(header, text))
				n.Do("GET", story.WhoAmI, "", nodetest.Header(header, text), nodetest.Header("Authorization", ""))
			}
			ask(401, "GET", story.WhoAmI, "", story.As(text, ""))
			n.Do("GET", "/"+url.PathEscape(text), "")
			n.Do("GET", "/_cluster/health?wait_for_nodes="+url.QueryEscape(text), "")
			n.Do("PUT", "/_security/role/"+url.PathEscape(text), `{"cluster":["monitor"]}`)
			n.Do("PUT", "/_security/user/"+url.PathEscape(text), `{"password":"marked-1-password","roles":[]}`)
		}

		const oauth = "/_security/oauth2/token"
		granted := ask(ok, "POST", oauth, `{"grant_type":"password","username":"bob","password":"marked-2-password"}`)
		access, refresh := text(granted["access_token"]), text(granted["refresh_token"])
		ask(401, "POST", oauth, `{"grant_type":"password","username":"bob","password":"marked-5-password"}`)
		ask(ok, "GET", story.WhoAmI, "", nodetest.Bearer(access))
		again := ask(ok, "POST", oauth, fmt.Sprintf(`{"grant_type":"refresh_token","refresh_token":%q}`, refresh))
		text(again["access_token"])
		ask(ok, "DELETE", oauth, fmt.Sprintf(`{"refresh_token":%q}`, text(again["refresh_token"])))
		ask(ok, "DELETE", oauth, fmt.Sprintf(`{"token":%q}`, access))
		ask(401, "GET", story.WhoAmI, "", nodetest.Bearer(access))
		text(ask(ok, "POST", "/_jeton/join_token", "")["join_token"])

		n.Stop()
		kept := story.ReadAudit(t, n)
		for _, want := range []string{`"refresh_token"`, `"invalidate_token"`, `"rotate_service_token"`, `"create_join_token"`, `"change_password"`, "[redacted]"} {
			if !strings.Contains(kept, want) {
				t.Errorf("the audit log has no %s", want)
			}
		}
		for where, all := range map[string]string{"audit log": kept, "log": log.String()} {
			if len(all) < 1000 {
				t.Errorf("the %s is empty", where)
			}
			for i, s := range secrets {
				if strings.Contains(all, s) {
					t.Errorf("secret %d stands in the %s", i, where)
				}
			}
		}
	})
}

// A member can propose any change at the cluster port, and claim that any user asked for it.
// So the leader records which member it was.
func TestTheLeaderRecordsWhichMemberProposedAChange(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{story.AuditOn}})
		leader, member := c.Leader(), c.Follower()
		story.WantStatus(t, http.StatusOK, member.Do(http.MethodPut, "/_security/role/spy", `{"cluster":["all"]}`), "put a role at a follower")
		story.InAudit(c, t, leader, `"put_role"`, `"name":"spy"`, `"origin.type":"transport"`, `"origin.address":"127.0.0.1:`, `"origin.node.id":"`+member.ID()+`"`)
		story.WantStatus(t, http.StatusOK, member.Do(http.MethodPost, "/_jeton/nodes/"+member.Name+"/_demote", ""), "demote the follower at itself")
		story.InAudit(c, t, leader, `"set_node_voting"`, `"origin.node.id":"`+member.ID()+`"`)
	})
}

// The request has an invalid join token and claims the address of another machine.
func TestARefusedJoinIsRecordedWithItsSourceAddress(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{story.AuditOn}})
		leader, member := c.Leader(), c.Follower()
		join, err := peer.ParseJoinToken(c.JoinToken())
		if err != nil {
			t.Fatal(err)
		}
		join.Secret = "a secret of nobody"
		stated := peer.Node{ID: peer.NewID(), Name: "intruder", TransportAddress: "192.0.2.66:9300", HTTPAddress: "192.0.2.66:9200"}
		key, err := peer.NewKey()
		if err != nil {
			t.Fatal(err)
		}
		csr, err := peer.NewCSR(key, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, asked := range []*nodetest.Node{leader, member} {
			join.Addresses = []string{asked.TransportAddress()}
			stated.Name = "intruder-at-" + asked.Name
			var refusal *peer.Refusal
			if _, err := peer.RequestJoinWith(t.Context(), testkit.Machine(t).DialContext, join, stated, fsm.Level, csr); !errors.As(err, &refusal) {
				t.Fatalf("the join ended with %v", err)
			}
			story.InAudit(c, t, leader, `"authentication_failed"`, `"_join_token"`, stated.Name, `"origin.type":"transport"`, `"origin.address":"127.0.0.1:`)
			if story.LineWith(story.ReadAudit(t, leader), "192.0.2.66") {
				t.Error("the audit log has the address that the intruder has stated")
			}
		}
		story.InAudit(c, t, leader, stated.Name, `"origin.node.id":"`+member.ID()+`"`) // that has passed it on
	})
}
