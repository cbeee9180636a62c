package fleet

import (
	"cmp"
	"context"
	"slices"
	"time"

	"jeton/fsm"
)

const (
	// markEvery is how often the leader compares the markers with the guards. A node that sees a guard arrive or
	// leave does that at once, but at most once in minPause.
	markEvery, minPause = 5 * time.Second, time.Second
	// absentAfter is how long a service must have been without a guard. Guards find a node within half of it.
	absentAfter = 20 * time.Second
	// renewalGap is how long a guard can run without a contact.
	renewalGap = 2 * time.Second
	// maxMarked bounds the markers in one entry.
	maxMarked = 500
)

// Run keeps the markers of guarded services up to date until ctx ends. Several nodes may change a marker at the
// same time, and the leader's next round corrects what is outdated then.
func (k *Keeper) Run(ctx context.Context, leads func() bool) {
	var absent absences
	for {
		woken := false
		select {
		case <-k.wake:
			woken = true
		case <-time.After(markEvery - minPause):
		case <-ctx.Done():
			return
		}
		k.expire()
		state := k.cfg.State()
		unavailable := state.HasRecords(fsm.ServiceKind) && k.cfg.Ready(ctx) != nil
		k.noteGap(unavailable)
		if !unavailable && (woken || leads() && hasMarkers(state) || k.lacksMarker(state)) {
			absent = k.mark(ctx, absent)
		} else {
			absent = nil
		}
		select {
		case <-time.After(minPause):
		case <-ctx.Done():
		}
	}
}

func hasMarkers(state *fsm.State) bool {
	for range state.GuardedServices() {
		return true
	}
	return false
}

// lacksMarker reports whether a guard at this node has a service without a marker, as after an upgrade.
func (k *Keeper) lacksMarker(state *fsm.State) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, p := range k.processes {
		if _, marked := state.Guarded(p.Account); p.Kind == Guard && !marked && !p.Left && time.Since(p.heard) < guardSilence {
			return true
		}
	}
	return false
}

// forMarkers leaves out the processes that cannot change a marker. A service that has a connected guard needs only
// that one, and the one that its marker names.
func forMarkers(state *fsm.State, processes []*Process) []*Process {
	connected := map[string]*Process{}
	for _, p := range processes {
		if p.Kind == Guard && p.connected() {
			connected[p.Account] = p
		}
	}
	return slices.DeleteFunc(processes, func(p *Process) bool {
		marker, marked := state.Guarded(p.Account)
		return p.Kind != Guard || cmp.Or(connected[p.Account], p) != p && (!marked || marker.Instance != p.ID)
	})
}

// goneFor returns how long ago a guard can last have run. It is negative while the guard is connected.
func (p *Process) goneFor() time.Duration {
	switch {
	case p.connected():
		return p.Silence - time.Hour
	case p.Left:
		return p.Silence
	}
	return p.Silence - renewalGap
}

// absences says since when consecutive rounds have found no guard for a service.
type absences map[string]time.Time

// mark asks the members for their guards, and corrects the markers.
func (k *Keeper) mark(ctx context.Context, absent absences) absences {
	responses, _ := k.cfg.Ask(ctx, Request{ForMarkers: true}) // the guards of a missing node move to the others
	c, absent := corrections(k.cfg.State(), merge(responses), absent, k.cfg.Now())
	c.Put, c.Delete = c.Put[:min(len(c.Put), maxMarked)], c.Delete[:min(len(c.Delete), maxMarked)]
	if len(c.Put)+len(c.Delete) > 0 {
		ctx, cancel := context.WithTimeout(ctx, markEvery)
		defer cancel()
		_, _ = k.cfg.Propose(ctx, &c) // the next round repeats it
	}
	return absent
}

// corrections compares the markers with the guards, which are indexed by their ids.
func corrections(state *fsm.State, guards map[string]*Process, absent absences, now time.Time) (c fsm.MarkGuarded, stillAbsent absences) {
	last := map[string]*Process{} // by service
	for _, p := range guards {
		if known := last[p.Account]; known == nil || p.goneFor() < known.goneFor() {
			last[p.Account] = p
		}
	}
	markerOf := func(p *Process) fsm.GuardedService {
		return fsm.GuardedService{Service: p.Account, Instance: p.ID, Host: p.Host}
	}
	for service, p := range last {
		if _, exists := state.Record(fsm.ServiceKind, service); !exists || !p.connected() {
			continue
		}
		if marker, marked := state.Guarded(service); !marked || marker.Lost || guards[marker.Instance] == nil || !guards[marker.Instance].connected() {
			c.Put = append(c.Put, markerOf(p))
		}
	}
	stillAbsent = absences{}
	for marker := range state.GuardedServices() {
		// If no node remembers the named guard, it may have outlived those that they do remember.
		named, p := guards[marker.Instance], last[marker.Service]
		since := cmp.Or(absent[marker.Service], time.Now())
		switch {
		case p != nil && p.connected():
			continue
		case named != nil && p.Left:
			c.Delete = append(c.Delete, marker.Service)
		case marker.Lost:
			continue
		case named != nil && p != named:
			c.Put = append(c.Put, markerOf(p))
		case time.Since(since) >= absentAfter:
			lost := *marker
			lost.Lost = true
			if named != nil {
				lost.LastContact = now.Add(-named.Silence).UnixMilli()
			}
			c.Put = append(c.Put, lost)
		}
		stillAbsent[marker.Service] = since
	}
	return c, stillAbsent
}
