package disktest

import (
	"bytes"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"
)

// errnoOf has an error that can pass for each operation. A read does not get EIO, which is damage.
var errnoOf = map[Op]unix.Errno{
	Fsync: unix.EIO, Fdatasync: unix.EIO, Remove: unix.EIO,
	Write: unix.ENOSPC, Pwrite: unix.ENOSPC, Truncate: unix.ENOSPC, Rename: unix.ENOSPC, Mkdir: unix.ENOSPC,
	Link: unix.ENOSPC, Chmod: unix.ENOSPC,
	Read: unix.ENOMEM, Pread: unix.ENOMEM, List: unix.ENOMEM, Mmap: unix.ENOMEM,
	Stat: unix.ENOMEM, Fstat: unix.ENOMEM, Statx: unix.ENOMEM,
	Open: unix.EMFILE, Lock: unix.ENOLCK,
}

// Faults fails file operations of the test's own process.
type Faults struct {
	fails atomic.Pointer[func(Call) bool]
}

// Fail makes each call fail for which fails reports true, until the next Fail or Heal. The function runs outside of
// virtual time, and must not use files.
func (f *Faults) Fail(fails func(Call) bool) { f.fails.Store(&fails) }

// Heal lets all calls succeed.
func (f *Faults) Heal() { f.fails.Store(nil) }

// FailNth makes the nth operation below a directory fail, and all later ones too if the fault lasts. The result
// returns that operation, or nil while there have been fewer.
func (f *Faults) FailNth(dir string, n int64, lasts bool) (struck func() *Call) {
	var (
		calls atomic.Int64
		first atomic.Pointer[Call]
	)
	f.Fail(func(call Call) bool {
		if !call.Below(dir) {
			return false
		}
		number := calls.Add(1)
		if number == n {
			first.Store(&call)
		}
		return number == n || (lasts && number > n)
	})
	return first.Load
}

// Below reports whether the call uses a directory, or anything in that directory.
func (c Call) Below(dir string) bool { return strings.HasPrefix(c.Path+"/", dir+"/") }

// faultsVariable is set in a process whose file operations are intercepted.
const faultsVariable = "TEST_FILE_FAULTS"

// WithFaults runs a test in a second process, because a process cannot remove its filter.
func WithFaults(t *testing.T, test func(t *testing.T, faults *Faults)) {
	t.Helper()
	if os.Getenv(faultsVariable) != "" {
		test(t, interceptProcess(t))
		return
	}
	cmd := secondProcess(t, faultsVariable)
	// Without this limit, glibc counts the processors when the runtime starts its ninth thread. The scheduler would
	// wait for that read, and the listener for the scheduler.
	cmd.Env = append(cmd.Env, "MALLOC_ARENA_MAX=1")
	out, err := cmd.CombinedOutput()
	if err == nil && bytes.Contains(out, []byte("--- SKIP")) {
		t.Skipf("%s", out)
	}
	t.Logf("%s", out)
	must(t, err)
}

func interceptProcess(t *testing.T) *Faults {
	// The runtime uses its own descriptors while it stops all goroutines, so nobody could answer those calls. Opening
	// a pipe makes the runtime create them, and the pipe has higher numbers.
	for range 2 {
		reader, writer, err := os.Pipe()
		must(t, err)
		t.Cleanup(func() { _, _ = reader.Close(), writer.Close() })
	}
	first, err := unix.Dup(0)
	must(t, err)
	must(t, unix.Close(first))
	spareRuntime := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS},             // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: uint32(Mmap), Jt: 3}, // its first argument is no descriptor
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: firstArgument},
		{Code: unix.BPF_JMP | unix.BPF_JGE, K: uint32(first), Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	runtime.LockOSThread() // the filter needs an attribute of the thread that installs it
	defer runtime.UnlockOSThread()
	listener := intercept(t, spareRuntime, unix.SECCOMP_FILTER_FLAG_TSYNC|unix.SECCOMP_FILTER_FLAG_TSYNC_ESRCH, slices.Collect(maps.Keys(errnoOf)))
	// Since Linux 6.6, the caller and the listener can take turns on one core, which is several times faster.
	_ = unix.IoctlSetInt(int(listener.fd), unix.SECCOMP_IOCTL_NOTIF_SET_FLAGS, unix.SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP)
	faults := new(Faults)
	go faults.serve(listener)
	return faults
}

// serve is a Listener's Serve for sweeps, most of whose many calls need no decision.
func (f *Faults) serve(l Listener) {
	for {
		call, ok := l.receive()
		switch fails := f.fails.Load(); {
		case !ok:
		case fails != nil && (*fails)(Call{call.op, call.path()}):
			l.respond(call.id, errnoOf[call.op])
		case call.op == Fsync || call.op == Fdatasync:
			l.send(response{id: call.id}) // the sync succeeds without the disk, which may be slow
		default:
			l.respond(call.id, 0)
		}
	}
}
