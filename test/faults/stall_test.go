//go:build linux

package faults

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// ownDisk gives the node a file system of its own for its data, which can be frozen. Every write
// to it then waits, and the process cannot even be killed, as with a disk that hangs.
func ownDisk(t *testing.T, p *process) (freeze, thaw func()) {
	t.Helper()
	dir, image := filepath.Join(p.dir, "data"), filepath.Join(p.dir, "disk")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	run := func(name string, args ...string) error {
		if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, out)
		}
		return nil
	}
	for _, command := range [][]string{{"truncate", "-s", "256M", image}, {"mkfs.ext4", "-q", image}, {"mount", "-o", "loop", image, dir}} {
		if err := run(command[0], command[1:]...); err != nil {
			t.Skipf("only root on a machine with loop devices can make a disk that hangs: %v", err)
		}
	}
	thaw = func() { _ = run("fsfreeze", "-u", dir) }
	freeze = func() {
		t.Helper()
		// Nothing else would thaw it if the test were killed.
		rescue := exec.Command("sh", "-c", `sleep 300; fsfreeze -u "$0"`, dir)
		rescue.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		if err := rescue.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			_ = syscall.Kill(-rescue.Process.Pid, syscall.SIGKILL)
			_ = rescue.Wait()
		})
		if err := run("fsfreeze", "-f", dir); err != nil {
			t.Skip(err)
		}
	}
	t.Cleanup(func() {
		thaw()
		p.kill()
		if err := run("umount", dir); err != nil {
			t.Error(err)
		}
	})
	return freeze, thaw
}

// withOwnDisk starts a cluster of four nodes, the last of which has a disk that can hang.
func withOwnDisk(t *testing.T) (c *cluster, p *process, freeze, thaw func()) {
	t.Helper()
	c = startCluster(t, 3, mustBuild(t, programs.plain), "JETON_XPACK_SECURITY_AUDIT_ENABLED=true")
	c.setLease("2s")
	p = c.add()
	freeze, thaw = ownDisk(t, p)
	c.mustLaunch(p)
	c.waitReady(p)
	c.waitVoters(4)
	return c, p, freeze, thaw
}

// A leader whose disk hangs still answers and sends heartbeats. Another node takes over
// nevertheless, writes and revocations succeed, and what the old leader writes later does no
// harm.
func TestFaultsTheLeadersDiskHangs(t *testing.T) {
	c, p, freeze, thaw := withOwnDisk(t)
	c.mustMakeLeader(p)
	tr := startTraffic(c)
	tr.mustAcknowledge(20)
	token := tr.makeAndUse(t, p)
	freeze()
	next := c.mustReplaceLeader(p)
	t.Logf("a revocation took %v", tr.mustDelete(t, next, token))
	tr.mustAcknowledge(40)
	c.mustSayThatItsDiskHangs(p)
	thaw()
	c.waitGreen(p)
	conclude(t, tr)
}

// The leader is replaced even if nobody writes, so that no write has to wait for it.
func TestFaultsTheDiskOfAnIdleLeaderHangs(t *testing.T) {
	testkit.Long(t)
	c, p, freeze, thaw := withOwnDisk(t)
	c.mustMakeLeader(p)
	freeze()
	c.mustReplaceLeader(p)
	c.mustSayThatItsDiskHangs(p)
	thaw()
	c.waitGreen(p)
}

func (c *cluster) mustMakeLeader(p *process) {
	c.t.Helper()
	c.eventually(p.name+" leads", func(ctx context.Context) error {
		a := request{node: p, method: http.MethodPost, path: "/_jeton/leadership/_transfer", body: map[string]string{"node": p.name}}.send(ctx)
		if a.err == nil && a.status != http.StatusOK {
			return fmt.Errorf("%d %s", a.status, a.body)
		}
		return a.err
	})
}

// mustReplaceLeader waits for another leader, and logs how long that took.
func (c *cluster) mustReplaceLeader(p *process) (next *process) {
	c.t.Helper()
	began := time.Now()
	c.eventually("another node leads", func(ctx context.Context) error {
		if next = c.leader(ctx); next == nil || next == p {
			return fmt.Errorf("there is none")
		}
		return nil
	})
	c.t.Logf("another node led after %v", time.Since(began))
	return next
}

// mustSayThatItsDiskHangs checks what the node and another one report.
func (c *cluster) mustSayThatItsDiskHangs(p *process) {
	c.t.Helper()
	c.eventually(p.name+" is not ready, and says why", func(ctx context.Context) error {
		a := request{node: p, path: "/readyz"}.send(ctx)
		if a.status != http.StatusServiceUnavailable || !strings.Contains(string(a.body), "the disk of this node has completed no write for") {
			return fmt.Errorf("%d %s %v", a.status, a.body, a.err)
		}
		return nil
	})
	c.mustReportAsUnhealthy(p)
	// A write that fails changes the answers above at once, but this line follows only after three heartbeats.
	c.eventually("its log says that the disk hangs", func(context.Context) error {
		if logged(p, "the disk takes no writes") == 0 {
			return errors.New("it does not")
		}
		return nil
	})
}

// mustReportAsUnhealthy checks what another node reports.
func (c *cluster) mustReportAsUnhealthy(p *process) {
	c.t.Helper()
	c.eventually("another node reports that it is unhealthy", func(ctx context.Context) error {
		a := request{node: c.others(p)[0], path: "/_cluster/health"}.send(ctx)
		var health struct {
			Status string
			Jeton  struct{ Reason string }
		}
		if err := json.Unmarshal(a.body, &health); err != nil || health.Status != "yellow" || !strings.Contains(health.Jeton.Reason, p.name+" is ") {
			return fmt.Errorf("%s %v", a.body, a.err)
		}
		return nil
	})
}

// A node that is stopped while its disk hangs cannot exit before the disk recovers, but it
// closes its ports, so that no client waits for it.
func TestFaultsANodeIsStoppedWhileItsDiskHangs(t *testing.T) {
	testkit.Long(t)
	c, p, freeze, thaw := withOwnDisk(t)
	tr := startTraffic(c)
	tr.mustAcknowledge(20)
	freeze()
	c.mustSayThatItsDiskHangs(p)
	if err := syscall.Kill(p.pid(), syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	for _, port := range []string{httpPort, transportPort} {
		c.eventually("port "+port+" is closed", func(ctx context.Context) error {
			conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", net.JoinHostPort(p.ip, port))
			if err != nil {
				return nil
			}
			return fmt.Errorf("it is open: %w", conn.Close())
		})
	}
	tr.mustAcknowledge(20)
	thaw()
	c.eventually("the process ends", func(context.Context) error {
		if !closed(p.exited) {
			return fmt.Errorf("it runs")
		}
		return nil
	})
	if err := p.start(); err != nil {
		t.Fatal(err)
	}
	c.waitReady(p)
	conclude(t, tr)
}
