package console

import (
	"slices"
	"strings"

	"jeton/auth"
	"jeton/model/account"
	"jeton/model/person"
)

// navigation is a link to a page.
type navigation struct {
	Title, Path string
	Current     bool
}

// layout is what every page is made from.
type layout struct {
	Title  string
	Data   any
	Who    *auth.Identity // nil: nobody has signed in
	CSRF   string
	Notice string
	Error  string
	Static string // path of the script and the style

	c       *console
	r       *request
	route   *route
	refused *refusedForm // nil unless Error is about a form
}

// tabs groups the pages. The second group also gets those that are not listed, such as a new kind of record.
var tabs = [][]string{{"{$}"}, {"services", "fleet"}, {"accounts", "tokens", "trusts", "issuers"}, {"users", "roles", "role-mappings"}, {"audit"}}

// menu has a tab for each group, which leads to its first page, and the pages of the current group.
type menu struct{ Tabs, Pages []navigation }

// Nav returns the pages that the caller may see.
func (l layout) Nav() (m menu) {
	groups := slices.Clone(tabs)
	for _, rt := range l.c.routes {
		if rt.title != "" && !slices.Contains(slices.Concat(tabs...), rt.name) {
			groups[1] = append(slices.Clip(groups[1]), rt.name)
		}
	}
	for _, group := range groups {
		var pages []navigation
		for _, name := range group {
			if rt := routeNamed(l.c.routes, name); l.r.may(rt.action) {
				pages = append(pages, navigation{rt.title, rt.path(), l.route.belongsTo(name)})
			}
		}
		current := slices.ContainsFunc(pages, func(p navigation) bool { return p.Current })
		if pages != nil {
			m.Tabs = append(m.Tabs, navigation{pages[0].Title, pages[0].Path, current})
		}
		if current && len(pages) > 1 {
			m.Pages = pages
		}
	}
	return m
}

// Cluster returns the cluster's name, or "" unless the caller has signed in. It leaves out the default name, which would
// only repeat that of the product.
func (l layout) Cluster() string {
	if l.Who == nil || l.c.ClusterName == nil || strings.EqualFold(l.c.ClusterName(), "jeton") {
		return ""
	}
	return l.c.ClusterName()
}

// Caller returns the name of the signed-in caller, without a person's ID.
func (l layout) Caller() string {
	if l.Who.Realm.Name == person.Realm {
		return person.Plain(l.Who.Username)
	}
	return l.Who.Username
}

// belongsTo reports whether a page or a form belongs to a page in the navigation, as user and
// delete-user do to users.
func (rt *route) belongsTo(list string) bool {
	about := func(noun string) bool { return strings.HasSuffix("-"+rt.name, "-"+noun) }
	return about(list) || about(strings.TrimSuffix(list, "s")) || list == "users" && (about("people") || about("person") || about("left-behind"))
}

// routeNamed returns the first route with the name, or nil.
func routeNamed(routes []route, name string) *route {
	for i := range routes {
		if routes[i].name == name {
			return &routes[i]
		}
	}
	return nil
}

// Offers reports whether the caller may use the page or the form, at least for some account.
func (l layout) Offers(name string) bool { return l.r.may(routeNamed(l.c.routes, name).action) }

// OffersOn is Offers for one account. roles are those that the form would save with it.
func (l layout) OffersOn(name, principal string, roles ...[]string) bool {
	return l.c.permits(l.r, routeNamed(l.c.routes, name).action, principal, append(roles, nil)[0])
}

// Manages is OffersOn for a form that can take rights away, which needs no right to grant roles.
func (l layout) Manages(name, principal string) bool {
	return l.r.who.MayOn(routeNamed(l.c.routes, name).action, principal)
}

// Sub returns the layout with other data, for a template that needs both.
func (l layout) Sub(data any) layout {
	l.Data = data
	return l
}

// may reports whether the caller may take the action, at least on some account.
func (r *request) may(action string) bool {
	return action == "" || r.who.MayOn(action, "") || r.who.MayOn(actionOn("", action), "")
}

func (c *console) permits(r *request, action, principal string, roles []string) bool {
	namespace, _, _ := strings.Cut(principal, "/")
	return c.Auth.Permits(r.who, actionOn(namespace, action), principal, roles)
}

// actionOn returns the action as it is named for an account in the namespace.
func actionOn(namespace, action string) string {
	if strings.Contains(action, "/token/") {
		return account.TokenAction(namespace, action)
	}
	return action
}
