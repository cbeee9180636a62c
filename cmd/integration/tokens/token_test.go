package tokens_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
)

func TestACreatedTokenIsAloneOnStdout(t *testing.T) {
	const answer = `{"created":true,"token":{"name":"token1","value":"AAEAAWVs+/x"}}`
	a := commandtest.NewStub(t, map[string]string{
		"POST " + story.Credentials + "/token/token1": answer,
		"POST " + story.Credentials + "/token":        answer,
	})
	a.Run(t, "token", "create", "elastic/fleet-server/token1").Expect(t, exit.OK, "AAEAAWVs+/x\n", "created elastic/fleet-server/token1\n")
	a.Run(t, "token", "create", "elastic/fleet-server").Expect(t, exit.OK, "AAEAAWVs+/x\n", "created elastic/fleet-server/token1\n")
	a.Run(t, "token", "create", "elastic/fleet-server", "-o", "json").Expect(t, exit.OK, `{
  "created": true,
  "token": {
    "name": "token1",
    "value": "AAEAAWVs+/x"
  }
}
`, "")
	if got := a.LastRequest(); got != "POST "+story.Credentials+"/token" {
		t.Errorf("asked %s", got)
	}
}

func TestTheNodeDecidesAboutATimeOfZero(t *testing.T) {
	const refused = `400 {"error":{"type":"illegal_argument_exception","reason":"too short"}}`
	a := commandtest.NewStub(t, map[string]string{"POST /_jeton/join_token": refused, "GET /_security/service/_credentials": refused})
	for command, want := range map[string]string{
		"node join-token --expires 0":       `POST /_jeton/join_token {"ttl":"0"}`,
		"token list --imported --unused 1m": "GET /_security/service/_credentials?imported=true&unused_for=1m",
	} {
		a.Run(t, strings.Fields(command)...).Expect(t, exit.Failed, "", "too short (HTTP 400)")
		if got := a.LastRequest(); got != want {
			t.Errorf("%s asked %s", command, got)
		}
	}
	a.Run(t, "token", "list", "--imported", "--unused", "0h").Expect(t, exit.Failed, "", "--unused must be at least 1h")
	a.Run(t, "token", "list", "--expiring", "0", "--unused", "0").Expect(t, exit.Usage, "", "--expiring must be greater than zero")
}

// To the Go client, a zero duration means the default.
func TestATimeOfZeroDoesNotTurnIntoTheDefault(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"POST " + story.Credentials + "/token/t/_rotate": `{"rotated":true,"token":{"name":"t","value":"v"}}`})
	a.Run(t, "token", "create", "elastic/fleet-server", "--expires", "0").Expect(t, exit.Failed, "", "must be greater than zero")
	a.Run(t, "token", "rotate", "elastic/fleet-server/t", "--grace", "-1").Expect(t, exit.Failed, "", "must not be negative")
	a.Run(t, "token", "rotate", "elastic/fleet-server/t", "--grace", "0").Expect(t, exit.OK, "v\n", "rotated")
	if want := "POST " + story.Credentials + `/token/t/_rotate {"grace_period":"0"}`; a.Requests[0] != want {
		t.Errorf("requests %q", a.Requests)
	}
}

const gatheredAnswer = `{"service_account":"elastic/fleet-server","count":3,"tokens":{"token42":{},"token1":{}},
 "nodes_credentials":{"_nodes":{"total":3,"successful":3,"failed":0},"file_tokens":{"my-token":{"nodes":["node0","node1"]}}}}`

