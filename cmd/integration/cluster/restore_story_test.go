package cluster_test

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/internal/testing/history"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// listing returns the records with this outcome in the answer to a restore.
func listing(t *testing.T, a nodetest.Answer, kind, what string) []string {
	t.Helper()
	records, _ := a.JSON(t)["records"].([]any)
	for _, r := range records {
		r := r.(map[string]any)
		if r["kind"] != kind || r["what"] != what {
			continue
		}
		var names []string
		for _, name := range r["names"].([]any) {
			names = append(names, name.(string))
		}
		return names
	}
	return nil
}

func wantNamed(t *testing.T, a nodetest.Answer, kind, what string, want ...string) {
	t.Helper()
	if got := listing(t, a, kind, what); !slices.Equal(got, want) {
		t.Errorf("%s %s: %q, want %q; %s", kind, what, got, want, a.Body)
	}
}

// atEveryNode checks the answer to the first request with a credential at each node.
func atEveryNode(t *testing.T, c *nodetest.Cluster, what string, credential nodetest.Option, want int) {
	t.Helper()
	for _, n := range c.Running() {
		if a := n.Do(http.MethodGet, story.WhoAmI, "", credential); a.Status != want {
			t.Errorf("%s at %s: %d, want %d; %s", what, n.Name, a.Status, want, a.Body)
		}
	}
}

const fleetTokens = "elastic/fleet-server/"

func rotated(t *testing.T, n *nodetest.Node, name string) nodetest.Option {
	t.Helper()
	return nodetest.Bearer(story.BearerOf(t, story.Must(t, n, http.MethodPost, story.Tokens+"/"+name+"/_rotate", `{"grace_period":"0"}`)))
}

// Credentials that were revoked after the backup stay revoked, those that were created after it
// are gone, and those that are in both always work: on three nodes, under traffic.
func TestARestoreUnderTrafficRevokesAndKeepsWhatItReports(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := story.WithTokenService(t)
		story.Leased(t, c)
		first, second := c.Nodes[0], c.Nodes[1]
		kept, deleted, turned := nodetest.Bearer(story.Create(t, first, "kept")), nodetest.Bearer(story.Create(t, first, "deleted")), nodetest.Bearer(story.Create(t, first, "turned"))
		previous, disabled, gone := user(t, first, "changes"), user(t, first, "disabled"), user(t, first, "gone")
		access := accessToken(t, first, "holder")
		backup := story.SavedBackup(t, second)

		story.Must(t, first, http.MethodDelete, story.Tokens+"/deleted", "")
		newSecret := rotated(t, first, "turned")
		story.Must(t, first, http.MethodPut, "/_security/user/changes/_password", `{"password":"another-password"}`)
		story.Must(t, first, http.MethodPut, "/_security/user/disabled/_disable", "")
		story.Must(t, first, http.MethodDelete, "/_security/user/gone", "")
		story.Must(t, first, http.MethodDelete, story.OAuth, `{"username":"holder"}`)
		late, lateUser := nodetest.Bearer(story.Create(t, first, "late")), user(t, first, "late")
		story.Must(t, first, http.MethodDelete, "/_security/role/holder", "")

		traffic := using(t, c, map[string]nodetest.Option{"kept": kept, "turned": newSecret, "late": late})
		var a nodetest.Answer
		traffic.revoking("late", func() {
			a = story.Must(t, second, http.MethodPost, story.RestorePath+"?id=r1", backup, story.Confirmed)
		})
		atEveryNode(t, c, "made after the backup", late, http.StatusUnauthorized)
		atEveryNode(t, c, "a user made after the backup", lateUser, http.StatusUnauthorized)
		atEveryNode(t, c, "deleted since", deleted, http.StatusUnauthorized)
		atEveryNode(t, c, "the secret before a rotation", turned, http.StatusUnauthorized)
		atEveryNode(t, c, "the secret since a rotation", newSecret, http.StatusOK)
		atEveryNode(t, c, "an earlier password", previous, http.StatusUnauthorized)
		atEveryNode(t, c, "the password since", story.As("changes", "another-password"), http.StatusOK)
		atEveryNode(t, c, "disabled since", disabled, http.StatusUnauthorized)
		atEveryNode(t, c, "a user deleted since", gone, http.StatusUnauthorized)
		atEveryNode(t, c, "invalidated since", access, http.StatusUnauthorized)
		traffic.check()

		wantNamed(t, a, "service_token", "stays_revoked", fleetTokens+"deleted")
		wantNamed(t, a, "service_token", "stays_as_is", fleetTokens+"turned")
		wantNamed(t, a, "service_token", "dropped", fleetTokens+"late")
		wantNamed(t, a, "user", "stays_revoked", "gone")
		wantNamed(t, a, "user", "stays_as_is", "changes", "disabled")
		wantNamed(t, a, "user", "dropped", "late")
		wantNamed(t, a, "role", "stays_revoked", "holder")
		wantNamed(t, a, "role", "dropped", "late")
		if by := a.Header.Get(confirmed); by != "3/3" {
			t.Errorf("confirmed by %q", by)
		}
		if again := story.Must(t, first, http.MethodPost, story.RestorePath+"?id=r1", backup, story.Confirmed).Body; again == "" || !strings.Contains(again, `"id":"r1"`) {
			t.Errorf("a second time: %s", again)
		}
		if last := story.Must(t, first, http.MethodGet, story.RestorePath+"/r1", "").JSON(t); fmt.Sprint(last["records"]) != fmt.Sprint(a.JSON(t)["records"]) {
			t.Errorf("looked up: %v", last)
		}
	})
}

