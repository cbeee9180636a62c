package account

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// UserPrivileges are the privileges of a caller, as GET /_security/user/_privileges shows
// them: sorted and without duplicates.
type UserPrivileges struct {
	Cluster []string `json:"cluster"`
	// Global has an entry for each operation of each role, in the order of the roles.
	Global        []Global                    `json:"global"`
	Indices       []UserIndexPrivileges       `json:"indices"`
	Applications  []ApplicationPrivileges     `json:"applications"`
	RunAs         []string                    `json:"run_as"`
	RemoteIndices []UserRemoteIndexPrivileges `json:"remote_indices,omitempty"`
	RemoteCluster []RemoteClusterPrivileges   `json:"remote_cluster,omitempty"`
}

// UserIndexPrivileges are IndexPrivileges in the format of that API, which has lists of
// field and document limits.
type UserIndexPrivileges struct {
	Names                  []string        `json:"names"`
	Privileges             []string        `json:"privileges"`
	FieldSecurity          []FieldSecurity `json:"field_security,omitempty"`
	Query                  []string        `json:"query,omitempty"`
	AllowRestrictedIndices bool            `json:"allow_restricted_indices"`
}

// UserRemoteIndexPrivileges are UserIndexPrivileges on other clusters.
type UserRemoteIndexPrivileges struct {
	UserIndexPrivileges
	Clusters []string `json:"clusters"`
}

// Summary returns what the roles grant, merged as in Elasticsearch: entries for the same indices
// become one, and so do those for the same resources or privileges of an application. Entries for
// remote indices only lose their duplicates.
func (r Roles) Summary() UserPrivileges {
	s := UserPrivileges{Global: []Global{}, Indices: []UserIndexPrivileges{}}
	indices := map[string]UserIndexPrivileges{}
	var applications []ApplicationPrivileges
	listed := map[string]bool{}
	isNew := func(entry any) bool {
		key := keyOf(entry)
		defer func() { listed[key] = true }()
		return !listed[key]
	}
	for _, d := range r {
		if d == nil {
			continue
		}
		s.Cluster = append(s.Cluster, d.Cluster...)
		s.RunAs = append(s.RunAs, d.RunAs...)
		for _, e := range d.Global.operations() {
			if isNew(e) {
				s.Global = append(s.Global, e)
			}
		}
		for _, e := range d.Indices {
			if len(d.Indices) > 1 || !e.grantsNothing() {
				mergeIndices(indices, e.shown())
			}
		}
		for _, e := range d.RemoteIndices {
			if shown := (UserRemoteIndexPrivileges{e.shown(), sorted(e.Clusters)}); isNew(shown) {
				s.RemoteIndices = append(s.RemoteIndices, shown)
			}
		}
		for _, e := range d.RemoteCluster {
			if e = (RemoteClusterPrivileges{sorted(e.Privileges), sorted(e.Clusters)}); isNew(e) {
				s.RemoteCluster = append(s.RemoteCluster, e)
			}
		}
		applications = append(applications, d.Applications...)
	}
	s.Cluster, s.RunAs = sorted(s.Cluster), sorted(s.RunAs)
	s.Indices = orEmpty(slices.SortedFunc(maps.Values(indices), compareIndices))
	slices.SortFunc(s.RemoteIndices, func(a, b UserRemoteIndexPrivileges) int {
		return cmp.Or(compareIndices(a.UserIndexPrivileges, b.UserIndexPrivileges), slices.Compare(a.Clusters, b.Clusters))
	})
	applications = mergeApplications(applications, func(e ApplicationPrivileges) []string { return e.Resources })
	s.Applications = mergeApplications(applications, func(e ApplicationPrivileges) []string { return e.Privileges })
	slices.SortFunc(s.Applications, func(a, b ApplicationPrivileges) int {
		return cmp.Or(strings.Compare(a.Application, b.Application),
			slices.Compare(a.Privileges, b.Privileges), slices.Compare(a.Resources, b.Resources))
	})
	s.Applications = orEmpty(s.Applications)
	return s
}

