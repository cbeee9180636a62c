package server

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"jeton/cmd/internal/cli"
	"jeton/internal/testing/testkit"
	"jeton/node/settings"
)

// anyPorts are flags that ask for free ports.
func anyPorts(nodes int) devOptions {
	return devOptions{
		nodes:     nodes,
		http:      devPorts{flag: "http-port", given: true},
		transport: devPorts{flag: "transport-port", given: true},
	}
}

func TestNodesOfADevClusterShareNothing(t *testing.T) {
	dir := t.TempDir()
	plan, err := planDev(dir, anyPorts(0))
	if err != nil || len(plan) != 3 {
		t.Fatalf("%d nodes, %v", len(plan), err)
	}
	ports := map[int]bool{}
	for i, n := range plan {
		home := filepath.Join(dir, "node"+strconv.Itoa(i))
		if n.name != filepath.Base(home) || n.settings.NodeName != n.name || n.member {
			t.Errorf("%+v", n)
		}
		if n.settings.PathData != filepath.Join(home, "data") || n.configDir != filepath.Join(home, "config") {
			t.Errorf("%s is in %s and %s", n.name, n.settings.PathData, n.configDir)
		}
		if info, err := os.Stat(n.configDir); err != nil || info.Mode().Perm() != 0o700 {
			t.Errorf("config directory: %v, %v", info.Mode(), err)
		}
		if !n.settings.HTTPLoopback() || !n.settings.TransportLoopback() {
			t.Errorf("%s is reachable from outside", n.name)
		}
		ports[n.settings.HTTPPort], ports[n.settings.TransportPort] = true, true
	}
	if len(ports) != 6 || ports[0] {
		t.Errorf("ports %v", ports)
	}
}

