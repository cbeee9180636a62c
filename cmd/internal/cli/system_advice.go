package cli

import (
	"errors"
	"io/fs"
	"net"
	"strings"
	"syscall"

	"jeton/internal/system/machine"
)

// systemAdvice returns what to append to the operating system's error about a file or a listener. It returns "" if
// the message continues after that error, because the command has then given its own advice.
func systemAdvice(err error) string {
	cause, ok := errors.AsType[syscall.Errno](err)
	if !ok || !strings.HasSuffix(strings.TrimSuffix(err.Error(), "; nothing was changed"), cause.Error()) {
		return ""
	}
	socket, isSocket := errors.AsType[*net.OpError](err)
	isPort := isSocket && socket.Net == "tcp"
	switch {
	case isSocket && socket.Op != "listen":
		return ""
	case isPort && errors.Is(cause, machine.EADDRINUSE):
		return "; stop the program that listens there, or choose a different port"
	case isPort && errors.Is(cause, fs.ErrPermission):
		return "; choose a port above 1023, or give this program the right to use lower ports"
	case isPort:
		return "; give an address of this machine, such as 127.0.0.1"
	case errors.Is(cause, fs.ErrPermission):
		return "; check the permissions of the path and its directory, or run the command as their owner"
	case errors.Is(cause, syscall.EISDIR):
		return "; name a file"
	case errors.Is(cause, fs.ErrNotExist):
		return "; check the path, and that its directory exists"
	}
	return ""
}
