package account

import (
	"reflect"
	"slices"
)

// Covers reports whether the wide role certainly grants all that the narrow one does, whatever the privileges of
// applications stand for. Like Check, it is sound but incomplete.
func (w *Work) Covers(wide, narrow Descriptor) bool {
	return every(narrow.Cluster, func(name string) bool { return slices.Contains(wide.Cluster, name) || w.hasCluster(wide.Cluster, name) }) &&
		w.containsAll(wide.RunAs, narrow.RunAs) && w.coversGlobal(wide.Global, narrow.Global) &&
		coversEntries(w, wide.Indices, narrow.Indices, w.coversIndices) &&
		coversEntries(w, wide.Applications, narrow.Applications, w.coversApplication) &&
		coversEntries(w, wide.RemoteIndices, narrow.RemoteIndices, func(a, b RemoteIndexPrivileges) bool {
			return w.containsAll(a.Clusters, b.Clusters) && w.coversIndices(a.IndexPrivileges, b.IndexPrivileges)
		}) &&
		coversEntries(w, wide.RemoteCluster, narrow.RemoteCluster, func(a, b RemoteClusterPrivileges) bool {
			return w.containsAll(a.Clusters, b.Clusters) && w.containsAll(a.Privileges, b.Privileges)
		})
}

// CoversActions reports whether the wide actions of an application certainly include the narrow ones.
func (w *Work) CoversActions(wide, narrow []string) bool {
	return every(narrow, func(action string) bool {
		// A * also stands for the names of privileges, which no other pattern covers.
		return slices.Contains(wide, action) || slices.Contains(wide, "*") ||
			(action != "*" && !isPrivilegeName(action) && w.anyContains(wide, action))
	})
}

// coversEntries reports whether a single wide entry covers each narrow one.
func coversEntries[E any](w *Work, wide, narrow []E, covers func(wide, narrow E) bool) bool {
	return every(narrow, func(b E) bool {
		return slices.ContainsFunc(wide, func(a E) bool { return w.spend(0) && (reflect.DeepEqual(a, b) || covers(a, b)) })
	})
}

func (w *Work) coversIndices(wide, narrow IndexPrivileges) bool {
	held := lookupAll(indexByName, indexActions[:], wide.Privileges)
	return (wide.AllowRestrictedIndices || !narrow.AllowRestrictedIndices) && (wide.Query == "" || wide.Query == narrow.Query) &&
		(wide.FieldSecurity == nil || reflect.DeepEqual(wide.FieldSecurity, narrow.FieldSecurity)) &&
		w.containsAll(wide.Names, narrow.Names) &&
		every(narrow.Privileges, func(name string) bool { return w.includes(held, lookup(indexByName, indexActions[:], name)) })
}

func (w *Work) coversApplication(wide, narrow ApplicationPrivileges) bool {
	return w.contains(wide.Application, narrow.Application) && w.containsAll(wide.Resources, narrow.Resources) &&
		w.CoversActions(wide.Privileges, narrow.Privileges)
}

func (w *Work) coversGlobal(wide, narrow Global) bool {
	for category, operations := range narrow {
		for operation, objects := range operations {
			for object, patterns := range objects {
				if !w.containsAll(wide[category][operation][object], patterns) {
					return false
				}
			}
		}
	}
	return true
}
