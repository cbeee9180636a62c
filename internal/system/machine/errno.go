package machine

// This file has the error numbers of sockets and disks, for errors.Is. Package syscall defines the same names
// on Windows, but with invented values that no call returns.
