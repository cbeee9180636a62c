package tokens

import (
	"cmp"
	"errors"
	"iter"
	"sync/atomic"
	"time"

	"jeton/fsm"
)

// maxOriginals keeps the entry of a step below fsm.MaxEntry.
const maxOriginals = 1000

// keepOriginalsFor is how long a node keeps its cache after a batch. The cache keeps an old state in memory.
const keepOriginalsFor = time.Minute

// originalsCache lends an fsm.OriginalsCache to one batch at a time. A concurrent batch gets an empty cache, so that
// no team waits for another team's import.
type originalsCache struct {
	idle   atomic.Pointer[fsm.OriginalsCache]
	expiry *time.Timer
}

func newOriginalsCache() *originalsCache {
	c := new(originalsCache)
	c.expiry = time.AfterFunc(keepOriginalsFor, func() { c.idle.Store(nil) })
	return c
}

// pending is fsm.OriginalsCache.Pending.
func (c *originalsCache) pending(state *fsm.State, accounts []string) (pending []string, charged *fsm.State) {
	cache := cmp.Or(c.idle.Swap(nil), new(fsm.OriginalsCache))
	pending, charged = cache.Pending(state, accounts)
	c.idle.Store(cache)
	c.expiry.Reset(keepOriginalsFor)
	return pending, charged
}

// recordOriginals yields the commands that precede an import. They record the accounts' native secrets, which may be
// many, so that no step of the log has to look for them. A secret that is newer than the state cannot be among the keys.
func recordOriginals(state *fsm.State, accounts []string) iter.Seq[*fsm.ImportServiceTokens] {
	return func(yield func(*fsm.ImportServiceTokens) bool) {
		var originals []fsm.ServiceToken
		for _, account := range accounts {
			for t := range state.Originals(account) {
				if originals = append(originals, t); len(originals) < maxOriginals {
					continue
				}
				if !yield(&fsm.ImportServiceTokens{Originals: originals}) {
					return
				}
				originals = nil
			}
		}
		if originals != nil {
			yield(&fsm.ImportServiceTokens{Originals: originals})
		}
	}
}

// checkImportedRoles refuses a team's import into accounts whose roles are larger than a log entry, because Apply
// compares them all with those by which the import was authorized.
func checkImportedRoles(state *fsm.State, planned *fsm.ImportServiceTokens) error {
	size := 0
	for _, name := range planned.UserManaged {
		a, _ := state.ServiceAccount(name)
		for _, role := range a.Roles {
			size += len(role)
		}
	}
	if size > fsm.MaxEntry {
		return errors.New("the accounts of these keys have too many roles for one request, and nothing was imported: import the keys of fewer accounts at a time")
	}
	return nil
}
