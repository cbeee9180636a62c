package node_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// secretsOf returns the CA's key, hashes of tokens and users, and the first password, as they are
// in a member's files.
func secretsOf(t *testing.T, c *nodetest.Cluster, n *nodetest.Node) map[string]string {
	t.Helper()
	state := node.StateText(n.Node)
	secrets := map[string]string{"the first password": c.Password}
	for what, pattern := range map[string]string{
		"the CA's key": `BEGIN PRIVATE KEY-----\\n([^\\]+)`,
		"a hash":       `"hash":"([^"]+)"`,
	} {
		found := regexp.MustCompile(pattern).FindAllStringSubmatch(state, -1)
		if len(found) == 0 {
			t.Fatalf("%s is not in the state", what)
		}
		for i, f := range found {
			secrets[fmt.Sprint(what, " ", i)] = f[1]
		}
	}
	return secrets
}

// holders are the files in the node's data directory that contain the text.
func holders(t *testing.T, n *nodetest.Node, text string) (files []string) {
	t.Helper()
	err := filepath.WalkDir(story.DataDir(n), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if bytes.Contains(content, []byte(text)) {
			files = append(files, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func wantErased(t *testing.T, n *nodetest.Node, secrets map[string]string) {
	t.Helper()
	for what, text := range secrets {
		if files := holders(t, n, text); len(files) > 0 {
			t.Errorf("%s is still on the disk of %s: %v", what, n.Name, files)
		}
	}
	if files := holders(t, n, "PRIVATE KEY"); len(files) > 0 {
		t.Errorf("a private key is still on the disk of %s: %v", n.Name, files)
	}
	if err := n.TryStart(""); err == nil || !strings.Contains(err.Error(), "was removed from its cluster") {
		t.Errorf("%s starts again: %v", n.Name, err)
	}
	if _, err := node.Recover(t.Context(), story.RecoverOptions(n)); err == nil || !strings.Contains(err.Error(), "was removed from its cluster") {
		t.Errorf("%s is recovered: %v", n.Name, err)
	}
}

func waitDone(t *testing.T, n *nodetest.Node) {
	t.Helper()
	select {
	case <-n.Done():
	case <-time.After(nodetest.Patience):
		t.Fatal(n.Name, " was removed and still runs")
	}
	n.Stop()
}

// withFirstPassword starts a cluster with a random first password.
func withFirstPassword(t *testing.T) *nodetest.Cluster {
	t.Helper()
	c := nodetest.StartWith(t, 3, nodetest.Options{Tune: func(_ string, o *node.Options) { o.Password = "" }})
	c.Password = strings.TrimSpace(onDisk(t, c.Nodes[0], "initial_password"))
	story.Create(t, c.Nodes[0], "token1")
	return c
}

func TestTheDiskOfARemovedNodeHoldsNoSecret(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := withFirstPassword(t)
		removed, left, last := c.Nodes[0], c.Nodes[1], c.Nodes[2]
		secrets := secretsOf(t, c, removed)
		for what, text := range secrets {
			if len(holders(t, removed, text)) == 0 {
				t.Errorf("%s is not on the disk of a member: this test would not find it", what)
			}
		}
		story.WantStatus(t, http.StatusOK, last.Do(http.MethodDelete, story.Members+"/"+removed.Name, ""), "remove")
		waitDone(t, removed)
		wantErased(t, removed, secrets)
		story.WantStatus(t, http.StatusOK, left.Do(http.MethodPost, story.Members+"/_local/_leave", ""), "leave")
		waitDone(t, left)
		wantErased(t, left, secrets)
	})
}

func TestANodeThatWasRemovedWhileDownErasesItselfAtItsNextStart(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := withFirstPassword(t)
		gone, other := c.Nodes[0], c.Nodes[1]
		secrets := secretsOf(t, c, gone)
		gone.Stop()
		story.WantStatus(t, http.StatusOK, other.Do(http.MethodDelete, story.Members+"/"+gone.Name, ""), "remove")
		gone.Restart()
		waitDone(t, gone)
		wantErased(t, gone, secrets)
	})
}

// A removed node first saves that it was removed.
func TestAnInterruptedErasureIsFinishedByTheNextStart(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := withFirstPassword(t)
		gone := c.Nodes[0]
		secrets, id := secretsOf(t, c, gone), gone.ID()
		gone.Stop()
		identity := fmt.Sprintf(`{"format":2,"id":%q,"phase":"removed"}`, id)
		if err := os.WriteFile(filepath.Join(story.DataDir(gone), "node.json"), []byte(identity), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Remove(filepath.Join(story.DataDir(gone), "node.key")); err != nil {
			t.Fatal(err)
		}
		if err := gone.TryStart(""); err == nil {
			t.Error("half a directory starts")
		}
		wantErased(t, gone, secrets)
	})
}

