package capacity

import "syscall"

// release returns the pages of a slice of zeros to the system. The runtime writes to all of them if
// the allocation begins in memory that was used before, which any earlier collection can cause.
func release(zeros []byte) {
	_ = syscall.Madvise(zeros, syscall.MADV_DONTNEED) // on failure they only stay resident
}
