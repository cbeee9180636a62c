package cluster_test

import (
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/testing/memnet"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// transferScene is a cluster of three voters, and a receiver that lacks data. The receiver is either one of
// the voters or a new node.
type transferScene struct {
	*nodetest.Cluster
	t       *testing.T
	network *memnet.Network

	sender, bystander, receiver *nodetest.Node
	starting                    *nodetest.Starting // the receiver, until its start has returned
	joinToken                   string
	loads                       []load

	valid   string   // a token that must pass
	revoked []string // tokens whose revocation was acknowledged
	created int

	mu     sync.Mutex
	link   *memnet.Link       // at which the fault has struck
	during func(memnet.Write) // called at each write after that, unless nil
}

// newTransferScene starts the voters. With snapshots, their logs keep no entry that a snapshot covers. A
// snapshot is then due after one entry for each 2 KiB of the previous snapshot, so a large one stays the newest.
func newTransferScene(t *testing.T, snapshots bool) *transferScene {
	s := &transferScene{t: t, network: testkit.Machine(t).Network.(*memnet.Network)}
	s.Cluster = nodetest.StartWith(t, 3, nodetest.Options{Tune: func(name string, o *node.Options) {
		o.Machine.Network = s.network.Host(name)
		if snapshots {
			o.Timing.SnapshotThreshold, o.Timing.TrailingLogs = 1, 1
		}
		if s.receiver != nil && name == s.receiver.Name {
			o.JoinToken = s.joinToken
		}
	}})
	for _, n := range s.Nodes {
		n.KeepAddress()
	}
	s.sender, s.bystander = s.Leader(), s.Follower()
	s.valid = story.Create(t, s.sender, "valid")
	return s
}

// stopReceiver stops a follower, and revokes a token that the follower still has.
func (s *transferScene) stopReceiver() {
	s.receiver = s.except(s.sender, s.bystander)[0]
	token := story.Create(s.t, s.sender, "missed")
	story.Answers(s.t, s.Cluster, s.receiver, http.StatusOK, story.WhoAmI, nodetest.Bearer(token))
	s.receiver.Stop()
	story.Must(s.t, s.sender, http.MethodDelete, story.Tokens+"/missed", "")
	s.revoked = append(s.revoked, token)
	// Raft builds a message before it dials, and keeps it until the dial succeeds. Let the sender use up its
	// pooled connections and begin to dial, or that message could have the entries that a snapshot is to carry.
	time.Sleep(3 * time.Second)
}

// prepareJoin makes a new node the receiver.
func (s *transferScene) prepareJoin() {
	s.joinToken, s.receiver = s.JoinToken(), s.PrepareDeclared("joining")
}

// addSnapshot stores roles, and waits until each running node has a snapshot with them.
func (s *transferScene) addSnapshot(roles, roleSize int) {
	for i := range roles {
		story.Must(s.t, s.sender, http.MethodPut, fmt.Sprint("/_security/role/large", i), story.RoleOfSize(roleSize))
	}
	for _, n := range s.Running() {
		s.Eventually("a snapshot at "+n.Name, func() error {
			if size := largestSnapshot(n); size < roles*roleSize {
				story.Create(s.t, s.sender, s.newName()) // until a snapshot is due
				time.Sleep(time.Second)
				return fmt.Errorf("the largest has %d bytes", size)
			}
			return nil
		})
	}
	s.loads = append(s.loads, load{snapshot, largestSnapshot(s.sender)})
}

// addEntries commits more entries than fit into one message.
func (s *transferScene) addEntries() {
	const count, size = 18, 16 << 10
	for range count {
		story.Must(s.t, s.sender, http.MethodPut, "/_security/role/changing", story.RoleOfSize(size))
	}
	s.loads = append(s.loads, load{entries, count * size})
}

func (s *transferScene) newName() string {
	s.created++
	return fmt.Sprint("token", s.created)
}

// except returns the other nodes, whether or not they run.
func (s *transferScene) except(nodes ...*nodetest.Node) []*nodetest.Node {
	return slices.DeleteFunc(slices.Clone(s.Nodes), func(n *nodetest.Node) bool { return slices.Contains(nodes, n) })
}

func (s *transferScene) host(n *nodetest.Node) *memnet.Host { return s.network.Host(n.Name) }

// transferUntil starts the receiver, and returns once strike was called before the first write of the stage.
func (s *transferScene) transferUntil(at stage, strike func()) {
	finder := &stageFinder{receiver: s.receiver.Name, loads: s.loads, links: map[*memnet.Link]*linkTrace{}}
	struck := make(chan struct{})
	s.network.Watch(func(w memnet.Write) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.link == nil && finder.stageOf(w) == at {
			s.link = w.Link
			strike()
			close(struck)
		}
		if s.during != nil {
			s.during(w)
		}
	})
	s.starting = s.receiver.Begin()
	select {
	case <-struck:
	case <-time.After(testkit.Patience):
		s.t.Fatalf("the transfer has not reached the stage %v", at)
	}
	synctest.Wait()
	if slices.Contains(stagesOf(snapshot, firstPart, middlePart, lastPart), at) && len(partialSnapshots(s.receiver)) == 0 {
		s.t.Fatal("the fault has missed the snapshot: the receiver is not storing one")
	}
}

