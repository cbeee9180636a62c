package capacity

import (
	"runtime/debug"
	"sync/atomic"

	"jeton/internal/system/machine"
)

// The garbage collector belongs to the process, so these variables do too.
var (
	// ballast counts as heap, but uses no physical memory, because nobody writes to it.
	ballast atomic.Pointer[[]byte]
	// following is set if this package chooses Go's memory limit.
	following atomic.Bool
	// given is what Go's memory limit was before that.
	given atomic.Int64
)

// FitsBallast reports whether a ballast of that size would take at most a quarter of Go's memory limit.
func FitsBallast(bytes int) bool { return debug.SetMemoryLimit(-1) >= 4*int64(bytes) }

// KeepBallast allocates untouched heap, which delays collections. The ballast stays until the process needs its room.
func KeepBallast(bytes int) {
	zeros := make([]byte, bytes)
	release(zeros)
	ballast.Store(&zeros)
}

func dropBallast() { ballast.Store(nil) }

// FollowMemoryLimit makes each MemoryWatch.Measure set Go's memory limit to four fifths of the system's limit, or to GOMEMLIMIT
// if that is less.
func FollowMemoryLimit() {
	given.Store(ConfiguredMemory())
	following.Store(true)
}

// ConfiguredMemory returns the limit that GOMEMLIMIT or an embedding program has set, or else math.MaxInt64.
func ConfiguredMemory() int64 {
	if following.Load() {
		return given.Load()
	}
	return debug.SetMemoryLimit(-1)
}

// softLimitOf leaves a fifth of the system's limit for the program's code and for the kernel.
func softLimitOf(limit int64) int64 { return limit / 5 * 4 }

// follow leaves Go's limit alone while the system's limit is unknown, because a lack of file descriptors can hide that limit.
func follow(system machine.Memory) {
	if following.Load() && system.Limit < machine.Unlimited {
		debug.SetMemoryLimit(min(given.Load(), softLimitOf(system.Limit)))
	}
	if zeros := ballast.Load(); zeros != nil && !FitsBallast(len(*zeros)) {
		dropBallast()
	}
}
