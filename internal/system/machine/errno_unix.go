//go:build unix

package machine

import "syscall"

// The error numbers of Unix.
const (
	EADDRINUSE   = syscall.EADDRINUSE
	ECONNREFUSED = syscall.ECONNREFUSED
	ECONNRESET   = syscall.ECONNRESET
	EDQUOT       = syscall.EDQUOT
	EHOSTUNREACH = syscall.EHOSTUNREACH
	EMFILE       = syscall.EMFILE
	ENFILE       = syscall.ENFILE
	ENETUNREACH  = syscall.ENETUNREACH
	ENOSPC       = syscall.ENOSPC
	EPIPE        = syscall.EPIPE
	EXDEV        = syscall.EXDEV
)
