package cli

import (
	"runtime/debug"

	"jeton/internal/capacity"
)

// Collector has the settings of the garbage collector. Percent is GOGC. Ballast is untouched heap, in bytes, which
// delays collections: otherwise a server with a small heap collects it after every few hundred requests.
type Collector struct{ Percent, Ballast int }

// ForwarderCollector is for guards and proxies.
var ForwarderCollector = Collector{Percent: 100, Ballast: 8 << 20}

// TuneCollector does nothing if the user has set GOGC, or a GOMEMLIMIT of which the ballast would take over a quarter.
func (p *Program) TuneCollector(c Collector) {
	if p.OwnsProcess && p.Getenv("GOGC") == "" && capacity.FitsBallast(c.Ballast) {
		debug.SetGCPercent(c.Percent)
		capacity.KeepBallast(c.Ballast)
	}
}
