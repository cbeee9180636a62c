// Package rawconn reads and writes a socket without waking the Go runtime's monitor thread.
//
// An ordinary system call wakes that thread in case the call blocks, and the thread then polls
// every 20 µs until the process is idle again. A node behind a gateway is idle between most
// requests, so the monitor took a sixth of its CPU time. Go's sockets never block, so their system
// calls do not need it.
package rawconn
