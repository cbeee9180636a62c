package machine

import "golang.org/x/sys/windows"

// The error numbers of Windows.
const (
	EADDRINUSE   = windows.WSAEADDRINUSE
	ECONNREFUSED = windows.WSAECONNREFUSED
	ECONNRESET   = windows.WSAECONNRESET
	EDQUOT       = windows.ERROR_DISK_QUOTA_EXCEEDED
	EHOSTUNREACH = windows.WSAEHOSTUNREACH
	EMFILE       = windows.ERROR_TOO_MANY_OPEN_FILES
	ENFILE       = windows.ERROR_NO_SYSTEM_RESOURCES
	ENETUNREACH  = windows.WSAENETUNREACH
	ENOSPC       = windows.ERROR_DISK_FULL
	EPIPE        = windows.WSAESHUTDOWN
	EXDEV        = windows.ERROR_NOT_SAME_DEVICE
)
