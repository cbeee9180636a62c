package cli

import (
	"runtime/debug"
	"sync"
)

const untouchedSize = 48 << 20

// untouched counts as heap, but nobody writes to it, so the system never provides it.
var untouched = sync.OnceValue(tuneGC)

// TuneCollector prepares the garbage collector for a server, unless the user has set GOGC. It also leaves it alone
// under a GOMEMLIMIT that is too small for untouched, which would keep the collector running.
func (p *Program) TuneCollector() {
	if p.OwnsProcess && p.Getenv("GOGC") == "" && debug.SetMemoryLimit(-1) >= 4*untouchedSize {
		untouched()
	}
}

// tuneGC lets the heap grow by a third of its size and of untouched before it is collected. By
// default it may double. Then a node with a million tokens needs far more memory, and a server with
// a small heap collects it after every few hundred requests.
func tuneGC() (untouched []byte) {
	debug.SetGCPercent(33)
	untouched = make([]byte, untouchedSize)
	release(untouched)
	return untouched
}
