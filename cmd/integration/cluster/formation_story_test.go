package cluster_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/cluster"
	"jeton/cluster/peer"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// waits waits until the node reports that it waits for this.
func waits(c *nodetest.Cluster, s *nodetest.Starting, for_ string) string {
	var said string
	c.Eventually("a node to wait for "+for_, func() error {
		if s.Started() {
			return errors.Join(errors.New("its start has ended"), s.Err())
		}
		status, text := s.Readiness()
		said = text
		if status != http.StatusServiceUnavailable || !strings.Contains(text, for_) {
			return fmt.Errorf("%d %s", status, text)
		}
		return nil
	})
	return said
}

func TestNodesWithTheSameSettingsFormOneCluster(t *testing.T) {
	t.Parallel()
	for _, order := range [][]int{{0, 1, 2}, {2, 1, 0}, {1, 2, 0}} {
		t.Run(fmt.Sprint(order), func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				c := nodetest.Declare(t, 3, nodetest.Options{})
				var starting []*nodetest.Starting
				for _, i := range order {
					starting = append(starting, c.Nodes[i].Begin())
				}
				for _, s := range starting {
					s.Wait()
				}
				story.WantOneCluster(t, c, 3)
			})
		})
	}
}

func TestAMajorityOfTheListBootstrapsAndTheRestJoinsLater(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{})
		c.StartAll(c.Nodes[2], c.Nodes[1]) // without the first of the list
		before := story.WantOneCluster(t, c, 2)
		c.StartAll(c.Nodes[0])
		if after := story.WantOneCluster(t, c, 3); after != before {
			t.Errorf("the cluster was %s and is %s", before, after)
		}
	})
}

func TestOneOfThreeDoesNotBootstrapAndSaysWhy(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{})
		s := c.Nodes[0].Begin()
		said := waits(c, s, "waiting for a majority of cluster.initial_master_nodes: node1, node2 do not answer")
		if !s.Alive() {
			t.Error("a node that waits is not alive")
		}
		for _, host := range strings.Split(strings.TrimPrefix(c.Declared()[1], "discovery.seed_hosts="), ",")[1:] {
			if !strings.Contains(said, host) {
				t.Errorf("%s is not named in: %s", host, said)
			}
		}
		s.End()
		if s.Err() == nil {
			t.Error("it has bootstrapped")
		}
	})
}

// A waiting node has no certificate that could be verified, and probes do not verify one.
func TestProbesAreAnsweredOverTLSWhileANodeWaits(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{Settings: []string{"xpack.security.http.ssl.enabled=true"}})
		c.Nodes[0].Begin()
		client := &http.Client{Transport: testkit.TLSTransport(t, &tls.Config{InsecureSkipVerify: true})}
		for path, want := range map[string]int{"/livez": http.StatusOK, "/readyz": http.StatusServiceUnavailable} {
			c.Eventually(path+" to answer", func() error {
				res, err := client.Get("https://" + c.Nodes[0].ClientAddress() + path)
				if err != nil {
					return err
				}
				if res.StatusCode != want {
					err = fmt.Errorf("%s", res.Status)
				}
				return errors.Join(err, res.Body.Close())
			})
		}
	})
}

func TestADeclaredClusterRestartsWithTheSameSettings(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{})
		c.StartAll(c.Nodes...)
		before := story.WantOneCluster(t, c, 3)
		for _, n := range c.Nodes {
			n.Stop()
		}
		c.StartAll(c.Nodes...)
		if after := story.WantOneCluster(t, c, 3); after != before {
			t.Errorf("the cluster was %s and is %s", before, after)
		}
	})
}

func TestALaterNodeJoinsByHostsAndSecret(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{})
		c.StartAll(c.Nodes...)
		before := story.WantOneCluster(t, c, 3)
		c.StartAll(c.PrepareDeclared("node3")) // the same list, which does not have it
		fifth := c.PrepareDeclared("node4").Begin("cluster.initial_master_nodes=")
		fifth.Wait()
		if after := story.WantOneCluster(t, c, 5); after != before {
			t.Errorf("the cluster was %s and is %s", before, after)
		}
	})
}

func TestANodeWithAWrongSecretIsRefused(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{Settings: []string{story.AuditOn}})
		c.StartAll(c.Nodes...)
		story.WantOneCluster(t, c, 3)
		stranger := c.PrepareDeclared("node3")
		s := stranger.Begin("cluster.join_secret=" + strings.Repeat("another", 6))
		waits(c, s, "did not prove the join secret")
		s.End()
		story.InAudit(c, t, c.Nodes[0], `"authentication_failed"`, `"_join_secret"`, `"origin.type":"transport"`, `"origin.address":"127.0.0.1:`)
		for _, file := range []string{"ca.crt", "node.crt", "raft"} {
			if _, err := os.Stat(filepath.Join(stranger.Dir, "data", file)); err == nil {
				t.Errorf("it was given %s", file)
			}
		}
		if _, members := c.Leader().Voters(); members != 3 {
			t.Errorf("%d members", members)
		}
	})
}

