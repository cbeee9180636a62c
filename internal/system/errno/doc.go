// Package errno has the error numbers of sockets, for errors.Is. Package syscall defines the same names on
// Windows, but with invented values that no socket returns.
package errno