// kill stops a node at once, even during its start.
func (s *transferScene) kill(n *nodetest.Node) {
	if n == s.receiver && s.starting != nil {
		s.starting.End()
		s.starting = nil
	}
	n.Drop()
}

// start starts a node again. It does not wait for the receiver, which may have to join first.
func (s *transferScene) start(n *nodetest.Node) {
	if n == s.receiver {
		s.starting = n.Begin()
	} else {
		n.Restart()
	}
}

// noticeStart makes the receiver one of the running nodes if its start has returned.
func (s *transferScene) noticeStart() {
	if s.starting != nil && s.starting.Started() {
		s.starting.Wait()
		s.starting = nil
	}
}

// wantService fails unless the majority serves at least once within each limit, for the given time. It
// returns the longest wait for service.
func (s *transferScene) wantService(majority []*nodetest.Node, since time.Time, lasting, limit time.Duration) (longest time.Duration) {
	const pause, retryPause = 6 * time.Second, 500 * time.Millisecond
	var checking sync.WaitGroup
	defer checking.Wait()
	for round, served, waitingSince := 0, since, since; ; round++ {
		s.noticeStart()
		err := s.serve(majority, majority[round%len(majority)])
		if gap := time.Since(served); gap > limit { // including the pause, in which an outage could begin
			s.t.Fatalf("the majority has not served for %s, and the limit is %s; the last error: %v", gap, limit, err)
		}
		// A receiver that is behind takes its time to refuse, which must not count as an outage.
		if receiver, revoked := s.receiver, s.revoked; receiver.Node != nil && len(revoked) > 0 {
			checking.Go(func() { s.wantNoPass(receiver, revoked[len(revoked)-1]) })
		}
		if err != nil {
			time.Sleep(retryPause)
			continue
		}
		if longest = max(longest, time.Since(waitingSince)); time.Since(since) >= lasting {
			return longest
		}
		served = time.Now()
		time.Sleep(pause)
		waitingSince = time.Now()
	}
}

// serve checks a token at each node of the majority, and creates and revokes another token at one node.
func (s *transferScene) serve(majority []*nodetest.Node, at *nodetest.Node) error {
	for _, n := range majority {
		if _, err := succeed(n, http.MethodGet, story.WhoAmI, nodetest.Bearer(s.valid)); err != nil {
			return err
		}
	}
	path := story.Tokens + "/" + s.newName()
	created, err := succeed(at, http.MethodPost, path)
	if err != nil {
		return err
	}
	if _, err := succeed(at, http.MethodDelete, path); err != nil {
		return err
	}
	token := story.BearerOf(s.t, created)
	s.revoked = append(s.revoked, token)
	for _, n := range majority {
		s.wantNoPass(n, token)
	}
	return nil
}

func succeed(n *nodetest.Node, method, path string, options ...nodetest.Option) (nodetest.Answer, error) {
	if n.Node == nil {
		return nodetest.Answer{}, fmt.Errorf("%s has not started", n.Name)
	}
	a, err := n.Try(method, path, "", options...)
	if err == nil && a.Status != http.StatusOK {
		err = fmt.Errorf("%s %s at %s: %d %s", method, path, n.Name, a.Status, a.Body)
	}
	return a, err
}

func (s *transferScene) wantNoPass(n *nodetest.Node, token string) {
	if _, err := succeed(n, http.MethodGet, story.WhoAmI, nodetest.Bearer(token)); err == nil {
		s.t.Errorf("a revoked token passes at %s", n.Name)
	}
}

// wantRecovery waits until every node has caught up and has no partial snapshot. The cluster compares the
// states when the test ends.
func (s *transferScene) wantRecovery() {
	if s.starting != nil {
		s.starting.Wait()
	}
	for _, n := range s.Nodes {
		s.Eventually(n.Name+" to catch up", func() error {
			s.wantNoPass(n, s.revoked[0])
			_, err := succeed(n, http.MethodGet, story.WhoAmI, nodetest.Bearer(s.valid))
			return err
		})
		for _, token := range s.revoked {
			s.wantNoPass(n, token)
		}
		s.Eventually(n.Name+" to have no partial snapshot", func() error {
			if partial := partialSnapshots(n); len(partial) > 0 {
				return fmt.Errorf("it has %s", partial)
			}
			return nil
		})
	}
}

func snapshotDir(n *nodetest.Node) fs.FS {
	return os.DirFS(filepath.Join(story.DataDir(n), "raft", "snapshots"))
}

func partialSnapshots(n *nodetest.Node) []string {
	names, _ := fs.Glob(snapshotDir(n), "*.tmp") // the pattern is valid
	return names
}

// largestSnapshot returns the size of the node's largest complete snapshot, or 0.
func largestSnapshot(n *nodetest.Node) (size int) {
	names, _ := fs.Glob(snapshotDir(n), "*/state.bin") // the pattern is valid
	for _, name := range names {
		if info, err := fs.Stat(snapshotDir(n), name); err == nil && !strings.Contains(name, ".tmp") {
			size = max(size, int(info.Size()))
		}
	}
	return size
}
