package errno

import "golang.org/x/sys/windows"

// The error numbers of Windows.
const (
	EADDRINUSE   = windows.WSAEADDRINUSE
	ECONNREFUSED = windows.WSAECONNREFUSED
	ECONNRESET   = windows.WSAECONNRESET
	EHOSTUNREACH = windows.WSAEHOSTUNREACH
	ENETUNREACH  = windows.WSAENETUNREACH
	ENOSPC       = windows.ERROR_DISK_FULL
	EPIPE        = windows.WSAESHUTDOWN
	EXDEV        = windows.ERROR_NOT_SAME_DEVICE
)
