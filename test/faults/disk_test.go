//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/history"
)

// smallDisk mounts a small disk for the node's data.
func smallDisk(t *testing.T, p *process, megabytes int) (dir string) {
	t.Helper()
	dir = filepath.Join(p.dir, "data")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	err := syscall.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%dm,mode=0700", megabytes))
	if err != nil {
		t.Skipf("only root can mount a small disk: %v", err)
	}
	t.Cleanup(func() {
		p.kill()
		if err := syscall.Unmount(dir, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// fill fills the disk.
func fill(t *testing.T, dir string) (ballast string) {
	t.Helper()
	ballast = filepath.Join(dir, "ballast")
	file, err := os.OpenFile(ballast, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for _, size := range []int{1 << 20, 4096, 1} { // to the last byte
		piece := make([]byte, size)
		for err = nil; err == nil; {
			_, err = file.Write(piece)
		}
		if !errors.Is(err, syscall.ENOSPC) {
			t.Fatal(err)
		}
	}
	return ballast
}

// A node whose disk is full may stop or refuse requests. The others keep working, nothing that
// was acknowledged is lost, and the node recovers when it has space again.
func TestFaultsADiskIsFull(t *testing.T) {
	c := startCluster(t, 3, mustBuild(t, programs.failing), "JETON_SNAPSHOT_ENTRIES=50")
	c.setLease("2s")
	p := c.add()
	disk := smallDisk(t, p, 24)
	c.mustLaunch(p)
	c.waitReady(p)
	c.waitVoters(4)
	tr := startTraffic(c)
	ballast := fill(t, disk)
	tr.mustAcknowledge(40)
	c.mustReportAsUnhealthy(p) // or an operator would stop another node
	if err := os.Remove(ballast); err != nil {
		t.Error(err)
	}
	p.kill() // it may have stopped, or hang in a failed write
	conclude(t, tr)
}

// failSyncs makes every sync of the process's files fail until undo is called.
func failSyncs(t *testing.T, p *process) (undo func()) {
	t.Helper()
	strace, err := exec.LookPath("strace")
	if err != nil {
		t.Skip("strace is not installed: the test needs it to make syncs fail")
	}
	report := filepath.Join(p.dir, "strace")
	cmd := exec.Command(strace, "-f", "-q", "-o", report, "-e", "trace=fsync,fdatasync",
		"-e", "inject=fsync,fdatasync:error=EIO", "-p", strconv.Itoa(p.pid()))
	if err := cmd.Start(); err != nil {
		t.Skip(err)
	}
	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait()
		close(ended)
	}()
	undo = func() {
		_ = cmd.Process.Signal(syscall.SIGINT)
		<-ended
	}
	for !injected(report) {
		if closed(ended) {
			t.Skip("strace has no permission to trace other processes here")
		}
		pause(t.Context(), 10*time.Millisecond)
	}
	return undo
}

func injected(report string) bool {
	data, err := os.ReadFile(report)
	return err == nil && strings.Contains(string(data), "(INJECTED)")
}

// An entry that the leader could not write to its disk does not count as written there.
func TestFaultsTheLeadersDiskFails(t *testing.T) {
	c := threeNodes(t)
	tr := startTraffic(c)
	leader := c.mustLead()
	undo := failSyncs(t, leader)
	tr.mustAcknowledge(20)
	undo()
	leader.kill()
	conclude(t, tr)
}

// mustAcknowledge waits until that many more tokens were created.
func (t *traffic) mustAcknowledge(creates int) {
	t.c.t.Helper()
	done := t.acknowledged()
	t.c.eventually("the others keep working", func(context.Context) error {
		if n := t.acknowledged() - done; n < creates {
			return fmt.Errorf("%d creates were acknowledged", n)
		}
		return nil
	})
}

// acknowledged returns how many tokens were created.
func (t *traffic) acknowledged() int {
	n := 0
	for _, op := range t.recorder.Ops() {
		if op.Kind == history.Create && op.Outcome == history.OK {
			n++
		}
	}
	return n
}
