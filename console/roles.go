package console

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"

	"jeton/model/account"
	"jeton/store/users"
)

type roleRow struct {
	users.Role
	Reserved bool
	Holders  *users.Holders // nil if the caller may not see them
}

// Held returns the number of the role's holders.
func (r roleRow) Held() int {
	if r.Holders == nil {
		return 0
	}
	return len(r.Holders.Accounts) + len(r.Holders.Users) + len(r.Holders.FileUsers) + len(r.Holders.RoleMappings)
}

// Delegation returns the accounts that the role's holders manage; nil if there are none.
func (r roleRow) Delegation() *account.Delegation {
	if d, ok := r.Descriptor.Delegation(); ok {
		return &d
	}
	return nil
}

// Others names what the role has beside the fields of its form.
func (r roleRow) Others() (fields []string) {
	d := r.Descriptor
	for field, has := range map[string]bool{
		"index privileges": len(d.Indices) > 0, "privileges on remote clusters": len(d.RemoteIndices)+len(d.RemoteCluster) > 0,
		"global privileges": len(withDelegation(d.Global, account.Delegation{})) > 0,
	} {
		if has {
			fields = append(fields, field)
		}
	}
	return sorted(fields)
}

type privilege struct{ Name, Grants string }

// usefulPrivileges are the cluster privileges with a meaning in Jeton.
var usefulPrivileges = []privilege{
	{"monitor", "see the nodes and the metrics"},
	{"read_security", "see users, roles, accounts and tokens"},
	{"read_audit", "search the audit log"},
	{"manage_service_account", "manage the tokens of built-in service accounts"},
	{"manage_token", "create and revoke OAuth tokens"},
	{"manage", "change the cluster's settings and nodes"},
	{"manage_security", "manage users, roles, accounts and tokens: everything"},
}

// Privileges returns the cluster privileges in the role's form: the useful ones, and its others.
func (r roleRow) Privileges() []privilege {
	list := slices.Clone(usefulPrivileges)
	for _, name := range r.Descriptor.Cluster {
		if !slices.ContainsFunc(list, func(p privilege) bool { return p.Name == name }) {
			list = append(list, privilege{Name: name})
		}
	}
	return list
}

// Values returns the fields of the role's form.
func (r roleRow) Values() url.Values {
	d := r.Descriptor
	delegation, _ := d.Delegation()
	v := url.Values{
		"description": lineOf(d.Description), "cluster": d.Cluster,
		"manage": {listLine(delegation.Names)}, "grant": {listLine(delegation.Roles)},
	}
	for _, a := range d.Applications {
		v.Add("application", a.Application)
		v.Add("privileges", listLine(a.Privileges))
		v.Add("resources", listLine(a.Resources))
	}
	return v
}

// Version identifies the role as it is shown.
func (r roleRow) Version() string { return version(r.Descriptor) }

func listLine(names []string) string { return oneLine(formatNames(names)) }

// roleRows adds the holders to roles.
func (c *console) roleRows(r *request, roles []users.Role) (rows []roleRow, err error) {
	var holders map[string]*users.Holders
	if r.may(account.ActionGetUser) && r.who.May(account.ActionGetServiceAccounts) {
		names := make([]string, len(roles))
		for i, role := range roles {
			names[i] = role.Name
		}
		holders, err = c.Store.Users.RoleHolders(r.Context(), r.who, names)
	}
	for _, role := range roles {
		_, reserved := account.ReservedRole(role.Name)
		rows = append(rows, roleRow{role, reserved, holders[role.Name]})
	}
	return rows, err
}

func (c *console) roles(r *request) (view, error) {
	data := struct {
		Rows, BuiltIn []roleRow
		New           roleRow
		pager
	}{pager: pagerOf(r, "roles")}
	found, err := c.Store.Users.SearchRoles(r.Context(), r.who, data.search())
	if err != nil {
		return view{}, err
	}
	rows, err := c.roleRows(r, slices.Concat(found.Items, found.BuiltIn))
	data.BuiltIn = rows[len(found.Items):]
	data.Rows = pageOfSearch(&data.pager, rows[:len(found.Items)], found.Total, orders[roleRow]{"holders": by(roleRow.Held)})
	return view{"roles", "Roles", data}, err
}

// roleOf returns the role that a request names. One that the cluster does not store can have holders too.
func (c *console) roleOf(r *request) (role roleRow, stored bool, err error) {
	name := r.FormValue("role")
	found, err := c.Store.Users.Roles(r.Context(), r.who, []string{name})
	if err != nil {
		return role, false, err
	}
	rows, err := c.roleRows(r, append(found, users.Role{Name: name})[:1])
	return rows[0], len(found) > 0, err
}

// storedRole is roleOf for a form that needs the role.
func (c *console) storedRole(r *request) (roleRow, error) {
	role, stored, err := c.roleOf(r)
	if err == nil && !stored {
		err = absent("role", role.Name)
	}
	return role, err
}

func (c *console) role(r *request) (view, error) {
	role, stored, err := c.roleOf(r)
	if err == nil && !stored { // the role may be in the node's file
		err = c.loadRoles(r)
	}
	if err != nil {
		return view{}, err
	}
	if !stored && (hasToken(role.Name) || account.CheckName("role", role.Name) != nil) {
		return view{}, absent("role", role.Name)
	}
	data := struct {
		Row     roleRow
		Stored  bool
		Holders users.Holders // on this page
		pager
	}{Row: role, Stored: stored, pager: pagerOf(r, "role", "role")}
	if h := role.Holders; h != nil {
		data.Holders = users.Holders{
			Accounts: data.appendNames(h.Accounts), Users: data.appendNames(h.Users),
			RoleMappings: data.appendNames(h.RoleMappings), FileUsers: data.appendNames(h.FileUsers),
		}
	}
	return view{"role", role.Name, data}, nil
}

