package client

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
)

// A Kind is a kind of record, such as [AccountKind]. A kind that is newer than this package works
// too, if you give its name and its path.
type Kind struct {
	Name string // such as issuer
	Path string // the route of one record, such as /_jeton/issuer/:name
}

// RoleKind is the kind of a [Role].
var RoleKind = Kind{"role", rolesPath + "/:name"}

// Settings returns the role as [Client.PutRecord] and [Client.UpdateRecord] take it.
func (r Role) Settings() json.Marshaler { return (*wireRole)(&r) }

// route has what is special about the routes of a kind.
type route struct {
	path  func(name string) (string, error)
	list  string     // the route of all records
	query url.Values // of every GET
	keyed bool       // as in Elasticsearch, a GET returns an object with the records by their names
}

const accountsPath = "/_security/service"

var specialRoutes = map[string]route{
	"role":    {path: rolePath, keyed: true},
	"account": {path: accountPath, keyed: true, query: url.Values{"type": {"built_in,user_managed"}}},
	"trust":   {path: trustPath, list: accountsPath + "/_trusts"},

	"role_mapping": {keyed: true},
}

func accountPath(name string) (string, error) {
	namespace, service, _ := strings.Cut(name, "/")
	if namespace == "" || service == "" || strings.Contains(service, "/") {
		return "", invalidf("an account's name must have the form NAMESPACE/SERVICE, such as apps/ci")
	}
	return accountsPath + "/" + segment(namespace) + "/" + segment(service), nil
}

func trustPath(name string) (string, error) {
	parts := append(strings.SplitN(name, "/", 3), "", "")
	return credentialPath(parts[0]+"/"+parts[1], "trust", parts[2])
}

// path returns the route of one record.
func (k Kind) path(name string) (string, error) {
	if special := specialRoutes[k.Name].path; special != nil {
		return special(name)
	}
	return k.fill(k.Path, name)
}

// listPath returns the route of all records, or of those that belong to a parent.
func (k Kind) listPath(parent string) (string, error) {
	if parent != "" {
		return k.fill(k.Path[:max(0, strings.LastIndex(k.Path, "/:"))], parent)
	}
	all, _, _ := strings.Cut(k.Path, "/:")
	return cmp.Or(specialRoutes[k.Name].list, all), nil
}

// fill replaces the parameters of a route with the parts of a name. The last part keeps any further
// slashes, and the node refuses them.
func (k Kind) fill(pattern, name string) (string, error) {
	count := strings.Count(pattern, "/:")
	parts := strings.SplitN(name, "/", count)
	if count == 0 || len(parts) < count || slices.Contains(parts, "") {
		return "", invalidf("the %s's name is empty or incomplete", k.Name)
	}
	segments := strings.Split(pattern, "/")
	for i, s := range segments {
		if strings.HasPrefix(s, ":") {
			segments[i], parts = segment(parts[0]), parts[1:]
		}
	}
	return strings.Join(segments, "/"), nil
}
