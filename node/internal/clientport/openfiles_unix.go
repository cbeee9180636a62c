//go:build unix

package clientport

import (
	"math"
	"syscall"
)

// maxOpenFiles is how many files this process may open. The Go runtime has raised the
// soft limit to the hard one.
func maxOpenFiles() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return math.MaxInt32
	}
	return int(min(uint64(limit.Cur), math.MaxInt32))
}