func roleLink(name string) string { return root + "role?" + url.Values{"role": {name}}.Encode() }

var errIncompleteRow = invalid("each row needs an application and its privileges, such as inventory and read. Nothing was changed")

// enteredRole returns the descriptor with the form's fields. It keeps all that the form does not show.
func (r *request) enteredRole(d account.Descriptor) (_ account.Descriptor, err error) {
	list := func(field string, row int, stored []string) []string {
		text := valueAt(r.PostForm, field, row)
		if text == listLine(stored) {
			return stored
		}
		names, fault := parseNames(text)
		err = cmp.Or(err, inRow(field, row, fault))
		return names
	}
	d.Description = r.edited("description", d.Description)
	if !slices.Equal(sorted(d.Cluster), sorted(r.PostForm["cluster"])) {
		d.Cluster = r.PostForm["cluster"]
	}
	stored := d.Applications
	d.Applications = nil
	for row, name := range r.PostForm["application"] {
		var was account.ApplicationPrivileges
		if row < len(stored) {
			was = stored[row]
		}
		a := account.ApplicationPrivileges{Application: strings.TrimSpace(name), Privileges: list("privileges", row, was.Privileges), Resources: list("resources", row, was.Resources)}
		switch {
		case a.Application == "" && (row < len(stored) || len(a.Privileges) == 0):
			continue
		case a.Application == "":
			return d, cmp.Or(err, inRow("application", row, errIncompleteRow))
		case len(a.Privileges) == 0:
			return d, cmp.Or(err, inRow("privileges", row, errIncompleteRow))
		case len(a.Resources) == 0:
			a.Resources = []string{"*"}
		}
		d.Applications = append(d.Applications, a)
	}
	delegation, _ := d.Delegation()
	delegation = account.Delegation{Names: list("manage", 0, delegation.Names), Roles: list("grant", 0, delegation.Roles)}
	if len(delegation.Names) == 0 && len(delegation.Roles) > 0 {
		return d, cmp.Or(err, inField("manage", invalid("name the accounts that the role manages, or remove the roles that it may grant. Nothing was changed")))
	}
	d.Global = withDelegation(d.Global, delegation)
	return d, cmp.Or(r.refuseTokens("description", "cluster", "application", "privileges", "resources", "manage", "grant"), err)
}

// withDelegation returns a copy of global that has the delegation, or none if that names no account.
func withDelegation(global account.Global, d account.Delegation) account.Global {
	result := account.Global{}
	maps.Copy(result, global)
	for category, operations := range d.Global() {
		if result[category] = operations; len(d.Names) == 0 {
			delete(result, category)
		}
	}
	return result
}

func (c *console) createRole(r *request) (done, error) {
	name := r.text("role")
	d, err := r.enteredRole(account.Descriptor{})
	if err = cmp.Or(r.refuseTokens("role"), err); err != nil {
		return done{}, err
	}
	ctx, err := c.Store.Records.IfAsNow(r.Context(), nil, name)
	if err != nil {
		return done{}, err
	}
	there, err := c.Store.Users.Roles(r.Context(), r.who, []string{name})
	if err == nil && len(there) > 0 {
		err = inField("role", exists("role", name))
	}
	if err != nil {
		return done{}, err
	}
	created, err := c.Store.Users.PutRole(ctx, r.who, name, d)
	if err == nil && !created {
		err = replaced("role", name)
	}
	return done{next: roleLink(name), notice: "Role " + name + " was created."}, err
}

func (c *console) changeRole(r *request) (done, error) {
	ctx, err := c.Store.Records.IfAsNow(r.Context(), nil, r.FormValue("role"))
	if err != nil {
		return done{}, err
	}
	role, err := c.storedRole(r)
	if err != nil {
		return done{}, err
	}
	d, err := r.enteredRole(role.Descriptor)
	if err = cmp.Or(r.checkShown("the role", role.Version()), err); err != nil {
		return done{}, err
	}
	if version(d) == role.Version() {
		return done{next: roleLink(role.Name), notice: "The role is the same as before. Nothing was changed."}, nil
	}
	_, err = c.Store.Users.PutRole(ctx, r.who, role.Name, d)
	return done{next: roleLink(role.Name), notice: "Role " + role.Name + " was changed, for all of its holders."}, err
}

func (c *console) askDeleteRole(r *request) (question, error) {
	role, err := c.storedRole(r)
	q := question{
		Text: "Delete role " + role.Name + "?", Detail: "Users and service accounts that have it lose what it grants, at once. This cannot be undone.",
		Button: "Delete role", Cancel: roleLink(role.Name), Form: url.Values{"role": {role.Name}},
	}
	switch h := role.Holders; {
	case role.Held() > 0:
		q.Detail = "It has " + count(role.Held(), "holder") + ", who will lose what it grants at once. This cannot be undone."
		q.Items = slices.Concat(labelled("account ", h.Accounts), labelled("user ", h.Users), labelled("file user ", h.FileUsers), labelled("role mapping ", h.RoleMappings))
	case h != nil:
		q.Detail = "No service account or user has it. This cannot be undone."
	}
	return q, err
}

func labelled(label string, names []string) (items []string) {
	for _, name := range names {
		items = append(items, label+name)
	}
	return items
}

func (c *console) deleteRole(r *request) (done, error) {
	name := r.PostForm.Get("role")
	found, err := c.Store.Users.DeleteRole(r.Context(), r.who, name)
	if err == nil && !found {
		err = absent("role", name)
	}
	return done{next: root + "roles", notice: "Role " + name + " was deleted."}, err
}
