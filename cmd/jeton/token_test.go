package main

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

const credentialURL = "/_security/service/elastic/fleet-server/credential"

func TestACreatedTokenIsAloneOnStdout(t *testing.T) {
	const answer = `{"created":true,"token":{"name":"token1","value":"AAEAAWVs+/x"}}`
	a := newAPI(t, map[string]string{
		"POST " + credentialURL + "/token/token1": answer,
		"POST " + credentialURL + "/token":        answer,
	})
	a.run(t, "token", "create", "elastic/fleet-server", "token1").expect(t, exitOK, "AAEAAWVs+/x\n", "created elastic/fleet-server/token1\n")
	a.run(t, "token", "create", "elastic/fleet-server").expect(t, exitOK, "AAEAAWVs+/x\n", "created elastic/fleet-server/token1\n")
	a.run(t, "token", "create", "elastic/fleet-server", "-o", "json").expect(t, exitOK, `{
  "created": true,
  "token": {
    "name": "token1",
    "value": "AAEAAWVs+/x"
  }
}
`, "")
	if got := a.lastRequest(); got != "POST "+credentialURL+"/token" {
		t.Errorf("asked %s", got)
	}
}

func TestTheNodeDecidesAboutATimeOfZero(t *testing.T) {
	const refused = `400 {"error":{"type":"illegal_argument_exception","reason":"too short"}}`
	a := newAPI(t, map[string]string{"POST /_jeton/join_token": refused, "GET /_security/service/_credentials": refused})
	for command, want := range map[string]string{
		"node join-token --ttl 0":           `POST /_jeton/join_token {"ttl":"0"}`,
		"token list --imported --unused 0h": "GET /_security/service/_credentials?imported=true&unused_for=0h",
	} {
		a.run(t, strings.Fields(command)...).expect(t, exitFailed, "", "too short (HTTP 400)")
		if got := a.lastRequest(); got != want {
			t.Errorf("%s asked %s", command, got)
		}
	}
	a.run(t, "token", "list", "--expiring", "0", "--unused", "0").expect(t, exitUsage, "", "--expiring must be greater than zero")
}

// To the Go client, a zero duration means the default.
func TestATimeOfZeroDoesNotTurnIntoTheDefault(t *testing.T) {
	a := newAPI(t, map[string]string{"POST " + credentialURL + "/token/t/_rotate": `{"rotated":true,"token":{"name":"t","value":"v"}}`})
	a.run(t, "token", "create", "elastic/fleet-server", "--expires", "0").expect(t, exitFailed, "", "must be greater than zero")
	a.run(t, "token", "rotate", "elastic/fleet-server", "t", "--grace", "-1").expect(t, exitFailed, "", "must not be negative")
	a.run(t, "token", "rotate", "elastic/fleet-server", "t", "--grace", "0").expect(t, exitOK, "v\n", "rotated")
	if want := "POST " + credentialURL + `/token/t/_rotate {"grace_period":"0"}`; len(a.requests) != 1 || a.lastRequest() != want {
		t.Errorf("requests %q", a.requests)
	}
}

const gatheredAnswer = `{"service_account":"elastic/fleet-server","count":3,"tokens":{"token42":{},"token1":{}},
 "nodes_credentials":{"_nodes":{"total":3,"successful":3,"failed":0},"file_tokens":{"my-token":{"nodes":["node0","node1"]}}}}`

func TestTokenListShowsTheNodesOfFileTokens(t *testing.T) {
	a := newAPI(t, map[string]string{"GET " + credentialURL: gatheredAnswer})
	a.run(t, "token", "list", "elastic/fleet-server").expect(t, exitOK, ""+
		"NAME      NODES        EXPIRES  LAST USED  PREVIOUS SECRET UNTIL  GIVEN TO\n"+
		"token1    all          -        -          -                      -\n"+
		"token42   all          -        -          -                      -\n"+
		"my-token  node0,node1  -        unknown    -                      -\n", "")
	if got := a.header.Get("Accept"); got != "application/vnd.elasticsearch+json;compatible-with=9" {
		t.Errorf("Accept %q", got)
	}
	o := a.run(t, "token", "list", "elastic/fleet-server", "-o", "json")
	if got := strings.Join(strings.Fields(o.stdout), ""); got != `{"service_account":"elastic/fleet-server","tokens":[`+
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
	a := newAPI(t, map[string]string{
		"GET " + credentialURL: fmt.Sprintf(`{"tokens":{"old":{"creation":1,"expiration":%d,"last_used":%d},"young":{"creation":1,"expiration":%d,"previous_secret_valid_until":%d}}}`,
			at("2020-01-02 03:04"), at("2020-01-01 10:00"), at("2120-01-02 03:04"), at("2119-05-06 07:08")),
		"GET /_security/service/_credentials": `{"credentials":[{"service_account":"apps/ci","name":"a","creation":1},{"service_account":"apps/cron","name":"b","creation":1}]}`,
	})
	a.run(t, "token", "list", "elastic/fleet-server").expect(t, exitOK, ""+
		"NAME   NODES  EXPIRES                   LAST USED               PREVIOUS SECRET UNTIL  GIVEN TO\n"+
		"old    all    expired 2020-01-02 03:04  2020-01-01 10:00-11:00  -                      -\n"+
		"young  all    2120-01-02 03:04          -                       2119-05-06 07:08       -\n", "")
	const all = "" +
		"NAME         NODES  EXPIRES  LAST USED  PREVIOUS SECRET UNTIL  GIVEN TO\n" +
		"apps/ci/a    all    -        -          -                      -\n" +
		"apps/cron/b  all    -        -          -                      -\n"
	a.run(t, "token", "list").expect(t, exitOK, all, "")
	if got := a.lastRequest(); got != "GET /_security/service/_credentials" {
		t.Errorf("asked %s", got)
	}
	a.run(t, "token", "list", "--unused", "90d").expect(t, exitOK, all, "")
	if got := a.lastRequest(); got != "GET /_security/service/_credentials?unused_for=90d" {
		t.Errorf("asked %s", got)
	}
	a.run(t, "token", "list", "apps/cron", "--unused", "90d").expect(t, exitOK, ""+
		"NAME  NODES  EXPIRES  LAST USED  PREVIOUS SECRET UNTIL  GIVEN TO\n"+
		"b     all    -        -          -                      -\n", "")
}

