package security

import (
	"sync/atomic"

	"jeton/fsm"
	"jeton/internal/person"
	"jeton/internal/resource"
	"jeton/internal/rolemapping"
	"jeton/security/internal/stored"
)

// mappedRoles returns the roles that a person has in a state, each with the sorted names of the role
// mappings that give it.
func (d *directory) mappedRoles(state *fsm.State, claims *person.Claims) map[string][]string {
	roles := map[string][]string{}
	for _, m := range d.mappings.of(state) {
		if m.rule != nil && m.rule.Matches(claims) {
			for _, role := range m.roles {
				roles[role] = append(roles[role], m.record.Name)
			}
		}
	}
	return roles
}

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
	version fsm.RecordsVersion
	list    []parsedMapping
}

// of returns the mappings of a state in the order of their names. Records never change, so it parses
// only those that the last state lacked.
func (c *mappingCache) of(state *fsm.State) []parsedMapping {
	last := c.last.Load()
	if last != nil && last.version == state.RecordsVersion() {
		return last.list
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
	c.last.Store(next)
	return next.list
}
