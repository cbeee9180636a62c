// Package account defines the built-in service accounts, reserved users and reserved
// roles, and decides what role descriptors grant: it parses them, knows the names of
// actions and privileges, and answers whether a descriptor grants an action and whether
// some descriptors cover another one.
//
// Everything here is a pure value that never changes while the program runs. The package
// knows nothing of callers, tokens, state or files, and of the wire only the JSON of
// descriptors and has_privileges requests.
//
// An action is a name such as cluster:monitor/health. A named privilege is a set of
// actions, written as patterns; a descriptor names privileges, or gives a pattern itself.
// Names, patterns and the fixed descriptors are those of Elasticsearch, so that its
// clients and its documentation apply.
//
// Whether one action is granted is checked at every request, by matching strings. Whether
// a whole privilege is held for everything that a pattern matches is checked rarely,
// costs Work, and is answered with yes only in simple cases.
package account

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"
)

// Account is a built-in service account. It authenticates only with tokens, and its
// privileges are fixed.
type Account struct {
	Namespace string
	Service   string
	Role      Descriptor
}

// ReservedNamespace is the namespace of the built-in accounts and of no others.
const ReservedNamespace = "elastic"

// Principal is the account's name as NAMESPACE/SERVICE.
func (a Account) Principal() string { return a.Namespace + "/" + a.Service }

// All returns every account, sorted by principal. The caller owns the slice,
// but the descriptors' own lists are shared and must not be changed.
func All() []Account { return slices.Clone(accounts()) }

// Lookup finds an account. Every authentication calls it, so it only compares a few
// strings and allocates nothing. The account is shared and must not be changed.
func Lookup(namespace, service string) (*Account, bool) {
	list := accounts()
	for i := range list {
		if a := &list[i]; a.Service == service && a.Namespace == namespace {
			return a, true
		}
	}
	return nil, false
}

// accountsJSON is what GET /_security/service answers, with every list and key
// in the order in which it is shown.
//
//go:embed accounts.json
var accountsJSON []byte

var accounts = sync.OnceValue(func() []Account {
	var facts map[string]struct {
		Role Descriptor `json:"role_descriptor"`
	}
	if err := json.Unmarshal(accountsJSON, &facts); err != nil {
		panic(fmt.Sprintf("account: the embedded accounts.json: %v", err))
	}
	list := make([]Account, 0, len(facts))
	for principal, fact := range facts {
		namespace, service, _ := strings.Cut(principal, "/")
		list = append(list, Account{Namespace: namespace, Service: service, Role: fact.Role})
	}
	slices.SortFunc(list, func(a, b Account) int { return strings.Compare(a.Principal(), b.Principal()) })
	return list
})

// maxName bounds the names of users and roles, in characters.
const maxName = 1024

// CheckName checks the name of a user or role; kind is "user" or "role". The error is a
// *DescriptorError.
func CheckName(kind, name string) error {
	ok := len(name) >= 1 && len(name) <= maxName && !strings.HasPrefix(name, " ") && !strings.HasSuffix(name, " ")
	for i := range len(name) {
		ok = ok && name[i] >= ' ' && name[i] <= '~'
	}
	if ok {
		return nil
	}
	if kind != "" {
		kind = strings.ToUpper(kind[:1]) + kind[1:]
	}
	return invalid("%s names must be at least 1 and no more than %d characters. They can contain alphanumeric characters "+
		"(a-z, A-Z, 0-9), spaces, punctuation, and printable symbols in the Basic Latin (ASCII) block. "+
		"Leading or trailing whitespace is not allowed.", kind, maxName)
}

// maxServicePart bounds a namespace and a service's name, in characters.
const maxServicePart = 128

// CheckServiceName returns everything that is wrong with the name of a user-managed service
// account.
func CheckServiceName(namespace, service string) (faults []string) {
	if strings.EqualFold(namespace, ReservedNamespace) {
		faults = append(faults, "the ["+ReservedNamespace+"] namespace is reserved for built-in service accounts")
	} else {
		faults = checkServicePart(faults, "namespace", namespace)
	}
	return checkServicePart(faults, "service name", service)
}

func checkServicePart(faults []string, what, name string) []string {
	what = "service account " + what
	bad := strings.ContainsFunc(name, func(c rune) bool { return !isLetterOrDigit(c) && c != '-' && c != '_' })
	length := utf8.RuneCountInString(name)
	switch {
	case name == "":
		return append(faults, what+" is missing")
	case length > maxServicePart:
		return append(faults, fmt.Sprintf("%s may not be more than %d characters long, but [%s] is %d",
			what, maxServicePart, clip(name), length))
	case bad || name[0] == '-' || name[0] == '_':
		faults = append(faults, what+" ["+name+"] must begin with a letter or digit and may contain only letters, digits, hyphens (-) and underscores (_)")
		if length < len(name) { // a character has several bytes
			faults[len(faults)-1] += ", all in ASCII (A-Z, a-z, 0-9)"
		}
	}
	return faults
}

// ReservedRole finds a built-in role, which cannot be changed. The descriptor is shared
// and must not be changed.
func ReservedRole(name string) (*Descriptor, bool) {
	d, ok := reservedRoles()[name]
	return d, ok
}

// ReservedRoles returns the names of the reserved roles, sorted.
func ReservedRoles() []string { return slices.Sorted(maps.Keys(reservedRoles())) }

// rolesJSON has the reserved roles except superuser and kibana_system, as GET
// /_security/role shows them.
//
//go:embed roles.json
var rolesJSON []byte

var reservedRoles = sync.OnceValue(func() map[string]*Descriptor {
	roles := map[string]*Descriptor{}
	if err := json.Unmarshal(rolesJSON, &roles); err != nil {
		panic(fmt.Sprintf("account: the embedded roles.json: %v", err))
	}
	superuser := Superuser()
	roles["superuser"] = &superuser
	if kibana, ok := Lookup(ReservedNamespace, "kibana"); ok {
		roles["kibana_system"] = &kibana.Role
	}
	return roles
})

// ReservedUser is a user that always exists.
type ReservedUser struct {
	Name       string
	Roles      []string
	Deprecated string // the reason, if it should no longer be used
}

var reservedUsers = [...]ReservedUser{
	{Name: "apm_system", Roles: []string{"apm_system"}},
	{Name: "beats_system", Roles: []string{"beats_system"}},
	{Name: "elastic", Roles: []string{"superuser"}},
	{Name: "kibana", Roles: []string{"kibana_system"}, Deprecated: "Please use the [kibana_system] user instead."},
	{Name: "kibana_system", Roles: []string{"kibana_system"}},
	{Name: "logstash_system", Roles: []string{"logstash_system"}},
	{Name: "remote_monitoring_user", Roles: []string{"remote_monitoring_collector", "remote_monitoring_agent"}},
}

// LookupReservedUser finds a reserved user. Its roles are shared and must not be
// changed.
func LookupReservedUser(name string) (ReservedUser, bool) {
	i, ok := slices.BinarySearchFunc(reservedUsers[:], name, func(u ReservedUser, name string) int {
		return strings.Compare(u.Name, name)
	})
	if !ok {
		return ReservedUser{}, false
	}
	return reservedUsers[i], true
}

// ReservedUsers returns all reserved users, sorted by name. The caller owns the
// slice; the users' roles are shared and must not be changed.
func ReservedUsers() []ReservedUser { return slices.Clone(reservedUsers[:]) }