func TestTokenListShowsTheNodesOfFileTokens(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"GET " + story.Credentials: gatheredAnswer})
	a.Run(t, "token", "list", "elastic/fleet-server").Expect(t, exit.OK, ""+
		"NAME      NODES        EXPIRES  LAST USED  PREVIOUS SECRET UNTIL  GIVEN TO\n"+
		"token1    all          -        -          -                      -\n"+
		"token42   all          -        -          -                      -\n"+
		"my-token  node0,node1  -        unknown    -                      -\n", "")
	if got := a.Header.Get("Accept"); got != "application/vnd.elasticsearch+json;compatible-with=9" {
		t.Errorf("Accept %q", got)
	}
	o := a.Run(t, "token", "list", "elastic/fleet-server", "-o", "json")
	if got := strings.Join(strings.Fields(o.Stdout), ""); got != `{"service_account":"elastic/fleet-server","tokens":[`+
		`{"service_account":"elastic/fleet-server","name":"token1","type":"index","nodes":[],"expired":false},`+
		`{"service_account":"elastic/fleet-server","name":"token42","type":"index","nodes":[],"expired":false},`+
		`{"service_account":"elastic/fleet-server","name":"my-token","type":"file","nodes":["node0","node1"],"expired":false}]}` {
		t.Errorf("JSON %s", got)
	}
}

func TestTokenListShowsTimes(t *testing.T) {
	at := func(text string) int64 {
		when, err := time.ParseInLocation("2006-01-02 15:04", text, time.Local)
		if err != nil {
			t.Fatal(err)
		}
		return when.UnixMilli()
	}
	a := commandtest.NewStub(t, map[string]string{
		"GET " + story.Credentials: fmt.Sprintf(`{"tokens":{"old":{"creation":1,"expiration":%d,"last_used":%d},"young":{"creation":1,"expiration":%d,"previous_secret_valid_until":%d}}}`,
			at("2020-01-02 03:04"), at("2020-01-01 10:00"), at("2120-01-02 03:04"), at("2119-05-06 07:08")),
		"GET /_security/service":              `{}`,
		"GET /_security/service/_credentials": `{"credentials":[{"service_account":"apps/ci","name":"a","creation":1},{"service_account":"apps/cron","name":"b","creation":1}]}`,
	})
	a.Run(t, "token", "list", "elastic/fleet-server").Expect(t, exit.OK, ""+
		"NAME   NODES  EXPIRES                   LAST USED               PREVIOUS SECRET UNTIL  GIVEN TO\n"+
		"old    all    expired 2020-01-02 03:04  2020-01-01 10:00-11:00  -                      -\n"+
		"young  all    2120-01-02 03:04          -                       2119-05-06 07:08       -\n", "")
	const all = "" +
		"NAME         NODES  EXPIRES  LAST USED  PREVIOUS SECRET UNTIL  GIVEN TO\n" +
		"apps/ci/a    all    -        -          -                      -\n" +
		"apps/cron/b  all    -        -          -                      -\n"
	a.Run(t, "token", "list").Expect(t, exit.OK, all, "")
	if got := a.LastRequest(); got != "GET /_security/service" { // for the file tokens
		t.Errorf("asked %s", got)
	}
	a.Run(t, "token", "list", "--unused", "90d").Expect(t, exit.OK, all, "")
	if got := a.LastRequest(); got != "GET /_security/service/_credentials?unused_for=90d" {
		t.Errorf("asked %s", got)
	}
	a.Run(t, "token", "list", "apps/cron", "--unused", "90d").Expect(t, exit.OK, ""+
		"NAME  NODES  EXPIRES  LAST USED  PREVIOUS SECRET UNTIL  GIVEN TO\n"+
		"b     all    -        -          -                      -\n", "")
}

func TestTokenListSaysWhatIsMissing(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"GET " + story.Credentials: strings.Replace(gatheredAnswer, `"failed":0`, `"failed":1`, 1)})
	if o := a.Run(t, "token", "list", "elastic/fleet-server"); !strings.Contains(o.Stderr, "1 of 3 nodes did not answer") {
		t.Errorf("%+v", o)
	}
	if o := a.Run(t, "token", "list", "elastic/fleet-server", "-o", "json"); !strings.HasSuffix(o.Stdout, "  ],\n  \"failed_nodes\": 1\n}\n") {
		t.Errorf("%+v", o)
	}
}