// sorted returns the distinct strings of a list, which it does not change.
func sorted(list []string) []string {
	return orEmpty(slices.Compact(slices.Sorted(slices.Values(list))))
}

// keyOf returns a map key for the values.
func keyOf(values ...any) string {
	key, _ := json.Marshal(values) // strings and booleans can always be marshalled
	return string(key)
}

// grantsNothing reports whether the entry is an explicit denial.
func (e IndexPrivileges) grantsNothing() bool {
	return len(e.Privileges) > 0 && strings.EqualFold(e.Privileges[0], "none")
}

func (e IndexPrivileges) shown() UserIndexPrivileges {
	shown := UserIndexPrivileges{Names: sorted(e.Names), Privileges: sorted(e.Privileges), AllowRestrictedIndices: e.AllowRestrictedIndices}
	if f := e.FieldSecurity.short(); f != nil {
		shown.FieldSecurity = []FieldSecurity{*f}
	}
	if e.Query != "" {
		shown.Query = []string{e.Query}
	}
	return shown
}

func mergeIndices(to map[string]UserIndexPrivileges, e UserIndexPrivileges) {
	key := keyOf(e.Names, e.AllowRestrictedIndices)
	if known, ok := to[key]; ok {
		e.Privileges = sorted(slices.Concat(known.Privileges, e.Privileges))
		e.FieldSecurity = eitherLimit(known.FieldSecurity, e.FieldSecurity)
		e.Query = eitherLimit(known.Query, e.Query)
	}
	to[key] = e
}

// eitherLimit returns the limits of two entries without duplicates, or none if one entry has none.
func eitherLimit[T string | FieldSecurity](known, added []T) []T {
	if len(known) == 0 || len(added) == 0 {
		return nil
	}
	for _, limit := range added {
		i, found := slices.BinarySearchFunc(known, keyOf(limit), func(l T, key string) int { return strings.Compare(keyOf(l), key) })
		if !found {
			known = slices.Insert(known, i, limit)
		}
	}
	return known
}

func compareIndices(a, b UserIndexPrivileges) int {
	if order := cmp.Or(slices.Compare(a.Names, b.Names), slices.Compare(a.Privileges, b.Privileges)); order != 0 {
		return order
	}
	return strings.Compare(keyOf(a), keyOf(b))
}

func (f *FieldSecurity) everything() bool {
	return f == nil || slices.Equal(f.Grant, []string{"*"}) && len(f.Except) == 0
}

// short returns nil if there is no limit, and drops an empty list of exceptions.
func (f *FieldSecurity) short() *FieldSecurity {
	switch {
	case f.everything():
		return nil
	case len(f.Except) == 0:
		return &FieldSecurity{Grant: f.Grant}
	}
	return f
}

// mergeApplications merges the entries of an application for which same returns the same set.
func mergeApplications(list []ApplicationPrivileges, same func(ApplicationPrivileges) []string) []ApplicationPrivileges {
	merged := map[string]ApplicationPrivileges{}
	for _, e := range list {
		key := keyOf(e.Application, sorted(same(e)))
		known := merged[key]
		merged[key] = ApplicationPrivileges{e.Application, append(known.Privileges, e.Privileges...), append(known.Resources, e.Resources...)}
	}
	var result []ApplicationPrivileges
	for _, e := range merged {
		result = append(result, ApplicationPrivileges{e.Application, sorted(e.Privileges), sorted(e.Resources)})
	}
	return result
}

// operations returns each operation of each category as an entry of its own, sorted.
func (g Global) operations() []Global {
	var list []Global
	for _, category := range slices.Sorted(maps.Keys(g)) {
		for _, operation := range slices.Sorted(maps.Keys(g[category])) {
			kinds := map[string][]string{}
			for kind, patterns := range g[category][operation] {
				kinds[kind] = sorted(patterns)
			}
			list = append(list, Global{category: {operation: kinds}})
		}
	}
	return list
}
