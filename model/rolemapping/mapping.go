// Package rolemapping has Elasticsearch's role mappings, which give roles to people by what the
// OpenID Connect provider says about them.
package rolemapping

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"jeton/model/account"
)

const (
	maxName     = 255
	maxMetadata = 16 << 10
)

// Mapping gives roles to the people who match its rules.
type Mapping struct {
	Enabled  bool            `json:"enabled"`
	Roles    []string        `json:"roles"`
	Rules    json.RawMessage `json:"rules"`
	Metadata json.RawMessage `json:"metadata,omitempty"`
}

// CheckName returns the faults of a mapping's name. It accepts more than the names of other records,
// because mappings come from Elasticsearch with names such as "Platform team".
func CheckName(name string) (faults []string) {
	if len(name) > maxName || account.CheckName("role mapping", name) != nil || strings.ContainsAny(name, ",/") || strings.Trim(name, ".") == "" {
		return []string{fmt.Sprintf("the name of a role mapping must have 1 to %d printable ASCII characters without a comma or a slash, "+
			"must not begin or end with a space, and must not be only dots", maxName)}
	}
	return nil
}

// CheckForm returns everything that is wrong with the mapping.
func (m *Mapping) CheckForm(string) (faults []string) {
	if n := len(m.Roles); n == 0 || n > account.MaxRoles {
		faults = append(faults, fmt.Sprintf("a role mapping must have 1 to %d [roles], but has %d", account.MaxRoles, n))
	}
	for _, role := range m.Roles {
		if err := account.CheckName("role", role); err != nil {
			faults = append(faults, err.Error())
			break // the text is the same for every name
		}
	}
	if _, err := Parse(m.Rules); err != nil {
		faults = append(faults, err.Error())
	}
	return append(faults, m.checkMetadata()...)
}

func (m *Mapping) checkMetadata() (faults []string) {
	var metadata map[string]json.RawMessage
	switch {
	case len(m.Metadata) > maxMetadata:
		return []string{fmt.Sprintf("[metadata] may have at most %d bytes, but has %d", maxMetadata, len(m.Metadata))}
	case m.Metadata != nil && json.Unmarshal(m.Metadata, &metadata) != nil:
		return []string{"[metadata] must be an object"}
	case slices.ContainsFunc(slices.Collect(maps.Keys(metadata)), func(key string) bool { return strings.HasPrefix(key, "_") }):
		return []string{"the keys of [metadata] may not start with [_]"}
	}
	return nil
}
