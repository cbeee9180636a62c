package calls

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"jeton/fsm"
	"jeton/model/service"
)

// These limit the bytes and the strings of the services that a RuleIndex reads, so that one team's rules cannot make
// the dry runs of all others large. Further services are candidates for every account.
const maxIndexedBytes, maxIndexedStrings = 4 << 20, 100_000

// RuleIndex finds the services whose rules may name an account, so that a plan does not read all services for each
// account that it changes. The zero value is ready to use.
type RuleIndex struct {
	first          string // the first account, for which reading all services is cheaper than indexing them
	version        fsm.RecordsVersion
	bytes, strings int                    // of the services that were read
	services       map[string][]string    // by the indexKey of each string in any version of their records
	current        map[string]*fsm.Record // by name, because a search in the state costs much more
}

// Candidates returns the services of the state that may name the caller or one of its roles, in the order of their names.
func (x *RuleIndex) Candidates(state *fsm.State, who service.Caller) (records []*fsm.Record) {
	if x.first = cmp.Or(x.first, who.Account); x.first == who.Account {
		return slices.Collect(state.Records(fsm.ServiceKind))
	}
	x.update(state)
	names := slices.Clone(x.services[who.Account])
	for i := range len(who.Account) + 1 {
		names = append(names, x.services[who.Account[:i]+"*"]...)
	}
	for _, role := range who.Roles {
		names = append(names, x.services[indexKey(storedRole(role))]...)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if record, exists := x.current[name]; exists {
			records = append(records, record)
		}
	}
	return records
}

// update reads only the changed services, because a plan can alternate between services and accounts.
func (x *RuleIndex) update(state *fsm.State) {
	if x.services == nil {
		x.services, x.current = map[string][]string{}, map[string]*fsm.Record{}
	}
	removed, added := state.RecordsVersion().ChangesSince(x.version)
	x.version = state.RecordsVersion()
	isOtherKind := func(record *fsm.Record) bool { return record.Kind != fsm.ServiceKind }
	for _, record := range slices.DeleteFunc(removed, isOtherKind) {
		delete(x.current, record.Name)
	}
	for _, record := range slices.DeleteFunc(added, isOtherKind) {
		x.current[record.Name] = record
		text := "*"
		size, count := x.bytes+len(record.Fields.JSON), x.strings+bytes.Count(record.Fields.JSON, []byte(`"`))
		if size <= maxIndexedBytes && count <= maxIndexedStrings {
			text, x.bytes, x.strings = string(record.Fields.JSON), size, count
		}
		for part := range strings.SplitSeq(text, `"`) {
			key := indexKey(part)
			if known := x.services[key]; known == nil || known[len(known)-1] != record.Name {
				x.services[key] = append(known, record.Name)
			}
		}
	}
}

// indexKey cuts a pattern after its first star.
func indexKey(text string) string {
	if i := strings.IndexByte(text, '*'); i >= 0 {
		return text[:i+1]
	}
	return text
}
