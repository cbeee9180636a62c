package console

import (
	"cmp"
	"html/template"
	"slices"

	"jeton/auth"
	"jeton/model/account"
)

// loadRoles reads the roles that the caller can choose from. Without the right to list any, it has none.
func (c *console) loadRoles(r *request) (err error) {
	if r.roles == nil && (r.may(account.ActionGetRole) || r.may(account.ActionPutServiceAccount)) {
		if r.roles, err = c.Store.Users.RoleNames(r.Context(), r.who); as[*auth.PermissionError](err) != nil {
			return nil
		}
	}
	return err
}

func (r *request) knowsRole(name string) bool {
	_, found := slices.BinarySearch(r.roles, name)
	return found
}

// Undefined reports whether the caller can see that no role has the name.
func (l layout) Undefined(role string) bool {
	return l.r.roles != nil && l.r.may(account.ActionGetRole) && !l.r.knowsRole(role)
}

// maxOfferedRoles keeps the page of a user or an account from growing with the cluster's roles.
const maxOfferedRoles = 100

// rolePicker is the list from which roles are chosen.
type rolePicker struct {
	Roles, BuiltIn []roleChoice
	TooMany        bool // the list has only the held roles, and other roles are typed
	Form           form
}

type roleChoice struct {
	Name, Note string
	Ticked     bool
	Marks      template.HTMLAttr // the first box stands for all
}

// RolePicker returns the list for a form about a user or an account that has the roles held.
// principal is the account, if it exists already.
func (l layout) RolePicker(f form, principal string, held []string) (p rolePicker) {
	offered := l.r.roles
	p.Form = f
	if len(offered) > maxOfferedRoles {
		offered, p.TooMany = nil, true
	}
	for _, name := range sorted(slices.Concat(offered, held)) {
		choice := roleChoice{Name: name, Ticked: slices.Contains(held, name)}
		isHeld := choice.Ticked
		if f.Again {
			choice.Ticked = f.Has("roles", name)
		}
		grantable := principal == "" || l.c.permits(l.r, account.ActionPutServiceAccount, principal, []string{name})
		switch {
		case !grantable && !isHeld:
			continue
		case !grantable:
			choice.Note = "you may only remove it"
		case l.Undefined(name):
			choice.Note = "does not exist"
		}
		if _, reserved := account.ReservedRole(name); reserved && !choice.Ticked && !isHeld {
			p.BuiltIn = append(p.BuiltIn, choice)
		} else {
			p.Roles = append(p.Roles, choice)
		}
	}
	if p.Roles != nil {
		p.Roles[0].Marks = f.Marks("roles")
	} else if p.BuiltIn != nil {
		p.BuiltIn[0].Marks = f.Marks("roles")
	}
	return p
}

func sorted(names []string) []string {
	return append([]string{}, slices.Compact(slices.Sorted(slices.Values(names)))...)
}

// enteredRoles returns the roles that were ticked or typed.
func (r *request) enteredRoles() ([]string, error) {
	typed, err := parseNames(r.text("more_roles"))
	return sorted(slices.Concat(r.PostForm["roles"], typed)), cmp.Or(r.refuseTokens("more_roles"), inField("more_roles", err))
}

// chosenRoles returns the entered roles. Each must exist or be held already, so that a role that was
// deleted in the meantime is not assigned silently.
func (c *console) chosenRoles(r *request, held []string) ([]string, error) {
	chosen, err := r.enteredRoles()
	if err = cmp.Or(err, c.loadRoles(r)); err != nil {
		return nil, err
	}
	for _, name := range chosen {
		if !r.knowsRole(name) && !slices.Contains(held, name) {
			field := "more_roles"
			if slices.Contains(r.PostForm["roles"], name) {
				field = "roles"
			}
			return nil, inField(field, invalid("there is no role ["+name+"] that you may grant. Nothing was changed. Choose from the list of roles"))
		}
	}
	return chosen, nil
}

// sameRoles is the notice after a form that has left the roles as they are.
const sameRoles = "The roles are the same as before. Nothing was changed."

// changedRoles returns the roles that are to replace those held. changed is false if there is
// nothing to save, and if there is an error.
func (c *console) changedRoles(r *request, held []string) (roles []string, changed bool, err error) {
	if !r.PostForm.Has("shown") && !r.PostForm.Has("roles") {
		return nil, false, errForm
	}
	if roles, err = r.enteredRoles(); err != nil {
		return nil, false, err
	}
	if ticked := rolesVersion(roles); ticked == rolesVersion(held) || ticked == r.PostForm.Get("shown") {
		return held, false, nil
	}
	// The form might give back a role that somebody has just taken away.
	if err := r.checkShown("the roles", rolesVersion(held)); err != nil {
		return nil, false, err
	}
	roles, err = c.chosenRoles(r, held)
	return roles, err == nil, err
}

func rolesVersion(roles []string) string { return version(sorted(roles)) }

// LimitPicker returns the roles to which a token or a trust of an account can be narrowed.
func (l layout) LimitPicker(f form, ofAccount, limit []string) (choices []roleChoice) {
	for _, name := range sorted(slices.Concat(ofAccount, limit)) {
		choice := roleChoice{Name: name, Ticked: f.Has("roles", name)}
		if !slices.Contains(ofAccount, name) {
			choice.Note = "the account lacks it"
		}
		choices = append(choices, choice)
	}
	if choices != nil {
		choices[0].Marks = f.Marks("roles")
	}
	return choices
}

// chosenLimit returns the roles to which a form narrows a credential; nil if it does not.
func (r *request) chosenLimit() []string {
	if !r.ticked("limit") {
		return nil
	}
	return sorted(r.PostForm["roles"])
}
