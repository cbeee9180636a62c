package jwt

import (
	"encoding/binary"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"jeton/fsm"
	"jeton/model/workload"
)

// trustViews keeps the trusts of one team from slowing the JWTs of another. A view is an index of
// only the trusts that may meet one requirement, such as role=read. Views never change a result.
//
// Callers can state any requirement, so a view is built only after slow searches have cost about as
// much, and all views together have a memory limit.
type trustViews struct {
	current atomic.Pointer[viewSet]
	wasted  atomic.Int64 // the work of slow searches that no view was built for yet
}

type viewSet struct {
	// expires ends all views, because an unused one keeps an old state's trusts in memory.
	expires time.Time
	views   sync.Map // *trustView by viewKey
	size    atomic.Int64
}

type trustView struct {
	claimIndex
	counted atomic.Int64 // its part of viewSet.size
}

const (
	viewLifetime = time.Minute
	ordinaryWork = 64 // the most work of a search that is not slow
	buildingWork = 2  // the work of building a view, for each trust of the state
	// viewOverhead is the memory of an empty view, and spareViewMemory is what views may use beyond
	// twice the memory of the whole index. Both are in bytes.
	viewOverhead, spareViewMemory = 1 << 10, 1 << 20
)

// matching returns the matching trusts that may meet the conditions, or nil if those have no view.
func (v *trustViews) matching(all *claimIndex, now time.Time, state *fsm.State, conditions []Condition, issuers []string, claims workload.Claims) []*fsm.Trust {
	set := v.current.Load()
	if set == nil {
		return nil
	}
	if now.After(set.expires) {
		v.current.CompareAndSwap(set, nil)
		return nil
	}
	key := viewKey(conditions)
	stored, _ := set.views.Load(key)
	view, ok := stored.(*trustView)
	if !ok {
		return nil
	}
	found, _ := view.matching(state, issuers, claims)
	if size := view.size.Load() + int64(viewOverhead+2*len(key)); size != view.counted.Load() {
		total := set.size.Add(size - view.counted.Swap(size))
		if total > 2*all.size.Load()+spareViewMemory && set.views.CompareAndDelete(key, view) {
			set.size.Add(-size)
		}
	}
	return found
}

// pay counts the work of a search among all trusts. It reports whether that has paid for a new view
// of the conditions. The caller must then call matching, which fills the view and counts its memory.
func (v *trustViews) pay(state *fsm.State, conditions []Condition, work int, now time.Time) bool {
	if work <= ordinaryWork || !slices.ContainsFunc(conditions, func(c Condition) bool { return c.Kind != kindPrivilege }) {
		return false
	}
	if v.wasted.Add(int64(work-ordinaryWork)) < int64(buildingWork*state.TrustList("").Len()) {
		return false
	}
	v.wasted.Store(0)
	set := v.current.Load()
	if set == nil {
		set = &viewSet{expires: now.Add(viewLifetime)}
		v.current.Store(set)
	}
	view := &trustView{}
	for _, c := range conditions { // copied, so that the view keeps no request in memory
		own := Condition{Kind: strings.Clone(c.Kind)}
		for _, value := range c.Values {
			own.Values = append(own.Values, strings.Clone(value))
		}
		view.only = append(view.only, own)
	}
	_, existed := set.views.LoadOrStore(viewKey(conditions), view)
	return !existed
}

// viewKey differs for any two lists of conditions, whatever characters their values have.
func viewKey(conditions []Condition) string {
	key := make([]byte, 0, 128)
	for _, c := range conditions {
		key = binary.AppendUvarint(append(append(key, c.Kind...), '='), uint64(len(c.Values)))
		for _, value := range c.Values {
			key = append(binary.AppendUvarint(key, uint64(len(value))), value...)
		}
	}
	return string(key)
}
