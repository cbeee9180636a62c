package client

import (
	"context"
	"encoding/json"
	"errors"
	"iter"
	"net/http"
)

// A Role is a named set of privileges. It needs none to be useful: a service can require the role
// itself.
type Role struct {
	Name         string
	Description  string
	Cluster      []string // privileges in Jeton itself, such as monitor
	Applications []ApplicationPrivileges

	// Other has the remaining members of the role's JSON, such as metadata, global and run_as.
	// So a role can be read, changed and put back without losing any.
	Other map[string]json.RawMessage
}

// ApplicationPrivileges are privileges in an application of yours. You choose their names.
type ApplicationPrivileges struct {
	Application string   `json:"application"`
	Privileges  []string `json:"privileges"`
	Resources   []string `json:"resources"` // "*" for all
}

// wireRole is a role descriptor.
type wireRole Role

func (w *wireRole) typedMembers() map[string]any {
	return map[string]any{"description": &w.Description, "cluster": &w.Cluster, "applications": &w.Applications}
}

func (w *wireRole) UnmarshalJSON(data []byte) error {
	if err := json.Unmarshal(data, &w.Other); err != nil {
		return err
	}
	for key, field := range w.typedMembers() {
		if value, ok := w.Other[key]; ok {
			if err := json.Unmarshal(value, field); err != nil {
				return err
			}
			delete(w.Other, key)
		}
	}
	return nil
}

func (w *wireRole) MarshalJSON() ([]byte, error) {
	members := map[string]any{}
	for key, value := range w.Other {
		members[key] = value
	}
	if w.Description != "" {
		members["description"] = w.Description
	}
	if len(w.Cluster) > 0 {
		members["cluster"] = w.Cluster
	}
	if len(w.Applications) > 0 {
		members["applications"] = w.Applications
	}
	return json.Marshal(members)
}

func namedRole(w wireRole, name string) Role {
	w.Name = name
	return Role(w)
}

const rolesPath = "/_security/role"

func rolePath(name string) (string, error) {
	if name == "" {
		return "", invalidf("the role's name is empty")
	}
	return rolesPath + "/" + segment(name), nil
}

// Role returns one role, or [ErrNotFound].
func (c *Client) Role(ctx context.Context, name string) (Role, error) {
	path, err := rolePath(name)
	if err != nil {
		return Role{}, err
	}
	return only(list(ctx, c, path, "", namedRole), "role "+name, func(r Role) bool { return r.Name == name })
}

// Roles lists the built-in roles and those that were created in the cluster. An error ends the
// list.
func (c *Client) Roles(ctx context.Context) iter.Seq2[Role, error] {
	return list(ctx, c, rolesPath, "", namedRole)
}

// PutRole creates or replaces a role, and reports whether it is new.
func (c *Client) PutRole(ctx context.Context, role Role) (created bool, err error) {
	result, err := c.PutRecord(ctx, RoleKind, role.Name, role.Settings(), Condition{})
	return result.Created, err
}

// DeleteRole deletes a role. Accounts and users that have it lose its privileges at once.
func (c *Client) DeleteRole(ctx context.Context, name string) error {
	return c.DeleteRecord(ctx, RoleKind, name, DeleteOptions{})
}

// RoleNames returns the names of all roles. A caller who only manages some accounts gets those that
// it may grant.
func (c *Client) RoleNames(ctx context.Context) ([]string, error) {
	r, err := fetch[struct{ Roles []string }](ctx, c, http.MethodGet, "/_jeton/role", nil)
	return r.Roles, err
}

// RoleHolders are the accounts and users that have a role.
type RoleHolders struct {
	Accounts  []string `json:"service_accounts"`
	Users     []string `json:"users"`
	FileUsers []string `json:"file_users"`
	// RoleMappings give the role to people.
	RoleMappings []string `json:"role_mappings,omitempty"`
}

// RoleHolders returns who has a role, which need not exist.
func (c *Client) RoleHolders(ctx context.Context, name string) (RoleHolders, error) {
	return fetch[RoleHolders](ctx, c, http.MethodGet, "/_jeton/role/"+segment(name)+"/holders", nil)
}

// A Privilege is the definition of an application's privilege.
type Privilege struct{ Actions []string }

// Privileges returns the definitions by application, and then by name.
func (c *Client) Privileges(ctx context.Context) (map[string]map[string]Privilege, error) {
	all, err := fetch[map[string]map[string]Privilege](ctx, c, http.MethodGet, "/_security/privilege", nil)
	if errors.Is(err, ErrNotFound) { // there is none
		return nil, nil
	}
	return all, err
}
