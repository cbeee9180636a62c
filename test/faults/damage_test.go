//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/history"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

// repairTime is how soon a damaged node must vote again, with the default settings.
const repairTime = time.Minute

// Each node repairs itself once, in its own process, while clients that know all nodes keep working.
func TestFaultsDamagedNodesRepairThemselves(t *testing.T) {
	testkit.Long(t)
	c := startCluster(t, 3, mustBuild(t, programs.plain))
	c.put(map[string]any{"autopilot.server_stabilization_time": nil})
	leader, follower, stopped := c.members()[0], c.members()[1], c.members()[2]
	s := newSteady(c)
	const clients = 8
	for i := range clients {
		s.run(fmt.Sprintf("steady%d", i), s.life)
	}
	for i := range 2 { // these never retry, and present revoked tokens to every node
		s.run(fmt.Sprintf("maker%d", i), s.tokenLife)
	}
	s.waitOps(200)

	c.mustMakeLeader(leader)
	c.mustRepairItself(follower, "a follower whose log was deleted", func() { must(t, os.Remove(follower.raftLog())) })
	c.mustMakeLeader(leader)
	c.mustRepairItself(stopped, "a stopped node with a flipped bit", func() {
		must(t, stopped.terminate(t.Context()))
		story.FlipIn(t, stopped.raftLog(), "CurrentTerm")
		must(t, stopped.start())
	})
	c.mustMakeLeader(leader)
	c.mustRepairItself(leader, "the leader, whose log was cut short", func() { must(t, os.Truncate(leader.raftLog(), 2*int64(os.Getpagesize()))) })

	s.waitOps(len(s.recorder.Ops()) + 200)
	s.stop()
	s.allowUnknownWrites(2 * clients) // one for each client, at each node that was running
	s.report()
	conclude(t, s.traffic)
}

