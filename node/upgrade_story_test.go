package node_test

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// levels are the feature levels of a cluster and of its nodes, by name, as a node reports them.
func levels(t *testing.T, n *nodetest.Node) (cluster int, nodes map[string]int) {
	t.Helper()
	var body struct {
		Level int `json:"level"`
		Nodes []struct {
			Name  string `json:"name"`
			Level int    `json:"level"`
		} `json:"nodes"`
	}
	a := n.Do(http.MethodGet, "/_jeton/nodes", "")
	story.Decode(t, a.Body, &body)
	nodes = map[string]int{}
	for _, m := range body.Nodes {
		nodes[m.Name] = m.Level
	}
	return body.Level, nodes
}

func waitLevel(c *nodetest.Cluster, level int) {
	for _, n := range c.Running() {
		c.Eventually(fmt.Sprintf("%s at level %d", n.Name, level), func() error {
			var now struct{ Level int }
			a := n.Do(http.MethodGet, "/_jeton/nodes", "")
			if err := json.Unmarshal([]byte(a.Body), &now); err != nil || now.Level != level {
				return fmt.Errorf("it is at %d: %v", now.Level, err)
			}
			return nil
		})
	}
}

// nextLevel is the feature level of a later release.
const nextLevel = fsm.Level + 1

// newerNodes makes the named nodes behave like that release.
type newerNodes map[string]bool

func (r newerNodes) tune(name string, o *node.Options) {
	if r[name] {
		o.Level = nextLevel
	}
}

// later is an entry of that release.
func later(t *testing.T) []byte {
	t.Helper()
	record := fsm.Record{Kind: "later", Name: "later", Fields: fsm.Fields{Level: nextLevel, JSON: []byte(`{}`)}}
	entry, err := fsm.Encode(fsm.Proposal{ID: "later", Command: &fsm.PutRecord{Record: record}})
	if err != nil {
		t.Fatal(err)
	}
	return entry
}

func TestAClusterUsesANewFeatureOnceEveryMemberSupportsIt(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		newer := newerNodes{"node3": true}
		c := nodetest.StartWith(t, 3, nodetest.Options{Tune: newer.tune})
		before := story.Create(t, c.Nodes[0], "before")
		for _, n := range c.Nodes[:2] {
			newer[n.Name] = true
			n.Stop()
			n.RestartAtSameAddress()
		}
		c.WaitReady()
		cluster, nodes := levels(t, c.Nodes[0])
		if cluster != fsm.Level || nodes["node0"] != nextLevel || nodes["node1"] != nextLevel || nodes["node2"] != fsm.Level {
			t.Errorf("cluster at %d, nodes at %v; want %d, and node2 alone at that level", cluster, nodes, fsm.Level)
		}
		for _, n := range c.Nodes[:2] { // the leader's own word, by whatever way it is asked
			if err := n.Commit(t.Context(), later(t)); !errors.Is(err, auth.ErrUpgradeFirst) && !strings.Contains(fmt.Sprint(err), "upgrade") {
				t.Errorf("a command that one of them does not know, at %s: %v", n.Name, err)
			}
		}

		c.Add()

		newer["node2"] = true
		c.Nodes[2].Stop()
		c.Nodes[2].RestartAtSameAddress()
		waitLevel(c, nextLevel)
		c.WaitReady()
		if err := c.Nodes[0].Commit(t.Context(), later(t)); err != nil {
			t.Errorf("that command, now that all know it: %v", err)
		}
		for _, n := range c.Nodes {
			story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(before)), "a token from before, at "+n.Name)
			story.Create(t, n, "after-"+n.Name)
		}

		late := c.Prepare("late")
		if err := late.TryStart(c.JoinToken()); err == nil || !strings.Contains(err.Error(), fmt.Sprintf("feature level %d", nextLevel)) {
			t.Errorf("a node of an earlier release: %v, want a refusal that names the level", err)
		}
	})
}

// After an upgrade, the earlier release cannot run the node, and says so.
func TestANodeOfAnEarlierReleaseDoesNotFollowAnUpgradedCluster(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		newer := newerNodes{"node0": true, "node1": true, "node2": true}
		c := nodetest.StartWith(t, 3, nodetest.Options{Tune: newer.tune})
		waitLevel(c, nextLevel)
		n := c.Follower()
		n.Stop()
		newer[n.Name] = false
		err := n.TryStart("")
		if err == nil { // it stops as soon as it comes to what it does not know
			<-n.Done()
			err = n.Err()
			n.Stop()
		}
		if !errors.Is(err, fsm.ErrUnreadable) || !strings.Contains(err.Error(), "run a newer release") {
			t.Errorf("it ended with %v, want ErrUnreadable and what to do", err)
		}
		newer[n.Name] = true
		n.Restart()
		c.WaitReady()
	})
}

// oldCluster is the data of a cluster that an earlier release has written.
type oldCluster struct {
	*nodetest.Cluster
	t *testing.T
	// The credentials in it.
	Elastic, Ada, Before, After, Deleted, OAuth, File string
}

