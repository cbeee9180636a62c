package cluster_test

import (
	"encoding/base64"
	"slices"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
)

const members = `{"cluster_name":"jeton","consistency":"lease","level":1,"nodes":[
 {"id":"a1","name":"node0","role":"voter","leader":true,"answers":true,"version":"1.0.0","transport_address":"127.0.0.1:9300","http_address":"127.0.0.1:9200","index":42,"lease_left_in_millis":4000,"level":2,"state":"leader","lag":0,"last_contact_in_millis":120,"certificate_expires":"2031-01-02T03:04:05Z","later":1},
 {"id":"b2","name":"node1","role":"nonvoter","leader":false,"answers":false,"version":"","transport_address":"127.0.0.1:9301","http_address":"127.0.0.1:9201","index":0,"state":"silent","lag":null,"last_contact_in_millis":61900,"certificate_expires":null}]}`

func TestNodeListIsATableOrJSON(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"GET /_jeton/nodes": members})
	a.Run(t, "node", "list").Expect(t, exit.OK, ""+
		"NAME   ROLE      STATE        LAG  CONTACT  VERSION  TRANSPORT       HTTP            CERTIFICATE  ID\n"+
		"node0  voter     leader       0    120ms    1.0.0    127.0.0.1:9300  127.0.0.1:9200  2031-01-02   a1\n"+
		"node1  nonvoter  unreachable  -    1m1s     -        127.0.0.1:9301  127.0.0.1:9201  -            b2\n", "")
	a.Run(t, "node", "list", "-o", "json").Expect(t, exit.OK, `{
  "cluster_name": "jeton",
  "nodes": [
    {
      "id": "a1",
      "name": "node0",
      "role": "voter",
      "leader": true,
      "answers": true,
      "version": "1.0.0",
      "transport_address": "127.0.0.1:9300",
      "http_address": "127.0.0.1:9200",
      "index": 42,
      "lease_left_in_millis": 4000,
      "level": 2,
      "state": "leader",
      "lag": 0,
      "last_contact_in_millis": 120,
      "certificate_expires": "2031-01-02T03:04:05Z"
    },
    {
      "id": "b2",
      "name": "node1",
      "role": "nonvoter",
      "leader": false,
      "answers": false,
      "version": "",
      "transport_address": "127.0.0.1:9301",
      "http_address": "127.0.0.1:9201",
      "index": 0,
      "lease_left_in_millis": 0,
      "level": 0,
      "state": "silent",
      "lag": null,
      "last_contact_in_millis": 61900,
      "certificate_expires": null
    }
  ],
  "consistency": "lease",
  "level": 1
}
`, "")
}

func TestJoinTokenIsAloneOnStdout(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"POST /_jeton/join_token": `{"join_token":"jt1.abc","expires":"2030-01-02T03:04:05Z"}`})
	a.Run(t, "node", "join-token").Expect(t, exit.OK, "jt1.abc\n", "valid for one node, until 2030-01-02T")
	if got := a.LastRequest(); got != "POST /_jeton/join_token" {
		t.Errorf("asked %s", got)
	}
	a.Run(t, "node", "join-token", "-o", "json").Expect(t, exit.OK, "{\n  \"join_token\": \"jt1.abc\",\n  \"expires\": \"2030-01-02T03:04:05Z\"\n}\n", "valid for one node")
	a.Run(t, "node", "join-token", "--expires", "30m")
	if got := a.LastRequest(); got != `POST /_jeton/join_token {"ttl":"30m"}` {
		t.Errorf("asked %s", got)
	}
}

func TestJoinTokenWarnsOfAddressesThatOtherMachinesCannotReach(t *testing.T) {
	token := "jeton1." + base64.RawURLEncoding.EncodeToString([]byte(`{"ca":"ca","id":"id","secret":"secret","addr":["127.0.0.1:9300","10.0.0.7:9300"]}`))
	a := commandtest.NewStub(t, map[string]string{"POST /_jeton/join_token": `{"join_token":"` + token + `","expires":"2030-01-02T03:04:05Z"}`})
	a.Run(t, "node", "join-token").Expect(t, exit.OK, token+"\n", "warning: other machines cannot connect to 127.0.0.1:9300. ")
}

