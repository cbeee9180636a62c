package service

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
)

// Suggestion is a rule for refused calls. The account has called each of the paths with each of the methods.
type Suggestion struct {
	Account         string
	Methods, Paths  []string
	Count, LastSeen int64
}

// Suggest returns rules that admit only the pairs of method and path that these calls have. It also returns the
// accounts with calls that get no rule, because their method is unknown or their path fails IsPart.
func (s Service) Suggest(calls iter.Seq[Calls]) (rules []Suggestion, unknown []string) {
	byPath, byMethods := suggestions{}, suggestions{}
	for c := range calls {
		if c.Method != "" && s.IsPart(c.Path) {
			byPath.merge(c.Account+" "+c.Path, Suggestion{c.Account, []string{c.Method}, []string{c.Path}, c.Count, c.LastSeen})
		} else {
			unknown = append(unknown, c.Account)
		}
	}
	for _, rule := range byPath {
		byMethods.merge(rule.Account+" "+strings.Join(rule.Methods, " "), rule)
	}
	return slices.SortedFunc(maps.Values(byMethods), func(a, b Suggestion) int {
		return cmp.Or(cmp.Compare(a.Account, b.Account), slices.Compare(a.Paths, b.Paths))
	}), unknown
}

type suggestions map[string]Suggestion

func (all suggestions) merge(key string, s Suggestion) {
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(append(a, b...)))) }
	had := all[key]
	all[key] = Suggestion{s.Account, union(had.Methods, s.Methods), union(had.Paths, s.Paths), had.Count + s.Count, max(had.LastSeen, s.LastSeen)}
}

// IsPart reports whether a path has no wildcard, and covers less than the whole service.
func (s Service) IsPart(path string) bool {
	base, _ := ParsePath(s.BasePath() + "/")
	parsed, plain := ParsePath(path)
	return plain && !strings.Contains(path, "*") && !parsed.Covers(base)
}

// BasePath returns the path of the service's URL, without a final slash. It does not allocate.
func (s Service) BasePath() string {
	_, address, _ := strings.Cut(s.URL, "://")
	host, _, _ := strings.Cut(address, "/")
	return strings.TrimSuffix(address[len(host):], "/")
}
