package console

import (
	"strings"

	"jeton/security"
	"jeton/security/account"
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
	Who    *security.Identity // nil: nobody has signed in
	CSRF   string
	Notice string
	Error  string
	Static string // path of the script and the style

	c     *console
	r     *request
	route *route
}

// Nav returns the pages that the caller may see.
func (l layout) Nav() []navigation {
	var nav []navigation
	for i := range routes {
		if rt := &routes[i]; rt.title != "" && l.r.may(rt.action) {
			nav = append(nav, navigation{rt.title, rt.path(), rt == l.route.parent()})
		}
	}
	return nav
}

// parent returns the page in the navigation to which a page or a form belongs: users for user and
// delete-user.
func (rt *route) parent() *route {
	for i := range routes {
		name := strings.TrimSuffix(routes[i].name, "s")
		if routes[i].title != "" && strings.Contains(rt.name, name) {
			return &routes[i]
		}
	}
	return nil
}

func routeNamed(name string) *route {
	for i := range routes {
		if routes[i].name == name {
			return &routes[i]
		}
	}
	panic("console: no route " + name) // a mistake in a template
}

// Offers reports whether the caller may use the page or the form, at least for some account.
func (l layout) Offers(name string) bool { return l.r.may(routeNamed(name).action) }

// OffersOn is Offers for one account. roles are those that the form would save with it.
func (l layout) OffersOn(name, principal string, roles ...[]string) bool {
	return l.c.permits(l.r, routeNamed(name).action, principal, append(roles, nil)[0])
}

// Manages is OffersOn for a form that can take rights away, which needs no right to grant roles.
func (l layout) Manages(name, principal string) bool {
	return l.r.who.MayOn(routeNamed(name).action, principal)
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
	return c.Security.Permits(r.who, actionOn(namespace, action), principal, roles)
}

// actionOn returns the action as it is named for an account in the namespace.
func actionOn(namespace, action string) string {
	if strings.Contains(action, "/token/") {
		return account.TokenAction(namespace, action)
	}
	return action
}