func TestJoinTokenOfAClusterOnThisMachineNeedsNoWarning(t *testing.T) {
	token := "jeton1." + base64.RawURLEncoding.EncodeToString([]byte(`{"ca":"ca","id":"id","secret":"secret","addr":["127.0.0.1:9300","127.0.0.1:9301"]}`))
	a := commandtest.NewStub(t, map[string]string{"POST /_jeton/join_token": `{"join_token":"` + token + `","expires":"2030-01-02T03:04:05Z"}`})
	o := a.Run(t, "node", "join-token")
	o.Expect(t, exit.OK, token+"\n", ", and only on this machine\n")
	if strings.Contains(o.Stderr, "warning") {
		t.Errorf("it printed %s", o.Stderr)
	}
}

func TestMembersAreChangedByName(t *testing.T) {
	const ok = `{"acknowledged":true}`
	a := commandtest.NewStub(t, map[string]string{
		"DELETE /_jeton/nodes/node/1 é":     ok,
		"POST /_jeton/nodes/_local/_leave":  ok,
		"POST /_jeton/nodes/node1/_promote": ok,
		"POST /_jeton/nodes/node1/_demote":  ok,
		"POST /_jeton/leadership/_transfer": ok,
	})
	tests := []struct {
		args                    []string
		stdout, stderr, request string
	}{
		{[]string{"remove", "node/1 é"}, "node/1 é was removed from the cluster\n", "cluster.join_secret on every node, and after that the CA, with 'jeton ca rotate'", "DELETE /_jeton/nodes/node%2F1%20%C3%A9"},
		{[]string{"promote", "node1"}, "node1 will be a voter as soon as it has caught up\n", "", "POST /_jeton/nodes/node1/_promote"},
		{[]string{"demote", "node1"}, "node1 is now a read replica\n", "", "POST /_jeton/nodes/node1/_demote"},
		{[]string{"leave"}, "the node at " + a.URL + " is leaving the cluster and will stop\n", "the guards and proxies were not checked", "POST /_jeton/nodes/_local/_leave"},
		{[]string{"transfer-leadership", "node1"}, "leadership was transferred\n", "", `POST /_jeton/leadership/_transfer {"node":"node1"}`},
	}
	for _, test := range tests {
		a.Run(t, append([]string{"node"}, test.args...)...).Expect(t, exit.OK, test.stdout, test.stderr)
		if got := a.LastRequest(); got != test.request {
			t.Errorf("asked %s, want %s", got, test.request)
		}
	}
}

func TestATransferWithoutANameSucceedsIfTheMembersCannotBeListed(t *testing.T) {
	const transfer = "POST /_jeton/leadership/_transfer"
	a := commandtest.NewStub(t, map[string]string{transfer: `{"acknowledged":true}`})
	a.Run(t, "node", "transfer-leadership").Expect(t, exit.OK, "leadership was transferred\n", "")
	if !slices.Contains(a.Requests, transfer) {
		t.Errorf("asked %q, want %s without a body", a.Requests, transfer)
	}
}

func TestCommandsSayWhenThereIsNothingToChange(t *testing.T) {
	const ok = `{"acknowledged":true}`
	a := commandtest.NewStub(t, map[string]string{
		"GET /_jeton/nodes":                 `{"nodes":[{"name":"node1","role":"voter","leader":true},{"name":"node2","role":"replica"}]}`,
		"POST /_jeton/nodes/node1/_promote": ok,
		"POST /_jeton/nodes/node2/_demote":  ok,
		"POST /_jeton/leadership/_transfer": ok,
	})
	a.Run(t, "node", "transfer-leadership", "node1").Expect(t, exit.OK, "node1 is already the leader\n", "")
	a.Run(t, "node", "transfer-leadership", "node2").Expect(t, exit.OK, "leadership was transferred\n", "")
	a.Run(t, "node", "transfer-leadership").Expect(t, exit.OK, "leadership was transferred to node1\n", "")
	a.Run(t, "node", "promote", "node1").Expect(t, exit.OK, "node1 is already a voter\n", "")
	a.Run(t, "node", "promote", "node1", "-o", "json").Expect(t, exit.OK, "{\n  \"name\": \"node1\",\n  \"result\": \"unchanged\"\n}\n", "")
	a.Run(t, "node", "demote", "node2").Expect(t, exit.OK, "node2 is already a replica\n", "")
}
