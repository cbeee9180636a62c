package account

import (
	"context"
	"slices"

	"jeton/internal/text/wildcard"
)

// Grants reports whether the descriptor's cluster privileges grant the action.
// An entry that is neither a privilege's name nor a pattern of cluster actions
// grants nothing.
func (d Descriptor) Grants(action string) bool {
	return GrantedToEveryone(action) || d.grants(action)
}

func (d *Descriptor) grants(action string) bool {
	for _, name := range d.Cluster {
		if grants(name, action) {
			return true
		}
	}
	return false
}

// GrantedToEveryone reports whether every authenticated caller may do the action, even
// without any role.
func GrantedToEveryone(action string) bool { return action == ActionAuthenticate }

// GrantedToSelf reports whether every authenticated caller may do the action for
// themselves. For another user it needs a privilege. The caller of this function must
// check which user the request is about.
func GrantedToSelf(action string) bool {
	return action == ActionHasPrivileges || action == ActionUserPrivileges || action == ActionChangePassword
}

// GrantedBy returns the named cluster privileges that grant the action,
// narrowest first, for the text of a 403.
func GrantedBy(action string) []string {
	var names []string
	for i := range clusterPrivileges {
		if p := &clusterPrivileges[i]; p.grants(action) {
			names = append(names, p.name)
		}
	}
	return names
}

// grants resolves one entry of Descriptor.Cluster. A pattern grants the actions that it
// matches and those that begin with it: the name of an action covers its sub-actions.
func grants(entry, action string) bool {
	if p, ok := clusterByName[entry]; ok {
		return p.grants(action)
	}
	return isActionPattern(clusterActions[:], entry) && wildcard.MatchOpen(entry, action)
}

// isActionPattern reports whether an entry is a pattern of actions in the given areas.
func isActionPattern(areas []string, entry string) bool { return anyMatches(areas, entry) }

// Roles are the descriptors that a caller has; their union applies. A nil descriptor
// grants nothing.
//
// Check, which compares whole privileges and patterns, is sound but incomplete: yes is
// certain, and no may also mean that two patterns were too complex to compare.
type Roles []*Descriptor

// Grants reports whether one of the descriptors grants the action.
func (r Roles) Grants(action string) bool {
	if GrantedToEveryone(action) {
		return true
	}
	for _, d := range r {
		if d != nil && d.grants(action) {
			return true
		}
	}
	return false
}

// RunsAs reports whether the caller may act as the user of that name.
func (r Roles) RunsAs(user string) bool {
	if user == "" {
		return false
	}
	w := NewWork(context.Background())
	for _, d := range r {
		if d != nil && slices.ContainsFunc(d.RunAs, func(p string) bool { return w.matches(p, user) }) {
			return true
		}
	}
	return false
}
