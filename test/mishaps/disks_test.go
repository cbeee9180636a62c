//go:build linux

package mishaps

import (
	"fmt"
	"os"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/testkit"
)

const raftLog = "data/raft/raft.db"

// An action changes the files of a node.
type action func(*node)

func (a action) on(nodes []*node) {
	for _, n := range nodes {
		if a != nil {
			a(n)
		}
	}
}

func sh(script string) action { return func(n *node) { n.sh(script) } }

// volumeAt moves a directory to its own file system, which also stays mounted at the directory volume.
func volumeAt(dir string) action {
	return sh("d=" + dir + "; mkdir volume; mount -t tmpfs tmpfs volume; cp -a $d/. volume; rm -r $d/*; mount --bind volume $d")
}

// overlay puts path.data into the lower layer, as in a container's image. Its directories then cannot be renamed.
var overlay = sh(`mv data lower; mkdir -m 700 data upper work; chown $OWNER upper
	mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work,redirect_dir=off overlay data`)

// damageLog deletes the log of a running node. In the log of a stopped node, it flips a bit before the last revocation.
func damageLog(n *node) {
	if !n.HasEnded() {
		must(n.T, os.Remove(n.path(raftLog)))
		return
	}
	flipped := string(recentToken[0]^1) + recentToken[1:]
	testkit.WriteFile(n.T, n.path(raftLog), strings.ReplaceAll(testkit.ReadFile(n.T, n.path(raftLog)), recentToken, flipped))
}

func btrfs(n *node) {
	n.disk = disktest.Btrfs(n.T)
	n.sh("v=" + n.disk.Dir + "; cp -a data/. $v; mount --bind $v data")
}

// flipMetaPage makes the first page of the log fail the checksum of btrfs.
func flipMetaPage(n *node) { n.disk.FailReads(n.T, n.path(raftLog), 0) }

// failReads makes every read of the files return EIO, until cureReads.
func failReads(files ...string) action {
	return func(n *node) {
		for _, file := range files {
			n.cures = append(n.cures, n.disk.FailReads(n.T, n.path(file)))
		}
		if !n.HasEnded() {
			n.evictLog()
		}
	}
}

func cureReads(n *node) {
	for _, cure := range n.cures {
		cure()
	}
}

// evictLog drops the pages of the log that the node has mapped, as the kernel does when memory is short.
func (n *node) evictLog() {
	process, err := unix.PidfdOpen(n.Cmd.Process.Pid, 0)
	must(n.T, err)
	defer unix.Close(process)
	for line := range strings.Lines(testkit.ReadFile(n.T, fmt.Sprintf("/proc/%d/maps", n.Cmd.Process.Pid))) {
		var from, to uintptr
		if _, err := fmt.Sscanf(line, "%x-%x", &from, &to); err != nil || !strings.Contains(line, raftLog) {
			continue
		}
		iovec := [2]uintptr{from, to - from}
		if _, _, errno := unix.Syscall6(unix.SYS_PROCESS_MADVISE, uintptr(process), uintptr(unsafe.Pointer(&iovec)), 1, unix.MADV_PAGEOUT, 0, 0); errno != 0 {
			n.T.Fatal(errno)
		}
	}
}
