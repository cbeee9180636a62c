//go:build !linux

package errno

import "syscall"

// EUCLEAN exists only on Linux.
const EUCLEAN = syscall.EIO
