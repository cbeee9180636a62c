package disktest

import (
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"jeton/internal/testing/testkit"
)

// Op is a file operation, by the number of its system call.
type Op uint32

// These are the operations that a Listener can intercept.
const (
	Fsync     Op = unix.SYS_FSYNC
	Fdatasync Op = unix.SYS_FDATASYNC
	Write     Op = unix.SYS_WRITE
	Pwrite    Op = unix.SYS_PWRITE64
	Read      Op = unix.SYS_READ
	Pread     Op = unix.SYS_PREAD64
	Truncate  Op = unix.SYS_FTRUNCATE
	List      Op = unix.SYS_GETDENTS64
	Open      Op = unix.SYS_OPENAT
	Rename    Op = unix.SYS_RENAMEAT
	Mkdir     Op = unix.SYS_MKDIRAT
	Remove    Op = unix.SYS_UNLINKAT
	Link      Op = unix.SYS_LINKAT
	Chmod     Op = unix.SYS_FCHMODAT
	Stat      Op = unix.SYS_NEWFSTATAT
	Fstat     Op = unix.SYS_FSTAT
	Statx     Op = unix.SYS_STATX // of a descriptor
	Lock      Op = unix.SYS_FLOCK
	Mmap      Op = unix.SYS_MMAP // of a file
)

var opNames = map[Op]string{
	Fsync: "fsync", Fdatasync: "fdatasync", Write: "write", Pwrite: "pwrite", Read: "read", Pread: "pread",
	Truncate: "truncate", List: "list", Open: "open", Rename: "rename", Mkdir: "mkdir", Remove: "remove", Link: "link",
	Chmod: "chmod", Stat: "stat", Fstat: "fstat", Statx: "statx", Lock: "lock", Mmap: "mmap",
}

// String returns the operation's name.
func (op Op) String() string { return opNames[op] }

// Call is an intercepted system call, which waits for its result.
type Call struct {
	Op   Op
	Path string // of the file that the call names, or whose descriptor it uses
}

// Listener delays or fails the file operations of real code; see seccomp_unotify(2).
type Listener struct{ fd uintptr }

// InterceptThread intercepts the calling thread, and the processes that the thread starts. The filter cannot be
// removed, so the caller must lock its goroutine to the thread, and never unlock it.
func InterceptThread(t testing.TB, ops ...Op) Listener {
	t.Helper()
	return intercept(t, nil, 0, ops)
}

// firstArgument is an offset in struct seccomp_data. On a little-endian machine, the lower half comes first.
const firstArgument = 16

// intercept installs a filter that begins with the given instructions.
func intercept(t testing.TB, filter []unix.SockFilter, flags uintptr, ops []Op) Listener {
	t.Helper()
	testkit.RealSyncs(t)
	filter = append(filter, unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}) // the number of the system call
	for _, op := range ops {
		if op == Mmap { // the runtime maps memory while it holds its locks, so nobody could answer such a call
			filter = append(filter,
				unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: uint32(op), Jf: 4},
				unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: firstArgument + 3*8}, // the flags
				unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JSET, K: unix.MAP_ANONYMOUS, Jt: 1},
				unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF},
				unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW})
			continue
		}
		filter = append(filter,
			unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: uint32(op), Jf: 1},
			unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF})
	}
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW})
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if os.Geteuid() != 0 { // other users may install a filter only if they give up setuid programs
		must(t, unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
	}
	// Without WAIT_KILLABLE_RECV, each signal of the Go runtime would restart the call.
	flags |= unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		t.Skipf("no seccomp listener can be created: %v; use Linux 5.19 or newer", errno)
	}
	return Listener{fd}
}

// notification is struct seccomp_notif.
type notification struct {
	id     uint64
	thread uint32
	_      uint32
	op     Op
	_      [12]byte
	args   [6]uint64
}

// response is struct seccomp_notif_resp.
type response struct {
	id    uint64
	_     int64
	errno int32
	flags uint32
}

// Serve passes each call to decide, in a goroutine, until ended reports true. The call fails without effect if
// decide returns an error number, and runs if decide returns 0.
func (l Listener) Serve(decide func(Call) unix.Errno, ended func() bool) {
	var calls sync.WaitGroup
	for !ended() {
		poll := []unix.PollFd{{Fd: int32(l.fd), Events: unix.POLLIN}}
		if _, err := unix.Poll(poll, 1000); err != nil || poll[0].Revents&unix.POLLIN == 0 {
			continue
		}
		if call, ok := l.receive(); ok {
			calls.Go(func() { l.respond(call.id, decide(Call{call.op, call.path()})) })
		}
	}
	calls.Wait()
	_ = unix.Close(int(l.fd))
}

// receive waits for a call. It fails if a signal has interrupted the call, which the kernel then restarts.
func (l Listener) receive() (call notification, ok bool) {
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, l.fd, unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&call)))
	return call, errno == 0
}

func (l Listener) respond(id uint64, failure unix.Errno) {
	result := response{id: id, errno: -int32(failure)}
	if failure == 0 {
		result.flags = unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE
	}
	l.send(result)
}

func (l Listener) send(result response) {
	for errno := unix.EINTR; errno == unix.EINTR; {
		_, _, errno = unix.Syscall(unix.SYS_IOCTL, l.fd, unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&result)))
	}
}

// path returns "" if the calling process has ended.
func (n notification) path() string {
	pathOf := func(fd uint64) string {
		path, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", n.thread, int32(fd)))
		return path
	}
	if n.op == Mmap {
		return pathOf(n.args[4])
	}
	if !slices.Contains([]Op{Open, Rename, Mkdir, Remove, Link, Chmod, Stat}, n.op) { // only these take a name
		return pathOf(n.args[0])
	}
	buffer := make([]byte, unix.PathMax)
	local := unix.Iovec{Base: &buffer[0]}
	local.SetLen(len(buffer))
	_, _ = unix.ProcessVMReadv(int(n.thread), []unix.Iovec{local}, []unix.RemoteIovec{{Base: uintptr(n.args[1]), Len: len(buffer)}}, 0)
	name := unix.ByteSliceToString(buffer)
	if dir := pathOf(n.args[0]); dir != "" { // otherwise the name is absolute, or relative to the working directory
		return dir + "/" + name
	}
	return name
}
