package console

import (
	"cmp"
	"net/url"
	"strconv"
	"strings"

	"jeton/security"
	"jeton/security/account"
	"jeton/security/token"
)

type userRow struct {
	security.User
	Reserved bool
}

func (c *console) users(r *request) (view, error) {
	data := struct {
		Rows []userRow
		pager
	}{pager: pagerOf(r, "users")}
	found, err := c.Security.SearchUsers(r.Context(), r.who, data.search())
	data.Total = found.Total
	for _, u := range found.Items {
		data.Rows = append(data.Rows, userRow{u, isReserved(u)})
	}
	return view{"users", "Users", data}, err
}

func isReserved(u security.User) bool {
	_, ok := account.LookupReservedUser(u.Username)
	return ok
}

// userOf returns the user that a request names.
func (c *console) userOf(r *request) (security.User, error) {
	name := r.FormValue("user")
	found, err := c.Security.Users(r.Context(), r.who, []string{name})
	if err == nil && len(found) == 0 {
		err = &security.ArgumentError{Reason: "there is no user [" + name + "]"}
	}
	return append(found, security.User{})[0], err
}

// user is the page on which a user is changed.
func (c *console) user(r *request) (view, error) {
	u, err := c.userOf(r)
	if err != nil {
		return view{}, err
	}
	return view{"user", u.Username, userRow{u, isReserved(u)}}, nil
}

func userLink(name string) string { return root + "user?" + url.Values{"user": {name}}.Encode() }

// password returns the password of a form; none if its field is empty.
func (r *request) password() (p security.NewPassword) {
	if text := r.PostForm.Get("password"); text != "" {
		p.Clear = new(token.SecretFrom(text))
	}
	return p
}

func (c *console) createUser(r *request) (done, error) {
	name := strings.TrimSpace(r.PostForm.Get("user"))
	roles, err := c.enteredRoles(r, nil)
	if err = cmp.Or(r.refuseTokens("user"), err); err != nil {
		return done{}, err
	}
	there, err := c.Security.Users(r.Context(), r.who, []string{name})
	if err == nil && len(there) > 0 {
		err = &security.ArgumentError{Reason: "user [" + name + "] already exists"}
	}
	if err != nil {
		return done{}, err
	}
	created, err := c.Security.PutUser(r.Context(), r.who, security.UserChange{Username: name, Password: r.password(), Roles: roles, Enabled: true})
	if err == nil && !created {
		err = replaced("user", name)
	}
	return done{next: root + "users", notice: "User " + name + " was created."}, err
}

// changeUser changes a user's roles.
func (c *console) changeUser(r *request) (done, error) {
	u, err := c.userOf(r)
	if err != nil {
		return done{}, err
	}
	roles, changed, err := c.changedRoles(r, u.Roles)
	if !changed {
		return done{next: userLink(u.Username), notice: sameRoles}, err
	}
	_, err = c.Security.PutUser(r.Context(), r.who, security.UserChange{
		Username: u.Username, Roles: roles, FullName: u.FullName, Email: u.Email, Metadata: u.Metadata, Enabled: u.Enabled,
	})
	return done{next: userLink(u.Username), notice: "The roles of " + u.Username + " were changed."}, err
}

func (c *console) changePassword(r *request) (done, error) {
	name := r.PostForm.Get("user")
	if name == "" { // ChangePassword would change the caller's
		return done{}, errForm
	}
	err := c.Security.ChangePassword(r.Context(), r.who, name, r.password())
	return done{next: userLink(name), notice: "The password of " + name + " was changed. The previous one, and every session that was started with it, ended."}, err
}

func (c *console) enableUser(r *request) (done, error) {
	name := r.PostForm.Get("user")
	enabled, err := strconv.ParseBool(r.PostForm.Get("enabled"))
	if err != nil {
		return done{}, errForm
	}
	notice := "User " + name + " is disabled. No node accepts the password."
	if enabled {
		notice = "User " + name + " is enabled."
	}
	return done{next: userLink(name), notice: notice}, c.Security.SetUserEnabled(r.Context(), r.who, name, enabled)
}

func (c *console) askDeleteUser(r *request) (question, error) {
	u, err := c.userOf(r)
	return question{
		Text: "Delete user " + u.Username + "?", Detail: "The password stops working at once, at every node. This cannot be undone.",
		Button: "Delete user", Cancel: userLink(u.Username), Form: url.Values{"user": {u.Username}},
	}, err
}

func (c *console) deleteUser(r *request) (done, error) {
	name := r.PostForm.Get("user")
	found, err := c.Security.DeleteUser(r.Context(), r.who, name)
	if err == nil && !found {
		err = absent("user", name)
	}
	return done{next: root + "users", notice: "User " + name + " was deleted."}, err
}

type roleRow struct {
	security.Role
	Reserved bool
}

// usefulPrivileges are the cluster privileges with a meaning in Jeton, for the form of a new role.
var usefulPrivileges = []struct{ Name, Grants string }{
	{"monitor", "see the nodes and the metrics"},
	{"read_security", "see users, roles, accounts and tokens"},
	{"manage_service_account", "manage the tokens of built-in service accounts"},
	{"manage_token", "create and revoke OAuth tokens"},
	{"manage", "change the cluster's settings and nodes"},
	{"manage_security", "manage users, roles, accounts and tokens: everything"},
}

func (c *console) roles(r *request) (view, error) {
	data := struct {
		Rows       []roleRow
		Privileges any
		pager
	}{Privileges: usefulPrivileges, pager: pagerOf(r, "roles")}
	found, err := c.Security.SearchRoles(r.Context(), r.who, data.search())
	data.Total = found.Total
	for _, role := range found.Items {
		_, reserved := account.ReservedRole(role.Name)
		data.Rows = append(data.Rows, roleRow{role, reserved})
	}
	return view{"roles", "Roles", data}, err
}

func (c *console) createRole(r *request) (done, error) {
	name := strings.TrimSpace(r.PostForm.Get("role"))
	if err := r.refuseTokens("role", "description", "cluster"); err != nil {
		return done{}, err
	}
	there, err := c.Security.Roles(r.Context(), r.who, []string{name})
	if err == nil && len(there) > 0 {
		err = &security.ArgumentError{Reason: "role [" + name + "] already exists"}
	}
	if err != nil {
		return done{}, err
	}
	created, err := c.Security.PutRole(r.Context(), r.who, name, account.Descriptor{Cluster: r.PostForm["cluster"], Description: r.PostForm.Get("description")})
	if err == nil && !created {
		err = replaced("role", name)
	}
	return done{next: root + "roles", notice: "Role " + name + " was created."}, err
}

func (c *console) askDeleteRole(r *request) (question, error) {
	name := r.PostForm.Get("role")
	there, err := c.Security.Roles(r.Context(), r.who, []string{name})
	if err == nil && len(there) == 0 {
		err = absent("role", name)
	}
	return question{
		Text: "Delete role " + name + "?", Detail: "Users and service accounts that have it lose what it grants, at once. This cannot be undone.",
		Button: "Delete role", Cancel: root + "roles", Form: url.Values{"role": {name}},
	}, err
}

func (c *console) deleteRole(r *request) (done, error) {
	name := r.PostForm.Get("role")
	found, err := c.Security.DeleteRole(r.Context(), r.who, name)
	if err == nil && !found {
		err = absent("role", name)
	}
	return done{next: root + "roles", notice: "Role " + name + " was deleted."}, err
}