// traffic uses credentials at all nodes, and records the answers to check the revocation and
// creation guarantees.
type traffic struct {
	t       *testing.T
	log     *history.Recorder
	stop    chan struct{}
	clients sync.WaitGroup
	seen    sync.Map // a client's name, once it has been answered
}

// using starts to use the credentials, which must exist.
func using(t *testing.T, c *nodetest.Cluster, credentials map[string]nodetest.Option) *traffic {
	began := time.Now()
	r := &traffic{t: t, log: history.NewRecorder(func() time.Duration { return time.Since(began) }), stop: make(chan struct{})}
	for key, credential := range credentials {
		r.log.Begin(history.Op{Kind: history.Create, Key: key}).Finish(history.OK)
		for _, n := range c.Nodes {
			r.clients.Go(func() { r.use(n, key, credential) })
		}
	}
	c.Eventually("an answer to each client", func() error {
		for key := range credentials {
			for _, n := range c.Nodes {
				if _, answered := r.seen.Load(key + n.Name); !answered {
					return fmt.Errorf("none for %s at %s", key, n.Name)
				}
			}
		}
		return nil
	})
	return r
}

func (r *traffic) use(n *nodetest.Node, key string, credential nodetest.Option) {
	for {
		select {
		case <-r.stop:
			return
		default:
		}
		call := r.log.Begin(history.Op{Kind: history.Authenticate, Key: key, Node: n.Name})
		a, err := n.Try(http.MethodGet, story.WhoAmI, "", credential)
		switch {
		case err == nil && a.Status == http.StatusOK:
			call.Finish(history.OK)
		case err == nil && a.Status == http.StatusUnauthorized:
			call.Finish(history.Refused)
		default:
			r.t.Errorf("%s at %s: %d %s %v", key, n.Name, a.Status, a.Body, err)
			call.Finish(history.CannotKnow)
		}
		r.seen.Store(key+n.Name, true)
	}
}

// revoking records a call as the revocation of a key.
func (r *traffic) revoking(key string, call func()) {
	op := r.log.Begin(history.Op{Kind: history.Delete, Key: key})
	call()
	op.Finish(history.OK)
}

func (r *traffic) check() {
	r.t.Helper()
	close(r.stop)
	r.clients.Wait()
	for _, v := range history.Check(r.log.Ops()) {
		r.t.Error(v)
	}
}