func TestRevokingAnAbsentTokenFails(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{
		"DELETE " + story.Credentials + "/token/token1": `{"found":true}`,
		"DELETE " + story.Credentials + "/token/gone":   `404 {"found":false}`,
		"GET " + story.Credentials:                      `{"tokens":{}}`,
	})
	a.Run(t, "token", "revoke", "elastic/fleet-server", "token1").Expect(t, exit.OK, "elastic/fleet-server/token1 was revoked\n", "")
	a.Run(t, "token", "revoke", "elastic/fleet-server", "gone").Expect(t, exit.Failed, "", "jeton: there is no token elastic/fleet-server/gone in the cluster")
	a.Run(t, "token", "revoke", "elastic/fleet-server", "x").Expect(t, exit.Failed, "", "jeton: no such thing (HTTP 404)")
}

func TestInspectShowsAllNodesSideBySide(t *testing.T) {
	credentials := func(node, tokens, files string) map[string]string {
		return map[string]string{"GET " + story.Credentials: `{"service_account":"elastic/fleet-server","node_name":"` + node + `","count":1,"tokens":` + tokens + `,"file_tokens":` + files + `}`}
	}
	node1 := commandtest.NewStub(t, credentials("node1", `{"a":{},"b":{}}`, `{}`))
	answers := credentials("node0", `{"a":{}}`, `{"my-token":{}}`)
	node0 := commandtest.NewStub(t, answers)
	address := func(a *commandtest.Stub) string { return strings.TrimPrefix(a.URL, "http://") }
	answers["GET /_jeton/nodes"] = `{"cluster_name":"jeton","nodes":[{"name":"node0","http_address":"` + address(node0) + `"},
 {"name":"node1","http_address":"` + address(node1) + `"},{"name":"node2","http_address":"127.0.0.1:1"}]}`

	o := node0.Run(t, "token", "inspect", "elastic/fleet-server", "--all-nodes")
	o.Expect(t, exit.Failed, ""+
		"TOKEN     TYPE     node0  node1  node2\n"+
		"a         cluster  yes    yes    ?\n"+
		"b         cluster  -      yes    ?\n"+
		"my-token  file     yes    -      ?\n", "jeton: no response from node2: cannot reach http://127.0.0.1:1: connection refused")

	o = node0.Run(t, "token", "inspect", "elastic/fleet-server", "--all-nodes", "-o", "json")
	json := strings.Join(strings.Fields(o.Stdout), "")
	for _, part := range []string{
		`{"service_account":"elastic/fleet-server","nodes":[{"name":"node0","address":"` + address(node0) + `","answers":true,"tokens":["a"],"file_tokens":["my-token"]},`,
		`{"name":"node2","address":"127.0.0.1:1","answers":false,"error":"cannotreach`,
		`,"tokens":[],"file_tokens":[]}]}`,
	} {
		if !strings.Contains(json, part) {
			t.Errorf("JSON %s\nlacks %s", json, part)
		}
	}

	node1.Run(t, "token", "inspect", "elastic/fleet-server").Expect(t, exit.OK, "TOKEN  TYPE     node1\na      cluster  yes\nb      cluster  yes\n", "")
}

func TestInspectOfOneNodeThatRefusesFails(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"GET " + story.Credentials: `403 {"error":{"reason":"no"}}`})
	a.Run(t, "token", "inspect", "elastic/fleet-server").Expect(t, exit.Failed, "", "jeton: no (HTTP 403)")
}

// A script may revoke what this command lists.
func TestUnusedForNoTimeDoesNotListEveryToken(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"GET /_security/service/_credentials": `{"credentials":[{"service_account":"apps/ci","name":"busy"}]}`})
	for _, args := range [][]string{{"--unused", "0"}, {"apps/ci", "--unused", "0d"}} {
		a.Run(t, append([]string{"token", "list"}, args...)...).Expect(t, exit.Failed, "", "must be at least 1h")
	}
}
