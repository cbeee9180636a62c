package cli

import "runtime/debug"

// Collector says how far the heap may grow before it is collected: by Percent of its size and of Ballast.
// Without a ballast, a server with a small heap collects it after every few hundred requests.
type Collector struct{ Percent, Ballast int }

// ForwarderCollector is for guards and proxies.
var ForwarderCollector = Collector{Percent: 100, Ballast: 12 << 20}

// ballast counts as heap, but nobody writes to it, so the system never provides it.
var ballast []byte

// TuneCollector does nothing if the user has set GOGC, or a GOMEMLIMIT of which the ballast would take over a quarter.
func (p *Program) TuneCollector(c Collector) {
	if p.OwnsProcess && p.Getenv("GOGC") == "" && debug.SetMemoryLimit(-1) >= 4*int64(c.Ballast) {
		debug.SetGCPercent(c.Percent)
		ballast = make([]byte, c.Ballast)
		release(ballast)
	}
}