// A machine's disk is lost, and its node starts again with the same settings.
func TestANodeThatLostItsDiskTakesOverItsName(t *testing.T) {
	t.Parallel()
	for name, pick := range map[string]func(c *nodetest.Cluster) *nodetest.Node{
		"the first of the list": func(c *nodetest.Cluster) *nodetest.Node { return c.Nodes[0] },
		"the leader":            func(c *nodetest.Cluster) *nodetest.Node { return c.Leader() },
		"a follower":            func(c *nodetest.Cluster) *nodetest.Node { return c.Follower() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				c := nodetest.Declare(t, 3, nodetest.Options{})
				c.StartAll(c.Nodes...)
				before := story.WantOneCluster(t, c, 3)
				lost := pick(c)
				previous := lost.ID()
				lost.Drop()
				lost.LoseDisk()
				c.StartAll(lost)
				if after := story.WantOneCluster(t, c, 3); after != before {
					t.Errorf("the cluster was %s and is %s", before, after)
				}
				if lost.ID() == previous {
					t.Error("it has its previous id")
				}
				for _, n := range c.Running() {
					nodes := n.Do(http.MethodGet, "/_nodes", "").Body
					if strings.Contains(nodes, previous) || !strings.Contains(nodes, lost.ID()) {
						t.Errorf("%s lists %s", n.Name, nodes)
					}
					if a := n.Do(http.MethodGet, "/_security/_authenticate", ""); a.Status != http.StatusOK {
						t.Errorf("%s: %d %s", n.Name, a.Status, a.Body)
					}
				}
			})
		})
	}
}

// Containers are created again on their volumes: the other nodes' addresses on each disk are
// wrong, and there is no leader to correct them.
// The nodes joined by token: members need no join secret to find each other.
func TestAClusterWhoseAddressesAllChangeReconnectsThroughTheSeedHosts(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		before := story.WantOneCluster(t, c, 3)
		for _, n := range c.Nodes {
			n.Drop()
		}
		c.MoveAll()
		c.StartAll(c.Nodes...)
		if after := story.WantOneCluster(t, c, 3); after != before {
			t.Errorf("the cluster was %s and is %s", before, after)
		}
		story.Healthy(t, c, "green", 1)
	})
}

func TestTheNameOfARunningNodeIsNotTakenOver(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{Tune: func(_ string, o *node.Options) { o.Timing = cluster.Timing{Unreachable: 1} }})
		c.StartAll(c.Nodes...)
		story.WantOneCluster(t, c, 3)
		second := c.PrepareDeclared("node1")
		s := second.Begin()
		waits(c, s, "the name [node1] belongs to a node that answers")
		s.End()
		story.WantOneCluster(t, c, 3)
	})
}

func TestAnInterruptedStartResumes(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{})
		for range 3 { // alone, again and again
			s := c.Nodes[1].Begin()
			waits(c, s, "waiting for a majority")
			s.End()
		}
		c.StartAll(c.Nodes...)
		story.WantOneCluster(t, c, 3)
	})
}

func TestAFreshNodeNeedsMoreThanSeedHosts(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Declare(t, 1, nodetest.Options{}).Nodes[0]
		s := n.Begin("cluster.initial_master_nodes=", "cluster.join_secret=")
		if err := s.Err(); err == nil || !strings.Contains(err.Error(), "[cluster.join_secret_file]") {
			t.Errorf("a node without the join secret: %v", err)
		}
	})
}

// The chosen node was killed; then the operator used --bootstrap on another.
func TestANodeChosenToBootstrapJoinsAClusterThatItFinds(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{Tune: func(name string, o *node.Options) { o.Bootstrap = name == "node1" }})
		write(t, c.Nodes[0], "ballot.json", ballot(begun(t, c, c.Nodes[0]), 0, true))
		c.StartAll(c.Nodes[1])
		before := story.UUID(t, c.Nodes[1])
		c.StartAll(c.Nodes[0], c.Nodes[2])
		if after := story.WantOneCluster(t, c, 3); after != before {
			t.Errorf("the cluster was %s and is %s", before, after)
		}
	})
}

// begun starts a node alone and kills it: it has an identity, but no cluster.
func begun(t *testing.T, c *nodetest.Cluster, n *nodetest.Node) (id string) {
	t.Helper()
	s := n.Begin()
	waits(c, s, "waiting for a majority")
	s.End()
	found := regexp.MustCompile(`"id":"(\w+)"`).FindStringSubmatch(testkit.ReadFile(t, filepath.Join(story.DataDir(n), "node.json")))
	if found == nil {
		t.Fatal("it has no identity")
	}
	return found[1]
}

func write(t *testing.T, n *nodetest.Node, name, text string) {
	t.Helper()
	testkit.WriteFile(t, filepath.Join(n.Dir, "data", name), text)
}