// The node cannot verify that it was removed, so it keeps its data.
func TestARemovedNodeThatTrustsNoMemberSaysWhatToDo(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		gone, other := c.Follower(), c.Leader()
		gone.Stop()
		story.WantStatus(t, http.StatusOK, other.Do(http.MethodDelete, story.Members+"/"+gone.Name, ""), "remove")
		previous := caOf(t, other)
		rotate(t, c, other, "")
		wantOneCA(t, c, previous)
		gone.Restart()
		c.Eventually("the node to say what to do", func() error {
			a := gone.Do(http.MethodGet, "/readyz", "")
			if a.Status != http.StatusServiceUnavailable || !strings.Contains(a.Body, "delete its path.data") {
				return fmt.Errorf("%d %s", a.Status, a.Body)
			}
			return nil
		})
		gone.Stop()
		if onDisk(t, gone, "node.key") == "" {
			t.Error("its key is gone")
		}
	})
}

// neverGreenWithout polls the nodes for the cluster's health. It may be green only if there are
// the given number of voters and the lost node is not one of them. The returned function stops
// the polling.
func neverGreenWithout(t *testing.T, voters int, lost string, nodes []*nodetest.Node) (end func()) {
	t.Helper()
	done := make(chan struct{})
	var asking sync.WaitGroup
	for _, n := range nodes {
		asking.Go(func() {
			for answers := 1; ; answers++ {
				select {
				case <-done:
					t.Logf("%s has answered %d times", n.Name, answers)
					return
				case <-time.After(time.Millisecond): // the nodes need the processor too
				}
				a, err := n.Try(http.MethodGet, story.ClusterHealth, "")
				if err != nil || a.Status != http.StatusOK || a.JSON(t)["status"] != "green" {
					continue
				}
				members, err := n.Try(http.MethodGet, story.Members, "")
				var body struct{ Nodes []struct{ ID, Role string } }
				if err != nil || json.Unmarshal([]byte(members.Body), &body) != nil {
					continue
				}
				vote := 0
				for _, m := range body.Nodes {
					if m.Role == "voter" && m.ID != lost {
						vote++
					}
				}
				if vote != voters {
					t.Errorf("%s says %s, and %d of %d vote: %s", n.Name, a.Body, vote, voters, members.Body)
				}
			}
		})
	}
	end = sync.OnceFunc(func() {
		close(done)
		asking.Wait()
	})
	t.Cleanup(end) // before the nodes stop, if the test fails
	return end
}

// If the health is green too early, an operator may replace the next node and lose the majority
// permanently.
func TestNoAnswerIsGreenWhileALostNodeIsReplaced(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		for _, size := range []int{3, 4} {
			c := nodetest.Declare(t, size, nodetest.Options{})
			c.StartAll(c.Nodes...)
			story.WantOneCluster(t, c, size)
			story.Healthy(t, c, "green", 1)
			lost := c.Follower()
			previous := lost.ID()
			lost.Drop()
			lost.LoseDisk()
			story.Healthy(t, c, "yellow", 0)
			end := neverGreenWithout(t, size, previous, c.Running())
			c.StartAll(lost)
			story.Healthy(t, c, "green", 1)
			end()
		}
	})
}

func TestNoAnswerIsGreenBetweenARemovalAndTheJoinOfTheReplacement(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		story.Healthy(t, c, "green", 1)
		gone := c.Follower()
		previous := gone.ID()
		gone.Stop()
		story.Healthy(t, c, "yellow", 0)
		end := neverGreenWithout(t, 3, previous, c.Running())
		story.WantStatus(t, http.StatusOK, c.Leader().Do(http.MethodDelete, story.Members+"/"+gone.Name, ""), "remove")
		story.Must(t, c.Leader(), http.MethodPost, "/_jeton/leadership/_transfer", "") // the next leader knows it too
		if err := os.RemoveAll(gone.Dir + "/data"); err != nil {
			t.Fatal(err)
		}
		if err := gone.TryStart(c.JoinToken()); err != nil {
			t.Fatal(err)
		}
		story.Healthy(t, c, "green", 1)
		end()
	})
}

func TestAClusterThatWasMadeSmallerIsGreenAgainAfterAWhile(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Tune: func(_ string, o *node.Options) { o.Timing.Replacement = 8 * time.Second }})
		story.Healthy(t, c, "green", 1)
		gone := c.Follower()
		story.WantStatus(t, http.StatusOK, c.Leader().Do(http.MethodDelete, story.Members+"/"+gone.Name, ""), "remove")
		gone.Stop()
		story.Healthy(t, c, "yellow", 0)
		story.Healthy(t, c, "green", 0)
	})
}

func TestADemotionLeavesNoVoterToReplace(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 5)
		story.Healthy(t, c, "green", 2)
		story.Vote(t, c.Nodes[0], c.Nodes[3].Name, "_demote")
		story.Vote(t, c.Nodes[0], c.Nodes[4].Name, "_demote")
		story.Healthy(t, c, "green", 1)

		// The read replicas do not hide a voter that is missing.
		gone := c.Nodes[2]
		story.WantStatus(t, http.StatusOK, c.Nodes[0].Do(http.MethodDelete, story.Members+"/"+gone.Name, ""), "remove")
		gone.Stop()
		testkit.Eventually(t, "the missing voter to be reported", func() bool {
			return strings.Contains(c.Nodes[0].Do(http.MethodGet, story.ClusterHealth, "").Body, "a voter was removed and has not been replaced")
		})
	})
}
