//go:build !linux

package machine

import "syscall"

// EUCLEAN exists only on Linux.
const EUCLEAN = syscall.EIO
