package tokens

import (
	"errors"
	"iter"

	"jeton/fsm"
)

// maxOriginals keeps the entry of a step below fsm.MaxEntry.
const maxOriginals = 1000

// pendingOriginals is fsm.OriginalsCache.Pending. The caches are in a pool, so that no import waits for another, and
// an idle node frees the old states that they refer to.
func (s *Service) pendingOriginals(state *fsm.State, accounts []string) (pending []string, charged *fsm.State) {
	cache, reused := s.originals.Get().(*fsm.OriginalsCache)
	if !reused {
		cache = new(fsm.OriginalsCache)
	}
	defer s.originals.Put(cache)
	return cache.Pending(state, accounts)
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