func TestOnRequestARestoreBringsRevokedCredentialsBackAndNamesThem(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n := c.Nodes[0]
		deleted, turned := nodetest.Bearer(story.Create(t, n, "deleted")), nodetest.Bearer(story.Create(t, n, "turned"))
		gone := user(t, n, "gone")
		backup := story.SavedBackup(t, n)
		story.Must(t, n, http.MethodDelete, story.Tokens+"/deleted", "")
		newSecret := rotated(t, n, "turned")
		story.Must(t, n, http.MethodDelete, "/_security/user/gone", "")
		elastic := "/_security/user/elastic/_password"
		story.Must(t, n, http.MethodPut, elastic, `{"password":"another-password"}`)

		dry := story.Must(t, n, http.MethodPost, story.RestorePath+"?bring_back&dry_run", backup, story.As("elastic", "another-password"))
		atEveryNode(t, c, "deleted, before", deleted, http.StatusUnauthorized)
		a := story.Must(t, n, http.MethodPost, story.RestorePath+"?bring_back", backup, story.As("elastic", "another-password"), story.Confirmed)
		for _, answer := range []nodetest.Answer{dry, a} {
			wantNamed(t, answer, "service_token", "returned", fleetTokens+"deleted")
			wantNamed(t, answer, "service_token", "overwritten", fleetTokens+"turned")
			wantNamed(t, answer, "user", "returned", "gone")
		}
		if got := a.JSON(t)["elastic_password"]; got != "kept" {
			t.Errorf("the password of elastic: %v", got)
		}
		atEveryNode(t, c, "deleted", deleted, http.StatusOK)
		atEveryNode(t, c, "the secret before the rotation", turned, http.StatusOK)
		atEveryNode(t, c, "the secret since the rotation", newSecret, http.StatusUnauthorized)
		atEveryNode(t, c, "the user", gone, http.StatusOK)
		atEveryNode(t, c, "elastic's password since", story.As("elastic", "another-password"), http.StatusOK)
		c.Password = "another-password"
	})
}

// The first restore into a new cluster restores everything, and says so: the new cluster does not
// know what was revoked. A second restore could undo a revocation, so it must be asked to.
func TestABackupOfAnotherClusterIsRestoredCompletelyOnce(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		old := nodetest.Start(t, 1)
		kept, deleted := nodetest.Bearer(story.Create(t, old.Nodes[0], "kept")), nodetest.Bearer(story.Create(t, old.Nodes[0], "deleted"))
		backup := story.SavedBackup(t, old.Nodes[0])

		c := nodetest.Start(t, 3)
		story.Leased(t, c)
		first := story.Must(t, c.Follower(), http.MethodPost, story.RestorePath, backup).JSON(t)
		if first["foreign"] != true || first["ca"] != "kept" {
			t.Errorf("%v", first)
		}
		atEveryNode(t, c, "a token of the other cluster", kept, http.StatusOK)
		atEveryNode(t, c, "one more", deleted, http.StatusOK)

		story.Must(t, c.Nodes[0], http.MethodDelete, story.Tokens+"/deleted", "")
		story.WantStatus(t, http.StatusConflict, c.Nodes[1].Do(http.MethodPost, story.RestorePath, backup, story.Confirmed), "the second restore")
		atEveryNode(t, c, "deleted since", deleted, http.StatusUnauthorized)
		atEveryNode(t, c, "the other", kept, http.StatusOK)
	})
}

// manyTokens makes the backup large enough for several log entries.
func manyTokens(t *testing.T, n *nodetest.Node) {
	t.Helper()
	metadata := strings.Repeat("m", 16000)
	for i := range 50 {
		story.Must(t, n, http.MethodPost, story.Tokens+"/"+fmt.Sprint("t", i), `{"metadata":{"m":"`+metadata+`"}}`)
	}
}

// slowly sends a backup, but holds back its end until the test releases it.
type slowly struct {
	answer chan nodetest.Answer
	err    chan error
	rest   string
	pipe   *io.PipeWriter
}

func restoreSlowly(t *testing.T, n *nodetest.Node, id, backup string) *slowly {
	t.Helper()
	body, pipe := io.Pipe()
	s := &slowly{answer: make(chan nodetest.Answer, 1), err: make(chan error, 1), rest: backup[len(backup)-100:], pipe: pipe}
	go func() {
		a, err := n.Try(http.MethodPost, story.RestorePath+"?id="+id, "", story.Confirmed, func(r *http.Request) {
			r.Body, r.ContentLength = body, -1
		})
		_ = body.CloseWithError(io.ErrClosedPipe) // a node that is gone reads no more
		s.answer <- a
		s.err <- err
	}()
	if _, err := io.WriteString(pipe, backup[:len(backup)-100]); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *slowly) finish() (nodetest.Answer, error) {
	_, _ = io.WriteString(s.pipe, s.rest)
	_ = s.pipe.Close()
	return <-s.answer, <-s.err
}

// settled is a cluster with a backup, a token that was deleted since and one that
// was made since.
func settled(t *testing.T) (c *nodetest.Cluster, backup string, deleted, late nodetest.Option) {
	t.Helper()
	c = nodetest.StartWith(t, 3, nodetest.Options{Tune: func(_ string, o *node.Options) {
		// Snapshots are so frequent that one contains a partly staged restore.
		o.Timing.SnapshotThreshold, o.Timing.TrailingLogs, o.Timing.SnapshotInterval = 2, 1, 20*time.Millisecond
	}})
	manyTokens(t, c.Nodes[0])
	deleted = nodetest.Bearer(story.Create(t, c.Nodes[0], "deleted"))
	backup = story.SavedBackup(t, c.Nodes[0])
	story.Must(t, c.Nodes[0], http.MethodDelete, story.Tokens+"/deleted", "")
	late = nodetest.Bearer(story.Create(t, c.Nodes[0], "late"))
	return c, backup, deleted, late
}

