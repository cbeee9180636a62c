package account

import (
	"slices"
	"strings"
)

// Resolver returns the actions of an application's privilege, or none if it is not
// defined.
type Resolver = func(application, privilege string) (actions []string)

// answerFunc receives the answer for one privilege on one index or resource.
type answerFunc func(thing, privilege string, held bool)

// lookup returns the privilege with that name, or one that stands for a pattern of the
// areas' actions; nil if entry is neither. A pattern also covers all actions that begin
// with it.
func lookup(byName map[string]*privilege, areas []string, entry string) *privilege {
	if p, ok := byName[entry]; ok {
		return p
	}
	if !isActionPattern(areas, entry) {
		return nil
	}
	return &privilege{allow: []string{entry + "*"}}
}

func lookupAll(byName map[string]*privilege, areas, entries []string) []*privilege {
	var list []*privilege
	for _, entry := range entries {
		if p := lookup(byName, areas, entry); p != nil {
			list = append(list, p)
		}
	}
	return list
}

// includes reports whether each pattern of asked is covered by one of the held
// privileges.
func (w *Work) includes(held []*privilege, asked *privilege) bool {
	return asked != nil && !slices.ContainsFunc(asked.allow, func(action string) bool {
		return !slices.ContainsFunc(held, func(p *privilege) bool {
			return w.anyContains(p.allow, action) && !slices.ContainsFunc(p.except, func(except string) bool {
				return !slices.Contains(asked.except, except) && mayOverlap(except, action)
			})
		})
	})
}

// hasCluster reports whether the entries of Descriptor.Cluster grant all that a
// cluster privilege, or a pattern of cluster actions, grants.
func (w *Work) hasCluster(held []string, asked string) bool {
	return w.includes(lookupAll(clusterByName, clusterActions[:], held), lookup(clusterByName, clusterActions[:], asked))
}

// index answers for each name and privilege of asked. It uses the held entries that cover
// everything that the name or pattern matches. A pattern matches restricted names only if
// asked allows them.
func (w *Work) index(held []IndexPrivileges, asked IndexPrivileges, answer answerFunc) {
	for _, name := range asked.Names {
		allowed := asked.AllowRestrictedIndices || isLiteral(name)
		restricted := allowed && mayBeRestricted(name)
		nothing := !allowed && w.anyContains(restrictedNames[:], name)
		var privileges []*privilege
		for _, e := range held {
			if !nothing && (e.AllowRestrictedIndices || !restricted) && w.anyContains(e.Names, name) && w.spend(len(e.Privileges)) {
				privileges = append(privileges, lookupAll(indexByName, indexActions[:], e.Privileges)...)
			}
		}
		for _, p := range asked.Privileges {
			if w.err != nil {
				return
			}
			answer(name, p, w.includes(privileges, lookup(indexByName, indexActions[:], p)))
		}
	}
}

func mayBeRestricted(name string) bool {
	return strings.HasPrefix(name, "/") || slices.ContainsFunc(restrictedNames[:], func(r string) bool { return mayOverlap(r, name) })
}

// applicationGrant is an entry of a role with its privileges resolved to actions.
type applicationGrant struct {
	resources []string
	known     map[string]bool // names of privileges, and actions that are not patterns
	patterns  []string
}

// grants: a pattern of actions does not cover the name of a privilege, but * does.
func (g applicationGrant) grants(w *Work, privilege string) bool {
	return w.spend(0) && g.known[privilege] || slices.Contains(g.patterns, "*") ||
		!isPrivilegeName(privilege) && w.anyContains(g.patterns, privilege)
}

// application answers for each resource and privilege of asked. It uses the held entries
// that cover all resources that the pattern matches. A privilege is held if an entry has
// its name or all of its actions.
func (w *Work) application(held []ApplicationPrivileges, asked ApplicationPrivileges, resolve Resolver, answer answerFunc) {
	var grants []applicationGrant
	for _, h := range held {
		if !w.contains(h.Application, asked.Application) {
			continue
		}
		g := applicationGrant{h.Resources, map[string]bool{}, nil}
		for _, p := range h.Privileges {
			for _, action := range slices.Concat(resolve(asked.Application, p), []string{p}) {
				if !isLiteral(action) {
					g.patterns = append(g.patterns, action)
				} else if w.spend(0) {
					g.known[action] = true
				}
			}
		}
		grants = append(grants, g)
	}
	for _, resource := range asked.Resources {
		var about []applicationGrant
		for _, g := range grants {
			if w.anyContains(g.resources, resource) {
				about = append(about, g)
			}
		}
		lacks := func(p string) bool {
			return !slices.ContainsFunc(about, func(g applicationGrant) bool { return g.grants(w, p) })
		}
		for _, p := range asked.Privileges {
			actions := resolve(asked.Application, p)
			has := !lacks(p) || len(actions) > 0 && !slices.ContainsFunc(actions, lacks)
			if w.err != nil {
				return
			}
			answer(resource, p, has)
		}
	}
}
