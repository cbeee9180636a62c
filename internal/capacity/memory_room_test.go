package capacity

import (
	"runtime/debug"
	"testing"

	"jeton/internal/system/machine"
)

func TestGarbageNeedsRoomUnlessTheCollectorKnowsTheLimit(t *testing.T) {
	u := usage{heap: 1000, held: 2000, free: 13000, softLimit: machine.Unlimited, gcPercent: 50}
	if got := u.room(); got != 7000 {
		t.Errorf("without GOMEMLIMIT: %d", got)
	}
	u.softLimit = 12000
	if got := u.room(); got != 8600 {
		t.Errorf("with GOMEMLIMIT: %d", got)
	}
}

func TestTheRoomOfThisProcessIsWithinItsGOMEMLIMIT(t *testing.T) {
	const limit = 64 << 20
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(limit))
	if room := MemoryRoom(limit); room <= 0 || room >= limit {
		t.Errorf("%d", room)
	}
}

func TestTheBallastGivesWayToARestore(t *testing.T) {
	const limit, size = 256 << 20, 48 << 20
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(limit))
	KeepBallast(size)
	defer dropBallast()
	beside := MemoryRoom(1)
	if ballast.Load() == nil {
		t.Fatal("the ballast was dropped although there was room")
	}
	if room := MemoryRoom(beside + size/2); room < beside+size/2 {
		t.Errorf("there is room for %d bytes, and for %d beside the ballast", room, beside)
	}
}