func TestDevRestartsTheClusterInItsDirectory(t *testing.T) {
	before := filepath.Join(t.TempDir(), "before")
	own := anyPorts(2) // no other test may take the ports between the plans
	own.http.first, own.transport.first = uint16(testkit.FreePorts(t, 2)), uint16(testkit.FreePorts(t, 2))
	first, err := planDev(before, own)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(first[1].settings.PathData, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(first[1].settings.PathData, "ca.crt"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	after := before + "-moved"
	if err := os.Rename(before, after); err != nil {
		t.Fatal(err)
	}
	o := anyPorts(0)
	o.http.given, o.transport.given = false, false
	again, err := planDev(after, o)
	if err != nil || len(again) != 2 {
		t.Fatalf("%d nodes, %v", len(again), err)
	}
	for i, n := range again {
		if n.settings.HTTPPort != first[i].settings.HTTPPort || n.settings.TransportPort != first[i].settings.TransportPort {
			t.Errorf("%s has other ports than before", n.name)
		}
		if !strings.HasPrefix(n.settings.PathData, after) {
			t.Errorf("%s looks for its data in %s", n.name, n.settings.PathData)
		}
	}
	if again[0].member || !again[1].member {
		t.Error("a node is a member if its data directory has a CA")
	}
	if more, err := planDev(after, anyPorts(3)); err != nil || len(more) != 3 {
		t.Errorf("%d nodes, %v", len(more), err)
	}
	if _, err := planDev(after, anyPorts(1)); err == nil || !strings.Contains(err.Error(), "has a cluster of 3 nodes") {
		t.Errorf("fewer nodes: %v", err)
	}
}

// The settings from an earlier release do not mention the token service.
func TestADevClusterHasTheTokenServiceUnlessItsSettingsSayOtherwise(t *testing.T) {
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Dir(devSettings(dir, 0)), 0o700); err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]bool{
		"": true,
		"node.name: node0\nhttp.port: 0\ntransport.port: 0\n":                          true,
		"xpack.security.authc.token.enabled: false\nhttp.port: 0\ntransport.port: 0\n": false,
	} {
		if file != "" {
			testkit.WriteFile(t, devSettings(dir, 0), file)
		}
		plan, err := planDev(dir, anyPorts(1))
		if err != nil {
			t.Fatal(err)
		}
		if got := plan[0].settings.TokenService(); got != want {
			t.Errorf("%q: token service %v", file, got)
		}
		if err := os.Remove(devSettings(dir, 0)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestANodeOfADevClusterCanBeStartedByItself(t *testing.T) {
	plan, err := planDev(t.TempDir(), anyPorts(1))
	if err != nil {
		t.Fatal(err)
	}
	alone, warnings, err := settings.Load(plan[0].configDir, nil, nil)
	if err != nil || len(warnings) > 0 {
		t.Fatal(warnings, err)
	}
	if alone.NodeName != "node0" || alone.PathData != plan[0].settings.PathData || alone.HTTPBind() != plan[0].settings.HTTPBind() {
		t.Errorf("%+v", alone)
	}
}

func TestAPortInUseNamesTheFlagToChange(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	o := anyPorts(1)
	o.http.first = uint16(l.Addr().(*net.TCPAddr).Port)
	dir := t.TempDir()
	if _, err := planDev(dir, o); err == nil || !strings.Contains(err.Error(), "for node0 is in use: give another first port with --http-port, or 0") {
		t.Errorf("got %v", err)
	}
	if cli.Exists(filepath.Join(dir, "node0")) {
		t.Error("a failed plan leaves something behind")
	}
}

func TestAPortFlagComesBeforeThePreviousPortAndThatBeforeTheDefault(t *testing.T) {
	tests := []struct {
		ports             devPorts
		i, previous, want int
	}{
		{devPorts{first: 9200}, 2, 0, 9202},
		{devPorts{first: 9200}, 2, 9502, 9502},
		{devPorts{first: 9600, given: true}, 2, 9502, 9602},
		{devPorts{first: 0, given: true}, 2, 9502, 9502},
		{devPorts{first: 0, given: true}, 2, 0, 0},
	}
	for _, test := range tests {
		if got := test.ports.of(test.i, test.previous); got != test.want {
			t.Errorf("%+v: port %d", test, got)
		}
	}
}

func TestTheWelcomeHasLinesToCopy(t *testing.T) {
	var out strings.Builder
	w := welcome{
		Shell:    posixShell,
		Nodes:    []welcomeNode{{"node0", "http://127.0.0.1:9200", "/d/node0/config"}, {"node1", "http://127.0.0.1:9201", "/d/node1/config"}},
		Join:     "jeton node join-token | jeton start --join-file - --config /d/node2/config",
		Password: "it's", Curl: "curl", Export: "export JETON_URL=http://127.0.0.1:9200",
	}
	if err := w.write(&out); err != nil {
		t.Fatal(err)
	}
	const want = `A Jeton cluster with 2 nodes runs on this machine.
Ctrl-C stops it and deletes its data. To keep the data, start it with --data DIR.

  node0  http://127.0.0.1:9200  config: /d/node0/config
  node1  http://127.0.0.1:9201  config: /d/node1/config

  browser   http://127.0.0.1:9200/_console
  user      elastic
  password  it's

In another terminal, enter this line, so that jeton commands find the cluster:

  export JETON_URL=http://127.0.0.1:9200

Create a token at one node, use it at another, list that node's credentials,
and revoke the token everywhere:

  TOKEN1=$(jeton token create elastic/fleet-server/token1 --url http://127.0.0.1:9200)
  jeton whoami --token "$TOKEN1" --url http://127.0.0.1:9201
  curl -u "elastic:$JETON_PASSWORD" 'http://127.0.0.1:9201/_security/service/elastic/fleet-server/credential?pretty'
  jeton token revoke elastic/fleet-server/token1

To protect a real service, see 'jeton guard --help'. To call one, see 'jeton proxy --help'.
To let people sign in with your identity provider, see 'jeton dev --help'.

To join a further node, enter the export line and then:

  jeton node join-token | jeton start --join-file - --config /d/node2/config
`
	if out.String() != want {
		t.Errorf("got\n%s", out.String())
	}
}

func TestTheWelcomeOfARestartedClusterSaysWhereThePasswordIs(t *testing.T) {
	var out strings.Builder
	w := welcome{Nodes: []welcomeNode{{"node0", "http://127.0.0.1:9200", "/d/node0/config"}}, Data: "/d", File: "/d/initial_password"}
	if err := w.write(&out); err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{"cluster with 1 node runs", "Ctrl-C stops it. Its data stays in /d.\n", "as shown when this cluster first started, in /d/initial_password\n"} {
		if !strings.Contains(out.String(), part) {
			t.Errorf("no %q in\n%s", part, out.String())
		}
	}
}

func TestDevGivesItsSettingsToEveryNode(t *testing.T) {
	o := anyPorts(2)
	o.settings = []string{"xpack.security.audit.enabled=true", devTokenService + "=false"}
	plan, err := planDev(t.TempDir(), o)
	if err != nil || len(plan) != 2 {
		t.Fatal(plan, err)
	}
	for _, n := range plan {
		if !*n.settings.AuditEnabled || *n.settings.TokenEnabled {
			t.Errorf("%s: %+v", n.name, n.settings)
		}
	}
}

// offerJoin plans a cluster in dir. It returns the plan, the join command, and the settings in
// the further node's config directory.
func offerJoin(t *testing.T, dir string, o devOptions) ([]devNode, string, settings.Settings) {
	t.Helper()
	plan, err := planDev(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	command, err := prepareJoin(plan, o, posixShell)
	if err != nil {
		t.Fatal(err)
	}
	further, warnings, err := settings.Load(filepath.Dir(devSettings(dir, len(plan))), nil, nil)
	if err != nil || len(warnings) > 0 {
		t.Fatal(warnings, err)
	}
	return plan, command, further
}

func TestTheJoinCommandRepeatsTheSettingsOfThisRunButNoSecret(t *testing.T) {
	dir := t.TempDir()
	o := anyPorts(2)
	o.settings = []string{
		"cluster.name=ann's", devTokenService + "=false",
		"cluster.join_secret=" + strings.Repeat("secret", 6), "cluster.initial_master_nodes=node0", "discovery.seed_hosts=127.0.0.1",
	}
	_, command, further := offerJoin(t, dir, o)
	want := "jeton node join-token | jeton start --join-file - --config " + filepath.Join(dir, "node2", "config") +
		` -E 'cluster.name=ann'\''s' -E xpack.security.authc.token.enabled=false -E discovery.seed_hosts=127.0.0.1`
	if command != want {
		t.Errorf("got  %s\nwant %s", command, want)
	}
	if further.ClusterName != "jeton" || further.HasJoinSecret() {
		t.Error("a setting for one run was saved")
	}
}

func TestAFurtherNodeGetsTheSettingsInTheFileOfNode0(t *testing.T) {
	for file, tokenService := range map[string]bool{
		"cluster.name: shop": true, // from a release without the token service
		"cluster.name: shop\nxpack.security.authc.token:\n  enabled: false\n": false,
	} {
		dir := t.TempDir()
		if err := writeDevSettings(devSettings(dir, 0), "node.name: node0\npath.logs: /logs/node0\n"+file); err != nil {
			t.Fatal(err)
		}
		_, _, further := offerJoin(t, dir, anyPorts(1))
		if further.ClusterName != "shop" || further.TokenService() != tokenService {
			t.Errorf("%q: cluster %s, token service %v", file, further.ClusterName, further.TokenService())
		}
		if further.NodeName != "node1" || further.PathData != filepath.Join(dir, "node1", "data") || strings.Contains(further.PathLogs, "node0") {
			t.Errorf("%q: %s has its data in %s and its logs in %s", file, further.NodeName, further.PathData, further.PathLogs)
		}
	}
}

func TestANodeThatNeverJoinedIsNotPartOfTheCluster(t *testing.T) {
	dir := t.TempDir()
	_, offered, _ := offerJoin(t, dir, anyPorts(2))
	if plan, again, _ := offerJoin(t, dir, anyPorts(0)); len(plan) != 2 || again != offered {
		t.Errorf("after a restart: %d nodes, and %s", len(plan), again)
	}
	if plan, _, further := offerJoin(t, dir, anyPorts(3)); len(plan) != 3 || further.NodeName != "node3" {
		t.Errorf("with --nodes 3: %d nodes, and the next is %s", len(plan), further.NodeName)
	}
}

func TestAFurtherNodeTakesTheNextPortUnlessItIsInUse(t *testing.T) {
	next := int(netip.MustParseAddrPort(testkit.FreeAddress(t)).Port())
	var reserved reservedPorts
	defer reserved.release()
	if port, err := reserved.takeOrAny(devPorts{first: 9200}, 3, next-3); err != nil || port != next {
		t.Errorf("with port %d free: %d, %v", next, port, err)
	}
	if port, err := reserved.takeOrAny(devPorts{first: 9200}, 3, next-3); err != nil || port == next || port == 0 {
		t.Errorf("with port %d in use: %d, %v", next, port, err)
	}
}
