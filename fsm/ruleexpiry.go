package fsm

import (
	"encoding/json"
	"maps"
	"slices"
)

// ruleExpiryLevel is the feature level of the rules that expire.
const ruleExpiryLevel = 17

// RuleMadePermanent returns the first rule that would lose its expiry if the record replaced the stored service, or "".
// PutRecord refuses such a record, because a proposer cannot know of an expiry that is being set at the same time.
func (s *State) RuleMadePermanent(record *Record) string {
	known, exists := s.Record(record.Kind, record.Name)
	if !exists || known.Kind != ServiceKind || known.Fields.Level < ruleExpiryLevel {
		return ""
	}
	var before, after struct {
		Allow map[string]struct{ Expires string }
	}
	// The proposers have validated both records.
	_, _ = json.Unmarshal(known.Fields.JSON, &before), json.Unmarshal(record.Fields.JSON, &after)
	for _, name := range slices.Sorted(maps.Keys(after.Allow)) {
		if before.Allow[name].Expires != "" && after.Allow[name].Expires == "" {
			return name
		}
	}
	return ""
}