func TestARestoreSurvivesALeaderChange(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, backup, deleted, late := settled(t)
		leader, other := c.Leader(), c.Follower()
		restore := restoreSlowly(t, other, "r1", backup)
		leader.Drop()
		a, err := restore.finish()
		if err != nil || a.Status != http.StatusOK {
			t.Fatalf("%d %s %v", a.Status, a.Body, err)
		}
		leader.Restart()
		c.WaitReady()
		atEveryNode(t, c, "made after the backup", late, http.StatusUnauthorized)
		atEveryNode(t, c, "deleted since", deleted, http.StatusUnauthorized)
	})
}

// The staged data of the lost node stays in the log, and the restore is repeated on another node
// under the same name.
func TestARestoreWhoseNodeIsGoneCanBeRepeated(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, backup, deleted, late := settled(t)
		n, other := c.Follower(), c.Leader()
		restore := restoreSlowly(t, n, "r1", backup)
		n.Drop()
		if a, err := restore.finish(); err == nil && a.Status == http.StatusOK {
			t.Fatalf("a node that is gone has answered: %s", a.Body)
		}
		if a := other.Do(http.MethodGet, story.RestorePath+"/r1", ""); a.Status != http.StatusNotFound {
			t.Fatalf("half of it counts: %d %s", a.Status, a.Body)
		}
		atEveryNode(t, c, "made after the backup", late, http.StatusOK)
		n.Restart() // with the stage in its log
		c.WaitReady()
		wantNamed(t, story.Must(t, other, http.MethodPost, story.RestorePath+"?id=r1", backup, story.Confirmed), "service_token", "stays_revoked", fleetTokens+"deleted")
		atEveryNode(t, c, "made after the backup", late, http.StatusUnauthorized)
		atEveryNode(t, c, "deleted since", deleted, http.StatusUnauthorized)
		story.Must(t, n, http.MethodGet, story.RestorePath+"/r1", "")
	})
}

func TestADamagedBackupChangesNothing(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, backup, _, late := settled(t)
		n := c.Follower()
		for what, text := range map[string]string{
			"cut short": backup[:len(backup)-1], "flipped": strings.Replace(backup, `"name":"t19"`, `"name":"t91"`, 1),
			"no backup": "hello\n", "another version": "jeton-backup 2\n", "half": backup[:len(backup)/2],
		} {
			if a := n.Do(http.MethodPost, story.RestorePath, text); a.Status != http.StatusBadRequest {
				t.Errorf("%s: %d %s", what, a.Status, a.Body)
			}
		}
		if a := n.Do(http.MethodGet, story.RestorePath, ""); a.Status != http.StatusNotFound {
			t.Errorf("%d %s", a.Status, a.Body)
		}
		atEveryNode(t, c, "made after the backup", late, http.StatusOK)
	})
}

func TestABackupHasTheCAKeyOnlyUnderAPassphrase(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n := c.Nodes[0]
		const asked = `{"passphrase":"correct horse battery"}`
		sealed := story.Must(t, n, http.MethodPost, story.BackupPath, asked).Body
		for _, text := range []string{sealed, story.SavedBackup(t, n)} {
			if strings.Contains(text, "PRIVATE KEY") || strings.Contains(text, "correct horse") {
				t.Error("a secret is in the backup")
			}
		}
		if a := n.Do(http.MethodPost, story.BackupPath, `{"passphrase":"short"}`); a.Status != http.StatusBadRequest {
			t.Errorf("a short one: %d %s", a.Status, a.Body)
		}
		if a := n.Do(http.MethodPost, story.RestorePath, `{"passphrase":"another passphrase"}`+"\n"+sealed); a.Status != http.StatusBadRequest || !strings.Contains(a.Body, "not the one that sealed") {
			t.Errorf("a wrong one: %d %s", a.Status, a.Body)
		}
		if a := story.Must(t, n, http.MethodPost, story.RestorePath, asked+"\n"+sealed); a.JSON(t)["ca"] != "same" {
			t.Errorf("%s", a.Body)
		}
	})
}
