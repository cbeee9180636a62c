package ops

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"jeton/internal/codes"
)

// nodeSettings has the values of settings by the setting's name, then by the node's name.
type nodeSettings map[string]map[string]string

// add records a node's values. A node that does not report a setting is not compared in it.
func (s nodeSettings) add(node, prefix string, values map[string]string) {
	for name, value := range values {
		if s[prefix+name] == nil {
			s[prefix+name] = map[string]string{}
		}
		s[prefix+name][node] = value
	}
}

// differences has a warning for each setting whose values differ.
func (s nodeSettings) differences() (warnings []codes.Problem) {
	for _, name := range slices.Sorted(maps.Keys(s)) {
		var values, groups []string
		nodes := map[string][]string{}
		for _, node := range slices.Sorted(maps.Keys(s[name])) {
			value := s[name][node]
			if nodes[value] == nil {
				values = append(values, value)
			}
			nodes[value] = append(nodes[value], node)
		}
		for _, value := range values {
			if value == "" {
				groups = append(groups, "unset at "+strings.Join(nodes[value], ", "))
			} else {
				groups = append(groups, value+" at "+strings.Join(nodes[value], ", "))
			}
		}
		if len(groups) > 1 {
			cause := fmt.Sprintf("%s is %s, but %s", name, groups[0], strings.Join(groups[1:], " and "))
			warnings = append(warnings, codes.ProblemSettingsDiffer.New(cause, "give all nodes the same value, and restart those that you change"))
		}
	}
	return warnings
}

// LocalDifferences says which settings differ between the members that answer, although they must
// agree. It is for the program that runs this node, which has no identity.
func (s *Local) LocalDifferences(ctx context.Context) []string {
	settings := nodeSettings{}
	_, reports := s.reports(ctx)
	for _, m := range s.peers.Members() {
		r, answers := reports[m.ID]
		settings.add(m.Name, "", r.Settings)
		// NodesInfo.Warnings leaves these out, because `jeton status` compares them itself.
		if r.Provider != nil {
			settings.add(m.Name, "the identity provider's ", r.Provider.Settings)
		} else if answers && r.err == nil {
			settings.add(m.Name, "the identity provider's ", map[string]string{"name": ""})
		}
	}
	return codes.ProblemSentences(settings.differences())
}