// allowUnknownWrites excuses the writes that a node had already proposed when it found its damage. The response
// says that their outcome is unknown, so no client may send them to another node.
func (s *steady) allowUnknownWrites(most int) {
	s.c.t.Helper()
	unknown := 0
	for _, kind := range []history.Kind{history.Create, history.Delete} {
		what := failureOf(history.Op{Kind: kind}, history.Unknown, history.OK)
		unknown += s.failed[what]
		delete(s.failed, what)
	}
	if s.c.t.Logf("the outcome of %d writes was unknown", unknown); unknown > most {
		s.c.t.Errorf("at most %d writes can have been under way", most)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (p *process) dataDir() string { return filepath.Join(p.dir, "data") }
func (p *process) raftLog() string { return filepath.Join(p.dataDir(), "raft", "raft.db") }

// voterID returns the id under which a node votes, as another node sees it.
func (c *cluster) voterID(ctx context.Context, p *process) (string, error) {
	v, err := look(ctx, c.others(p)[0])
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(v.Nodes, func(m member) bool { return m.Name == p.name && m.Role == "voter" })
	if i < 0 {
		return "", fmt.Errorf("the members are %+v", v.Nodes)
	}
	return v.Nodes[i].ID, nil
}

// mustRepairItself damages a node, and waits until it votes as a new member.
func (c *cluster) mustRepairItself(p *process, what string, damage func()) {
	c.t.Helper()
	var damagedID string
	c.eventually(p.name+" votes", func(ctx context.Context) (err error) {
		damagedID, err = c.voterID(ctx, p)
		return err
	})
	p.damaged = true
	damage()
	began := time.Now()
	c.eventually(p.name+" votes as a new member", func(ctx context.Context) error {
		id, err := c.voterID(ctx, p)
		if id == damagedID {
			return errors.New("it has its old id")
		}
		return err
	})
	took := time.Since(began).Round(100 * time.Millisecond)
	if c.t.Logf("%s voted again after %v", what, took); took > repairTime {
		c.t.Errorf("that is more than %v", repairTime)
	}
	c.waitGreen(p)
}

// mustHaveNoFalseAlarm fails the test if a log calls a node damaged that the test has not damaged, or reports that
// a state differs. A line names its node by the path of a file, unless it is that node's own.
func (c *cluster) mustHaveNoFalseAlarm() {
	nodes := c.all()
	for _, p := range nodes {
		log, _ := os.ReadFile(p.log()) // a node that was never started has none
		for line := range strings.Lines(string(log)) {
			about := p
			if i := slices.IndexFunc(nodes, func(other *process) bool { return strings.Contains(line, other.dataDir()) }); i >= 0 {
				about = nodes[i]
			}
			if testkit.FirstAlarm(line) != "" && !about.damaged || testkit.ReportsDifference(line) {
				c.t.Errorf("a false alarm in the log of %s: %s", p.name, line)
				break
			}
		}
	}
}

// A disk that takes no writes has lost nothing. Its node says so, and continues as the same member afterwards.
func TestFaultsTheLeadersDiskTurnsReadOnly(t *testing.T) {
	c, p, _, _ := withOwnDisk(t)
	c.mustMakeLeader(p)
	// This leaves free pages in the log, so that the traffic cannot outgrow the mapping, as the next story does.
	c.mustStoreLargeRole(p)
	tr := startCalmTraffic(c)
	tr.mustAcknowledge(5)

	// ext4 does the same after an error. An ordinary remount is refused while a file is open for writing.
	p.mount(t, "remount,abort")
	c.mustReplaceLeader(p) // so the node has been sent a new term
	tr.mustAcknowledge(5)
	c.mustSayThatItsDiskHangs(p)
	if logged(p, "read-only file system") == 0 {
		t.Error("its log does not name the cause")
	}
	_ = p.terminate(t.Context()) // it may report that it could not close its files
	p.mustHaveEnded(c)

	p.mountAgain(t, "loop,ro")
	must(t, p.start())
	p.mustHaveEnded(c)
	log := strings.TrimSpace(testkit.ReadFile(t, p.log()))
	if last := log[strings.LastIndex(log, "\n")+1:]; p.cmd.ProcessState.ExitCode() != 1 || !strings.Contains(last, "read-only file system") {
		t.Errorf("a start ends with %v and: %s", p.cmd.ProcessState, last)
	}
	if logged(p, "\ngoroutine ") > 0 {
		t.Error("its log has a Go trace")
	}

	p.mountAgain(t, "loop")
	conclude(t, tr)
}

// A node that cannot map its growing log must open its files again. It keeps trying until its disk is back.
func TestFaultsTheLogOutgrowsItsMappingOnAReadOnlyDisk(t *testing.T) {
	const passed, keepsTrying = "the fault has passed", "cannot start again yet"
	c, p, id := withUnmappedLog(t)
	tr := startCalmTraffic(c)
	tr.mustAcknowledge(5)
	c.eventually(p.name+" tries to start three times", func(context.Context) error {
		if closed(p.exited) {
			t.Fatalf("it has ended with %v, and has logged %q %d times", p.cmd.ProcessState, passed, logged(p, passed))
		}
		if attempts := logged(p, keepsTrying); attempts < 3 {
			return fmt.Errorf("it has tried %d times", attempts)
		}
		return nil
	})
	if a := (request{node: p, path: "/livez"}).send(t.Context()); a.status != http.StatusOK {
		t.Errorf("/livez: %d %s %v", a.status, a.body, a.err)
	}
	c.mustReportAsUnhealthy(p)
	if logged(p, passed) > 0 || logged(p, "read-only file system") == 0 {
		t.Error("its log does not say that the disk is still read-only")
	}

	// Only a new mount makes an aborted ext4 writable, so the node must keep no file open during its pauses.
	c.eventually("the disk is unmounted", func(context.Context) error { return syscall.Unmount(p.dataDir(), 0) })
	p.waitForFreeDisk(t)
	p.mount(t, "loop")
	c.waitGreen(p)
	if now, err := c.voterID(t.Context(), p); now != id || logged(p, passed) != 1 {
		t.Errorf("it votes as %q (%v) instead of %q, and has logged %q %d times", now, err, id, passed, logged(p, passed))
	}
	conclude(t, tr)
}

// withUnmappedLog returns a cluster, a node that has failed to map its log on a read-only disk, and that node's id.
// Only the first entry that the disk refuses can do that, and the cluster writes small entries by itself. If one of
// those comes first, withUnmappedLog begins again.
func withUnmappedLog(t *testing.T) (c *cluster, p *process, id string) {
	t.Helper()
	for range 10 {
		c, p, _, _ = withOwnDisk(t)
		leader := c.others(p)[0]
		c.mustMakeLeader(leader)
		c.waitGreen(p)
		c.eventually(p.name+" votes", func(ctx context.Context) (err error) {
			id, err = c.voterID(ctx, p)
			return err
		})
		p.damaged = true
		p.mount(t, "remount,abort")
		c.mustStoreLargeRole(leader)
		testkit.Eventually(t, "a write to fail", func() bool { return logged(p, "failed to append to logs")+logged(p, "the disk takes no writes") > 0 })
		if logged(p, "it cannot be mapped into memory") > 0 {
			return c, p, id
		}
		t.Log("a small entry came first")
		for _, node := range c.all() {
			node.kill()
		}
	}
	t.Fatal("the large role has never outgrown the mapping")
	return nil, nil, ""
}

// mustStoreLargeRole writes an entry that is larger than the whole log of a new cluster.
func (c *cluster) mustStoreLargeRole(at *process) {
	c.t.Helper()
	role := map[string]any{"metadata": map[string]string{"text": strings.Repeat("x", 900_000)}}
	c.eventually("a large role is stored", func(ctx context.Context) error {
		if a := (request{node: at, method: http.MethodPut, path: "/_security/role/large", body: role}).send(ctx); a.status != http.StatusOK {
			return errors.Join(a.err, fmt.Errorf("%d %s", a.status, a.body))
		}
		return nil
	})
}

// mount mounts the disk of ownDisk.
func (p *process) mount(t *testing.T, options string) {
	t.Helper()
	if out, err := exec.Command("mount", "-o", options, filepath.Join(p.dir, "disk"), p.dataDir()).CombinedOutput(); err != nil {
		t.Fatalf("mount -o %s: %v: %s", options, err, out)
	}
}

// mountAgain unmounts the disk of a stopped node first, and lets ext4 replay its journal.
func (p *process) mountAgain(t *testing.T, options string) {
	t.Helper()
	for _, options := range []string{"loop", options} {
		if out, err := exec.Command("umount", p.dataDir()).CombinedOutput(); err != nil {
			t.Fatalf("umount: %v: %s", err, out)
		}
		p.waitForFreeDisk(t)
		p.mount(t, options)
	}
}

// waitForFreeDisk waits until the kernel has released the unmounted disk of ownDisk. A container that starts meanwhile
// briefly has a copy of every mount, and the next mount would then reuse the aborted file system.
func (p *process) waitForFreeDisk(t *testing.T) {
	t.Helper()
	testkit.Eventually(t, "the loop device to be free", func() bool {
		devices, err := exec.Command("losetup", "--associated", filepath.Join(p.dir, "disk")).CombinedOutput()
		if err != nil {
			t.Fatalf("losetup: %v: %s", err, devices)
		}
		return len(devices) == 0
	})
}

func (p *process) mustHaveEnded(c *cluster) {
	c.t.Helper()
	c.eventually(p.name+" ends", func(context.Context) error {
		if !closed(p.exited) {
			return errors.New("it runs")
		}
		return nil
	})
}
