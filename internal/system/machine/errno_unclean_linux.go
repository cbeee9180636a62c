package machine

import "syscall"

// EUCLEAN means that the file system has found its own structures damaged.
const EUCLEAN = syscall.EUCLEAN
