package cli

import (
	"maps"
	"slices"
	"sync"
	"time"

	jetonclient "jeton/client"
)

// pendingServices collects where a command's revocations may not hold yet. A command can make many, and at the
// same time.
type pendingServices struct {
	mu       sync.Mutex
	services map[string]jetonclient.Pending
}

func (s *pendingServices) add(p jetonclient.Pending) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.services == nil {
		s.services = map[string]jetonclient.Pending{}
	}
	if known, exists := s.services[p.Service]; exists {
		p.NodesConfirmed = p.NodesConfirmed && known.NodesConfirmed
		if known.Until.After(p.Until) {
			p.Until = known.Until
		}
	}
	s.services[p.Service] = p
}

// warn prints a line for each service.
func (s *pendingServices) warn(p *Program) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(s.services)) {
		pending, who := s.services[name], "a guard of "+Visible(name)
		if name == "*" {
			who = "a guard of another service"
		}
		if !pending.NodesConfirmed {
			who = "a node or " + who
		}
		p.Notef("warning: %s is unreachable, and may admit it until %s", who, clockTime(pending.Until))
	}
}

// clockTime returns the next full minute in local time, and the date unless it is today.
func clockTime(t time.Time) string {
	t = t.Add(time.Minute - time.Millisecond).Truncate(time.Minute)
	if t.Format(time.DateOnly) == time.Now().Format(time.DateOnly) {
		return t.Format("15:04")
	}
	return t.Format("15:04 on 2006-01-02")
}
