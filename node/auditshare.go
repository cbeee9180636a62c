package node

import (
	"sync"
	"time"
)

// auditShares limits what parties such as teams write to a file that they share with rarer
// events. Of each maxSize bytes, one party may write a quarter, and all of them
// together half. By themselves they can therefore fill only half a file in each sharePeriod.
type auditShares struct {
	maxSize int64

	mu            sync.Mutex
	began         time.Time
	used          map[string]int64 // by party
	parties, file int64            // the bytes of all parties, and those of everybody
}

const sharePeriod = 30 * 24 * time.Hour

// admit reports whether a line may be written, and counts it if so. Without a party it always may.
func (s *auditShares) admit(party string, size int64, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file >= s.maxSize || now.Sub(s.began) > sharePeriod {
		s.began, s.used, s.parties, s.file = now, map[string]int64{}, 0, 0
	}
	if party != "" {
		if s.used[party]+size > s.maxSize/4 || s.parties+size > s.maxSize/2 {
			return false
		}
		s.used[party] += size
		s.parties += size
	}
	s.file += size
	return true
}
