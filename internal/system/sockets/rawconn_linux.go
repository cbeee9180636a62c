//go:build !race && !norawconn

package sockets

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"unsafe"
)

// This file, with rawconn_*.go, reads and writes a socket without waking the Go runtime's monitor thread.
//
// An ordinary system call wakes that thread in case the call blocks, and the thread then polls
// every 20 µs until the process is idle again. A node behind a gateway is idle between most
// requests, so the monitor took a sixth of its CPU time. Go's sockets never block, so their system
// calls do not need it.

// WrapRaw returns a connection that behaves like c, including its deadlines and errors.
func WrapRaw(c net.Conn) net.Conn {
	if socket, ok := c.(*net.TCPConn); ok {
		if raw, err := socket.SyscallConn(); err == nil {
			wrapped := &rawConn{Conn: c, socket: socket, raw: raw}
			wrapped.in.attempt, wrapped.out.attempt = wrapped.in.read, wrapped.out.write
			return wrapped
		}
	}
	return c
}

type rawConn struct {
	net.Conn
	socket  *net.TCPConn
	raw     syscall.RawConn
	in, out direction
}

// direction has the state of a Read or a Write, which a closure would allocate for each call.
type direction struct {
	attempt func(fd uintptr) (finished bool)

	mu    sync.Mutex // held during the call; guards the rest
	bytes []byte
	done  int
	errno syscall.Errno
}

// run calls attempt whenever wait finds the socket ready. It returns the error of wait, and that of the last
// system call.
func (d *direction) run(p []byte, wait func(func(uintptr) bool) error) (n int, errno syscall.Errno, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.bytes, d.done, d.errno = p, 0, 0
	err = wait(d.attempt)
	d.bytes = nil
	return d.done, d.errno, err
}

func (d *direction) read(fd uintptr) bool {
	d.done, d.errno = transfer(syscall.SYS_READ, fd, d.bytes)
	return d.errno != syscall.EAGAIN
}

func (d *direction) write(fd uintptr) bool {
	for d.errno = 0; d.errno == 0 && d.done < len(d.bytes); {
		var n int
		n, d.errno = transfer(syscall.SYS_WRITE, fd, d.bytes[d.done:])
		d.done += n
	}
	return d.errno != syscall.EAGAIN
}

// Read implements net.Conn.
func (c *rawConn) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	n, errno, err := c.in.run(p, c.raw.Read)
	if err = c.failure("read", err, errno); err == nil && n == 0 {
		return 0, io.EOF
	}
	return n, err
}

// Write implements net.Conn.
func (c *rawConn) Write(p []byte) (int, error) {
	n, errno, err := c.out.run(p, c.raw.Write)
	return n, c.failure("write", err, errno)
}

// CloseWrite is that of net.TCPConn.
func (c *rawConn) CloseWrite() error { return c.socket.CloseWrite() }

// SetLinger is that of net.TCPConn.
func (c *rawConn) SetLinger(seconds int) error { return c.socket.SetLinger(seconds) }

// SyscallConn implements syscall.Conn.
func (c *rawConn) SyscallConn() (syscall.RawConn, error) { return c.raw, nil }

// transfer makes the system call read or write. p must not be empty.
func transfer(call, fd uintptr, p []byte) (int, syscall.Errno) {
	for {
		n, _, errno := syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(&p[0])), uintptr(len(p)))
		if errno == 0 {
			return int(n), 0
		}
		if errno != syscall.EINTR {
			return 0, errno
		}
	}
}

// failure returns the error that package net would, because net/http inspects it. waiting is the
// error of the wait for the socket, and errno that of the last system call.
func (c *rawConn) failure(op string, waiting error, errno syscall.Errno) error {
	cause := waiting
	if raw, ok := errors.AsType[*net.OpError](waiting); ok {
		cause = raw.Err
	} else if waiting == nil && errno != 0 {
		cause = os.NewSyscallError(op, errno)
	}
	if cause == nil {
		return nil
	}
	return &net.OpError{Op: op, Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: cause}
}
