package proxy

import "syscall"

const errConnectionRefused = syscall.Errno(10061) // WSAECONNREFUSED
