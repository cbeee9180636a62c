package console

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"jeton/auth"
	"jeton/model/account"
	"jeton/model/person"
	"jeton/model/token"
	"jeton/store/users"
)

type userRow struct {
	users.User
	Reserved bool
}

// maxLatestPeople is how many SSO users stand above the local ones. The page people lists all.
const maxLatestPeople = 20

func (c *console) users(r *request) (view, error) {
	data := struct {
		Rows, BuiltIn []users.User
		People        []person.Profile
		AllPeople     int
		SSO           bool
		pager
	}{pager: pagerOf(r, "users"), SSO: c.Provider != nil}
	found, err := c.Store.Users.SearchUsers(r.Context(), r.who, data.search())
	data.BuiltIn = found.BuiltIn
	data.Rows = pageOfSearch(&data.pager, found.Items, found.Total, orders[users.User]{
		"roles": by(func(u users.User) string { return formatNames(u.Roles) }),
	})
	if err == nil && data.Page == 1 {
		data.People, err = c.findPeople(r, data.Text)
		slices.SortStableFunc(data.People, func(a, b person.Profile) int { return cmp.Compare(b.LastSignIn, a.LastSignIn) })
		data.AllPeople, data.People = len(data.People), data.People[:min(len(data.People), maxLatestPeople)]
	}
	return view{"users", "Users", data}, cmp.Or(err, c.loadRoles(r))
}

func isReserved(u users.User) bool {
	_, ok := account.LookupReservedUser(u.Username)
	return ok
}

// userOf returns the user that a request names.
func (c *console) userOf(r *request) (users.User, error) {
	name := r.FormValue("user")
	found, err := c.Store.Users.Users(r.Context(), r.who, []string{name})
	if err == nil && len(found) == 0 {
		err = &auth.ArgumentError{Reason: "there is no user [" + name + "]"}
	}
	return append(found, users.User{})[0], err
}

// user is the page on which a user is changed.
func (c *console) user(r *request) (view, error) {
	u, err := c.userOf(r)
	if err != nil {
		return view{}, err
	}
	return view{"user", u.Username, userRow{u, isReserved(u)}}, c.loadRoles(r)
}

func userLink(name string) string { return root + "user?" + url.Values{"user": {name}}.Encode() }

// password returns the password of a form; none if its field is empty.
func (r *request) password() (p users.NewPassword) {
	if text := r.PostForm.Get("password"); text != "" {
		p.Clear = new(token.SecretFrom(text))
	}
	return p
}

func (c *console) createUser(r *request) (done, error) {
	name := strings.TrimSpace(r.PostForm.Get("user"))
	roles, err := c.chosenRoles(r, nil)
	if err = cmp.Or(r.refuseTokens("user"), err); err != nil {
		return done{}, err
	}
	there, err := c.Store.Users.Users(r.Context(), r.who, []string{name})
	if err == nil && len(there) > 0 {
		err = inField("user", exists("user", name))
	}
	if err != nil {
		return done{}, err
	}
	created, err := c.Store.Users.PutUser(auth.IfAbsent(r.Context()), r.who, users.UserChange{Username: name, Password: r.password(), Roles: roles, Enabled: true})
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
	_, err = c.Store.Users.PutUser(auth.IfMatch(r.Context(), u.ETag()), r.who, users.UserChange{
		Username: u.Username, Roles: roles, FullName: u.FullName, Email: u.Email, Metadata: u.Metadata, Enabled: u.Enabled,
	})
	return done{next: userLink(u.Username), notice: "The roles of " + u.Username + " were changed."}, err
}

func (c *console) changePassword(r *request) (done, error) {
	name := r.PostForm.Get("user")
	if name == "" { // ChangePassword would change the caller's
		return done{}, errForm
	}
	err := c.Store.Users.ChangePassword(r.Context(), r.who, name, r.password())
	return done{next: userLink(name), notice: "The password of " + name + " was changed. The previous one, and every session that was started with it, ended."}, err
}

func (c *console) enableUser(r *request) (done, error) {
	name := r.PostForm.Get("user")
	enabled, err := strconv.ParseBool(r.PostForm.Get("enabled"))
	if err != nil {
		return done{}, errForm
	}
	if err := c.Store.Users.SetUserEnabled(r.Context(), r.who, name, enabled); err != nil {
		return done{}, err
	}
	if enabled {
		return done{next: userLink(name), notice: "User " + name + " is enabled."}, nil
	}
	return c.afterLeaving(r, name, done{next: userLink(name), notice: "User " + name + " is disabled. No node accepts the password."}), nil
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
	found, err := c.Store.Users.DeleteUser(r.Context(), r.who, name)
	if err == nil && !found {
		err = absent("user", name)
	}
	if err != nil {
		return done{}, err
	}
	return c.afterLeaving(r, name, done{next: root + "users", notice: "User " + name + " was deleted."}), nil
}
