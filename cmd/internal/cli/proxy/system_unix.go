//go:build unix

package proxy

import "syscall"

const errConnectionRefused = syscall.ECONNREFUSED
