package auth

import (
	"iter"
	"slices"
	"sync/atomic"

	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/model/person"
	"jeton/model/resource"
	"jeton/model/rolemapping"
)

// parsedMapping is a role mapping's record in the form that decides about people.
type parsedMapping struct {
	record *fsm.Record
	rule   *rolemapping.Rule // nil if the mapping gives nothing
	roles  []string
}

func parseMapping(record *fsm.Record) parsedMapping {
	m := stored.Decoded(resource.RoleMappings, new(rolemapping.Mapping), record.Fields)
	parsed := parsedMapping{record: record, roles: m.Roles}
	if m.Enabled {
		parsed.rule, _ = rolemapping.Parse(m.Rules) // rules that cannot be read match nobody
	}
	return parsed
}

// mappingCache has the parsed role mappings of the state that was used last.
type mappingCache struct {
	last atomic.Pointer[parsedMappings]
}

type parsedMappings struct {
	version  fsm.RecordsVersion
	list     []parsedMapping
	verdicts *verdictCache // for this list
}

// of returns the mappings of a state in the order of their names. Records never change, so it parses
// only those that the last state lacked.
func (c *mappingCache) of(state *fsm.State) *parsedMappings {
	last := c.last.Load()
	if last != nil && last.version == state.RecordsVersion() {
		return last
	}
	known := map[*fsm.Record]parsedMapping{}
	if last != nil {
		for _, m := range last.list {
			known[m.record] = m
		}
	}
	next := &parsedMappings{version: state.RecordsVersion()}
	for record := range state.Records(resource.RoleMappings.Name) {
		m, parsed := known[record]
		if !parsed {
			m = parseMapping(record)
		}
		next.list = append(next.list, m)
	}
	next.verdicts = new(verdictCache)
	if last != nil && slices.EqualFunc(last.list, next.list, func(a, b parsedMapping) bool { return a.record == b.record }) {
		next.verdicts = last.verdicts // a record of a different kind has changed
	}
	c.last.Store(next)
	return next
}

// RolesFor returns the roles that the mappings give for these claims.
func (d *Directory) RolesFor(state *fsm.State, claims *person.Claims) []string {
	return d.mappings.of(state).judge(claims, claims.Session()).roles
}

// MappedRoles yields the name and the roles of each mapping, in the order of the names.
func (d *Directory) MappedRoles(state *fsm.State) iter.Seq2[string, []string] {
	return func(yield func(string, []string) bool) {
		for _, m := range d.mappings.of(state).list {
			if !yield(m.record.Name, m.roles) {
				return
			}
		}
	}
}
