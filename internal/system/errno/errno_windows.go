package errno

import "golang.org/x/sys/windows"

// The error numbers of Winsock.
const (
	EADDRINUSE   = windows.WSAEADDRINUSE
	ECONNREFUSED = windows.WSAECONNREFUSED
	ECONNRESET   = windows.WSAECONNRESET
	EHOSTUNREACH = windows.WSAEHOSTUNREACH
	ENETUNREACH  = windows.WSAENETUNREACH
	EPIPE        = windows.WSAESHUTDOWN
)