func TestTokenListSaysWhatIsMissing(t *testing.T) {
	a := newAPI(t, map[string]string{"GET " + credentialURL: strings.Replace(gatheredAnswer, `"failed":0`, `"failed":1`, 1)})
	if o := a.run(t, "token", "list", "elastic/fleet-server"); !strings.Contains(o.stderr, "1 of 3 nodes did not answer") {
		t.Errorf("%+v", o)
	}
	if o := a.run(t, "token", "list", "elastic/fleet-server", "-o", "json"); !strings.HasSuffix(o.stdout, "  ],\n  \"failed_nodes\": 1\n}\n") {
		t.Errorf("%+v", o)
	}
}

func TestRevokingAnAbsentTokenFails(t *testing.T) {
	a := newAPI(t, map[string]string{
		"DELETE " + credentialURL + "/token/token1": `{"found":true}`,
		"DELETE " + credentialURL + "/token/gone":   `404 {"found":false}`,
	})
	a.run(t, "token", "revoke", "elastic/fleet-server", "token1").expect(t, exitOK, "elastic/fleet-server/token1 was revoked\n", "")
	a.run(t, "token", "revoke", "elastic/fleet-server", "gone").expect(t, exitFailed, "", "jeton: there is no token elastic/fleet-server/gone in the cluster")
	a.run(t, "token", "revoke", "elastic/fleet-server", "x").expect(t, exitFailed, "", "jeton: no such thing (HTTP 404)")
}

func TestInspectShowsAllNodesSideBySide(t *testing.T) {
	credentials := func(node, tokens, files string) map[string]string {
		return map[string]string{"GET " + credentialURL: `{"service_account":"elastic/fleet-server","node_name":"` + node + `","count":1,"tokens":` + tokens + `,"file_tokens":` + files + `}`}
	}
	node1 := newAPI(t, credentials("node1", `{"a":{},"b":{}}`, `{}`))
	answers := credentials("node0", `{"a":{}}`, `{"my-token":{}}`)
	node0 := newAPI(t, answers)
	address := func(a *api) string { return strings.TrimPrefix(a.URL, "http://") }
	answers["GET /_jeton/nodes"] = `{"cluster_name":"jeton","nodes":[{"name":"node0","http_address":"` + address(node0) + `"},
 {"name":"node1","http_address":"` + address(node1) + `"},{"name":"node2","http_address":"127.0.0.1:1"}]}`

	o := node0.run(t, "token", "inspect", "elastic/fleet-server", "--all-nodes")
	o.expect(t, exitOK, ""+
		"TOKEN     TYPE     node0  node1  node2\n"+
		"a         cluster  yes    yes    ?\n"+
		"b         cluster  -      yes    ?\n"+
		"my-token  file     yes    -      ?\n", "jeton: no response from node2: cannot reach http://127.0.0.1:1: connection refused")

	o = node0.run(t, "token", "inspect", "elastic/fleet-server", "--all-nodes", "-o", "json")
	json := strings.Join(strings.Fields(o.stdout), "")
	for _, part := range []string{
		`{"service_account":"elastic/fleet-server","nodes":[{"name":"node0","address":"` + address(node0) + `","answers":true,"tokens":["a"],"file_tokens":["my-token"]},`,
		`{"name":"node2","address":"127.0.0.1:1","answers":false,"error":"cannotreach`,
		`,"tokens":[],"file_tokens":[]}]}`,
	} {
		if !strings.Contains(json, part) {
			t.Errorf("JSON %s\nlacks %s", json, part)
		}
	}

	node1.run(t, "token", "inspect", "elastic/fleet-server").expect(t, exitOK, "TOKEN  TYPE     node1\na      cluster  yes\nb      cluster  yes\n", "")
}

func TestInspectOfOneNodeThatRefusesFails(t *testing.T) {
	a := newAPI(t, map[string]string{"GET " + credentialURL: `403 {"error":{"reason":"no"}}`})
	a.run(t, "token", "inspect", "elastic/fleet-server").expect(t, exitFailed, "", "jeton: no (HTTP 403)")
}

// A script may revoke what this command lists.
func TestUnusedForNoTimeDoesNotListEveryToken(t *testing.T) {
	a := newAPI(t, map[string]string{"GET /_security/service/_credentials": `{"credentials":[{"service_account":"apps/ci","name":"busy"}]}`})
	for _, args := range [][]string{{"--unused", "0"}, {"apps/ci", "--unused", "0d"}} {
		a.run(t, append([]string{"token", "list"}, args...)...).expect(t, exitFailed, "", "must be at least 1h")
	}
}
