package fleet

import (
	"cmp"
	"context"
	"maps"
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
	// maxMarked bounds the markers in one entry.
	maxMarked = 500
)

// Run keeps the markers of guarded services up to date until ctx ends. Several nodes may change a marker at the
// same time, and the leader's next round corrects what is outdated then.
func (k *Keeper) Run(ctx context.Context, leads func() bool) {
	var absent map[string]time.Time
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
		if k.noteGap(unavailable); !unavailable && state.Level() >= fsm.FleetLevel && (woken || leads() && hasMarkers(state) || k.lacksMarker(state)) {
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

// decisive returns, for each service, the guard that its marker names, and the foremost other one.
func decisive(state *fsm.State, processes []*Process) (guards []*Process) {
	foremost := map[string]*Process{}
	for _, p := range processes {
		if marker, marked := state.Guarded(p.Account); marked && marker.Instance == p.ID {
			guards = append(guards, p)
		} else if p.Kind == Guard && p.precedes(foremost[p.Account]) {
			foremost[p.Account] = p
		}
	}
	return slices.AppendSeq(guards, maps.Values(foremost))
}

// precedes prefers a connected guard, and then the one that was last in contact. other may be nil.
func (p *Process) precedes(other *Process) bool {
	if other == nil || p.connected() != other.connected() {
		return other == nil || p.connected()
	}
	return p.Silence < other.Silence
}

// mark asks the members for their guards, and corrects the markers. absent says since when the previous rounds
// have found no guard for a service, and the result is that for the next round.
func (k *Keeper) mark(ctx context.Context, absent map[string]time.Time) (stillAbsent map[string]time.Time) {
	answers, _ := k.cfg.Ask(ctx, Query{ForMarkers: true}) // the guards of a missing node move to the others
	state, guards, foremost := k.cfg.State(), merge(answers), map[string]*Process{}
	for _, p := range guards {
		if p.precedes(foremost[p.Account]) {
			foremost[p.Account] = p
		}
	}
	var c fsm.MarkGuarded
	for service, p := range foremost {
		if _, exists := state.Record(fsm.ServiceKind, service); !exists || !p.connected() {
			continue
		}
		if marker, marked := state.Guarded(service); !marked || marker.Lost || guards[marker.Instance] == nil || !guards[marker.Instance].connected() {
			c.Put = append(c.Put, fsm.GuardedService{Service: service, Instance: p.ID, Host: p.Host})
		}
	}
	stillAbsent = map[string]time.Time{}
	for marker := range state.GuardedServices() {
		named, last := guards[marker.Instance], foremost[marker.Service]
		switch since := cmp.Or(absent[marker.Service], time.Now()); {
		case last != nil && last.connected():
		case named != nil && last.Left: // without the named one, nobody knows which of them was the last
			c.Delete = append(c.Delete, marker.Service)
		case marker.Lost:
		case time.Since(since) < absentAfter:
			stillAbsent[marker.Service] = since
		default:
			lost := *marker
			if lost.Lost = true; named != nil {
				lost.LastContact = k.cfg.Now().Add(-named.Silence).UnixMilli()
			}
			c.Put, stillAbsent[marker.Service] = append(c.Put, lost), since
		}
	}
	if c.Put, c.Delete = c.Put[:min(len(c.Put), maxMarked)], c.Delete[:min(len(c.Delete), maxMarked)]; len(c.Put)+len(c.Delete) > 0 {
		ctx, cancel := context.WithTimeout(ctx, markEvery)
		defer cancel()
		_, _ = k.cfg.Propose(ctx, &c) // the next round repeats it
	}
	return stillAbsent
}