func ballot(vote string, rank int, chosen bool) string {
	return fmt.Sprintf(`{"list":["node0","node1","node2"],"vote":%q,"rank":%d,"founder":%v}`, vote, rank, chosen)
}

func TestANodeChosenToBootstrapResumesAfterAKill(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{})
		write(t, c.Nodes[1], "ballot.json", ballot(begun(t, c, c.Nodes[1]), 1, true))
		c.StartAll(c.Nodes[1]) // needs no other node: it was chosen before
		c.StartAll(c.Nodes[0], c.Nodes[2])
		story.WantOneCluster(t, c, 3)
		if _, err := os.Stat(filepath.Join(c.Nodes[1].Dir, "data", "ballot.json")); err == nil {
			t.Error("a member keeps its ballot")
		}
	})
}

func TestANodeThatHasFoundAClusterKeepsJoiningAndNeverBootstraps(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{})
		begun(t, c, c.Nodes[0])
		write(t, c.Nodes[0], "node.json", `{"format":1,"id":"abcdefghijklmnopqrstuvwxyz","phase":"joining"}`)
		joining, fresh := c.Nodes[0].Begin(), c.Nodes[1].Begin()
		waits(c, joining, "waiting for a member of the cluster that this node has met")
		waits(c, fresh, "waiting for node0, which knows of a cluster")
		joining.End()
		third := c.Nodes[2].Begin()
		fresh.Wait()
		third.Wait()
		c.StartAll(c.Nodes[0])
		story.WantOneCluster(t, c, 3)
	})
}

// Two nodes voted for the third, which was killed before it bootstrapped.
func TestAClusterFormsAfterTheChosenNodeWasKilled(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{})
		last := begun(t, c, c.Nodes[2])
		for i, n := range c.Nodes {
			if i < 2 {
				begun(t, c, n)
			}
			write(t, n, "ballot.json", ballot(last, 2, false))
		}
		c.StartAll(c.Nodes...)
		story.WantOneCluster(t, c, 3)
	})
}

func TestVotesForALostNodeAreNotCastAgain(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{})
		for _, n := range c.Nodes[:2] {
			begun(t, c, n)
			write(t, n, "ballot.json", ballot("gone", 2, false))
		}
		first, second := c.Nodes[0].Begin(), c.Nodes[1].Begin()
		waits(c, first, "start again with empty directories")
		waits(c, second, "waiting for node0")
		for _, s := range []*nodetest.Starting{first, second} {
			s.End()
		}
		for _, n := range c.Nodes[:2] { // as it was said
			n.LoseDisk()
		}
		c.StartAll(c.Nodes...)
		story.WantOneCluster(t, c, 3)
	})
}

func TestAChangedListIsRefusedAfterAVote(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{})
		write(t, c.Nodes[0], "ballot.json", ballot(begun(t, c, c.Nodes[0]), 0, false))
		s := c.Nodes[0].Begin("cluster.initial_master_nodes=node1,node0,node2")
		if err := s.Err(); err == nil || !strings.Contains(err.Error(), "has voted by") {
			t.Error(err)
		}
	})
}

func TestNodesWithDifferentListsReportIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 3, nodetest.Options{})
		one := c.Nodes[0].Begin()
		other := c.Nodes[1].Begin("cluster.initial_master_nodes=node1,node0,node2")
		waits(c, one, "cluster.initial_master_nodes is")
		waits(c, other, "cluster.initial_master_nodes is")
	})
}

func TestLocalOnlyAddressesOfAJoinTokenAreFound(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		elsewhere := []string{"10.0.0.7:9300", "node7:9300", "[fd00::7]:9300"}
		here := []string{"127.0.0.1:9300", "localhost:9300", "[::1]:9300", "0.0.0.0:9300", "[fe80::7%eth0]:9300"}
		token := peer.JoinToken{CA: "ca", ID: "id", Secret: "secret", Addresses: slices.Concat(elsewhere, here)}
		if got := node.LocalOnlyAddresses(token.Encode()); !slices.Equal(got, here) {
			t.Errorf("%v, want %v", got, here)
		}
	})
}

// On a different machine, nothing listens at the loopback addresses of a token.
func TestANodeExplainsAJoinTokenThatIsOnlyForTheClustersMachine(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var log testkit.Log
		c := nodetest.StartWith(t, 1, nodetest.Options{Tune: func(_ string, o *node.Options) { o.Logger = slog.New(slog.NewTextHandler(&log, nil)) }})
		token := c.JoinToken()
		c.Nodes[0].Stop()
		testkit.WantError(t, c.Prepare("remote").TryStartFor(3*time.Second, token), "cannot reach the cluster")
		if n := log.Count("the join token works only on the cluster's own machine"); n != 1 {
			t.Errorf("the log explains the token %d times:\n%s", n, log.String())
		}
	})
}