func releases(t *testing.T) []string {
	t.Helper()
	dirs, err := filepath.Glob("testdata/releases/*/one.json")
	if err != nil || len(dirs) == 0 {
		t.Fatalf("no golden directories: %v", err)
	}
	for i, path := range dirs {
		dirs[i] = filepath.Dir(path)
	}
	return dirs
}

// unpack restores the data of the cluster. Each node gets a new address, which is in the other
// nodes' address books.
func unpack(t *testing.T, release, kind string) *oldCluster {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(release, kind+".json"))
	if err != nil {
		t.Fatal(err)
	}
	g := &oldCluster{t: t}
	if err := json.Unmarshal(data, g); err != nil {
		t.Fatal(err)
	}
	archives, err := filepath.Glob(filepath.Join(release, kind+"-node*.tar.gz"))
	if err != nil || len(archives) == 0 {
		t.Fatalf("no archives: %v", err)
	}
	g.Cluster = nodetest.StartWith(t, 0, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}, Gates: true})
	g.Password = g.Elastic
	for i, archive := range archives {
		n := g.Prepare(fmt.Sprintf("node%d", i))
		extract(t, archive, n.Dir)
	}
	g.tellAddresses()
	return g
}

// tellAddresses writes the nodes' new addresses into each address book.
func (g *oldCluster) tellAddresses() {
	g.t.Helper()
	now := map[string]string{}
	for _, n := range g.Nodes {
		var identity struct{ ID string }
		g.readJSON(filepath.Join(n.Dir, "data", "node.json"), &identity)
		now[identity.ID] = n.Gate()
	}
	for _, n := range g.Nodes {
		path := filepath.Join(n.Dir, "data", "raft", "peers.json")
		var book map[string]any
		g.readJSON(path, &book)
		for id, where := range book["nodes"].(map[string]any) {
			where.(map[string]any)["address"] = now[id]
		}
		data, err := json.Marshal(book)
		if err == nil {
			err = os.WriteFile(path, data, 0o600)
		}
		if err != nil {
			g.t.Fatal(err)
		}
	}
}

func (g *oldCluster) readJSON(path string, into any) {
	g.t.Helper()
	story.Decode(g.t, testkit.ReadFile(g.t, path), into)
}

func extract(t *testing.T, archive, dir string) {
	t.Helper()
	f, err := os.Open(archive)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	for in := tar.NewReader(unzipped); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, filepath.FromSlash(h.Name))
		if h.Typeflag == tar.TypeDir {
			err = os.MkdirAll(path, 0o700)
		} else {
			var data []byte
			if data, err = io.ReadAll(in); err == nil {
				err = os.WriteFile(path, data, 0o600)
			}
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// wantAll checks, at every node, each credential in the data.
func (g *oldCluster) wantAll() {
	g.t.Helper()
	for _, n := range g.Running() {
		for what, token := range map[string]string{"a token of the snapshot": g.Before, "a token of the log": g.After} {
			story.WantStatus(g.t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(token)), what+" at "+n.Name)
		}
		for what, token := range map[string]string{"a deleted token": g.Deleted, "an expired access token": g.OAuth} {
			story.WantStatus(g.t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(token)), what+" at "+n.Name)
		}
		ada := fmt.Sprintf(`{"grant_type":"password","username":"ada","password":%q}`, g.Ada)
		story.WantStatus(g.t, http.StatusOK, n.Do(http.MethodPost, "/_security/oauth2/token", ada), "a grant to a user, at "+n.Name)
		a := n.Do(http.MethodGet, "/_cluster/settings?flat_settings=true", "")
		if persistent, _ := a.JSON(g.t)["persistent"].(map[string]any); persistent["auth.lease"] != "3s" {
			g.t.Errorf("settings at %s: %s", n.Name, a.Body)
		}
	}
	story.WantStatus(g.t, http.StatusOK, g.Nodes[0].Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(g.File)), "a file token")
}

func TestANodeStartsFromTheDataDirectoriesOfEveryRelease(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	for _, release := range releases(t) {
		for _, kind := range []string{"one", "three"} {
			t.Run(filepath.Base(release)+"/"+kind, func(t *testing.T) {
				testkit.Virtual(t, func(t *testing.T) {
					g := unpack(t, release, kind)
					g.restart()
					waitLevel(g.Cluster, fsm.Level)
					g.wantAll()
					story.WantStatus(t, http.StatusOK, g.Nodes[0].Do(http.MethodDelete, story.Tokens+"/after", ""), "delete of a token of the release")
					for _, n := range g.Nodes {
						story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(g.After)), "the deleted token at "+n.Name)
					}
					g.After = story.Create(t, g.Nodes[0], "after")
					for _, n := range g.Nodes {
						n.Stop()
					}
					g.restart()
					waitLevel(g.Cluster, fsm.Level)
					g.wantAll()
				})
			})
		}
	}
}

func (g *oldCluster) restart() {
	for _, n := range g.Nodes {
		n.Restart()
	}
	g.WaitReady()
}
