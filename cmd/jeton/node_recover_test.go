package main

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node"
)

func TestRecoverNeedsTheDiskOfAMember(t *testing.T) {
	dir := t.TempDir()
	before, err := os.Stat(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{}, {"--confirm"}} {
		args = append([]string{"node", "recover", "--config", dir, "-E", "path.data=" + dir}, args...)
		jeton(t, nil, "", args...).expect(t, exitFailed, "", "is not the data directory of a member")
	}
	if after, err := os.Stat(dir); err != nil || after.Mode() != before.Mode() { // it could be /etc
		t.Errorf("the directory was %v, and is %v, %v", before.Mode(), after.Mode(), err)
	}
	jeton(t, nil, "", "node", "recover", "node1").expect(t, exitUsage, "", "unknown command")
}

// recoverNode runs `jeton node recover` on the data directory of the node.
func recoverNode(p *process, flags ...string) outcome {
	p.T.Helper()
	return finish(p.T, command(p.T, append([]string{"node", "recover",
		"--config", filepath.Join(p.Dir, "config"), "-E", "path.data=" + filepath.Join(p.Dir, "data")}, flags...)...))
}

func TestRecoverAfterLosingTwoOfThreeMachines(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	nodes := startThree(t)
	url := nodes[0].Ready()
	bearer := mustClient(t, url, "token", "create", fleetServer, "kept")
	running := recoverNode(nodes[0])
	running.expect(t, exitFailed, "", "in use")
	for _, p := range nodes {
		p.Kill()
	}

	looked := recoverNode(nodes[0], "-o", "json")
	var held struct{ Survivor *node.Survivor }
	if err := json.Unmarshal([]byte(looked.stdout), &held); err != nil || held.Survivor == nil || len(held.Survivor.Members) != 3 {
		t.Fatalf("%+v: %v", looked, err)
	}
	done := recoverNode(nodes[0], "--confirm")
	if done.code != exitOK || !strings.Contains(done.stderr, "waiting") || !strings.Contains(done.stderr, "never acknowledged") {
		t.Fatalf("%+v", done)
	}
	again := recoverNode(nodes[0], "--confirm")
	if again.code != exitOK || !strings.Contains(again.stdout, "this disk was already recovered as cluster ") || strings.Contains(again.stderr, "waiting") {
		t.Errorf("a second time: %+v", again)
	}
	nodes[0].Start()
	url = nodes[0].Ready()
	if status, body, err := send(http.MethodGet, url+authenticate, bearer); err != nil || status != http.StatusOK {
		t.Errorf("the token that was acknowledged: %d %s %v", status, body, err)
	}
	if err := os.RemoveAll(filepath.Join(nodes[1].Dir, "data")); err != nil {
		t.Fatal(err)
	}
	nodes[1].Start("--join", mustClient(t, url, "node", "join-token"))
	if status, body, err := send(http.MethodGet, nodes[1].Ready()+authenticate, bearer); err != nil || status != http.StatusOK {
		t.Errorf("the token at a new node: %d %s %v", status, body, err)
	}
}

func TestRecoverHasNoClientFlags(t *testing.T) {
	if o := jeton(t, nil, "", "node", "recover", "--help"); o.code != exitOK || strings.Contains(o.stdout, "--password-file") || !strings.Contains(o.stdout, "--confirm") {
		t.Errorf("%+v", o)
	}
	if o := jeton(t, nil, "", "node", "list", "--help"); !strings.Contains(o.stdout, "--password-file") {
		t.Errorf("%+v", o)
	}
}
