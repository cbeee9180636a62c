//go:build !race && !norawconn

package rawconn

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"
)

// Wrap returns a connection that behaves like c, including its deadlines and errors.
func Wrap(c net.Conn) net.Conn {
	if socket, ok := c.(*net.TCPConn); ok {
		if raw, err := socket.SyscallConn(); err == nil {
			return &conn{c, raw}
		}
	}
	return c
}

type conn struct {
	net.Conn
	raw syscall.RawConn
}

// CloseWrite is that of net.TCPConn.
func (c *conn) CloseWrite() error { return c.Conn.(*net.TCPConn).CloseWrite() }

// SetLinger is that of net.TCPConn.
func (c *conn) SetLinger(seconds int) error { return c.Conn.(*net.TCPConn).SetLinger(seconds) }

// Read implements net.Conn.
func (c *conn) Read(p []byte) (n int, err error) {
	if len(p) == 0 {
		return 0, nil
	}
	var errno syscall.Errno
	err = c.raw.Read(func(fd uintptr) bool {
		n, errno = transfer(syscall.SYS_READ, fd, p)
		return errno != syscall.EAGAIN
	})
	if err = c.failure("read", err, errno); err == nil && n == 0 {
		return 0, io.EOF
	}
	return n, err
}

// Write implements net.Conn.
func (c *conn) Write(p []byte) (written int, err error) {
	var errno syscall.Errno
	err = c.raw.Write(func(fd uintptr) bool {
		for errno = 0; errno == 0 && written < len(p); {
			var n int
			n, errno = transfer(syscall.SYS_WRITE, fd, p[written:])
			written += n
		}
		return errno != syscall.EAGAIN
	})
	return written, c.failure("write", err, errno)
}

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
func (c *conn) failure(op string, waiting error, errno syscall.Errno) error {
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
