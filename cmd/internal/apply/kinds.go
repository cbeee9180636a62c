package apply

import (
	"cmp"
	"encoding/json"
	"strings"

	"jeton/client"
	"jeton/model/resource"
)

// Kind is a kind of record: Role, Token, or the name of a row of resource.Kinds.
type Kind = string

// The kinds that have rules of their own. Files have no tokens: a plan only revokes those of an
// account that it deletes.
const (
	Role    = "role"
	Issuer  = "issuer"
	Account = "account"
	Trust   = "trust"
	Token   = "token"

	RoleMapping = "role_mapping"
)

// rowOf returns a kind's row. It is empty for roles, tokens and the kinds of later releases.
func rowOf(kind Kind) *resource.Kind { return cmp.Or(resource.Find(kind), &noRow) }

var noRow resource.Kind

// creationOrder returns the kinds, each after those that its records refer to.
func creationOrder() []Kind {
	order := []Kind{Role}
	for _, row := range resource.Kinds {
		if order = append(order, row.Name); row == resource.Accounts {
			order = append(order, Token)
		}
	}
	return order
}

// sections returns the keys of a file. Each is the plural of a kind.
func sections() []string { return append([]string{"roles"}, sectionsBelow(nil)...) }

// sectionsBelow returns the keys under which a record lists the records that belong to it.
func sectionsBelow(parent *resource.Kind) (keys []string) {
	for _, row := range resource.Kinds {
		if row.Parent == parent {
			keys = append(keys, row.Plural())
		}
	}
	return keys
}

func kindIn(section string) Kind { return strings.TrimSuffix(section, "s") }

// keysOf returns the keys of a record, in the order in which they are exported.
func keysOf(kind Kind) []string {
	if kind == Role {
		return roleKeys["role"]
	}
	return append(resource.Keys(rowOf(kind).Fields), sectionsBelow(rowOf(kind))...)
}

// roleDefaults has, as JSON, the values that mean the same as a field that is left out.
var roleDefaults = map[string]string{
	"cluster": "[]", "indices": "[]", "applications": "[]", "run_as": "[]", "metadata": "{}",
	"transient_metadata": `{"enabled":true}`,
}

// essence returns a record's body without the optional fields that have their defaults.
func essence(kind Kind, body json.RawMessage) object {
	o, fields := decode(body), rowOf(kind).Fields
	for key, value := range o {
		f, known := resource.Lookup(fields, key)
		if known && !f.Required && f.IsDefault(compact(value)) || kind == Role && roleDefaults[key] == compact(value) {
			delete(o, key)
		}
	}
	return o
}

// ID identifies a record. The name of a trust or a token begins with that of its account.
type ID struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name"`
}

func idOf(r client.Record) ID { return ID{r.Kind, r.Name} }

func (id ID) String() string { return cmp.Or(rowOf(id.Kind).Noun(), id.Kind) + " " + id.Name }

// account returns the account that the record is or belongs to, or "".
func (id ID) account() string {
	if id.Kind != Account && id.Kind != Trust && id.Kind != Token {
		return ""
	}
	namespace, rest, _ := strings.Cut(id.Name, "/")
	service, _, _ := strings.Cut(rest, "/")
	return namespace + "/" + service
}

// namespace returns "" unless the kind is Owned.
func (id ID) namespace() string {
	if !rowOf(id.Kind).Owned() {
		return ""
	}
	namespace, _, _ := strings.Cut(id.Name, "/")
	return namespace
}

// parent returns the record that this one belongs to, or the zero ID.
func (id ID) parent() ID {
	row := rowOf(id.Kind)
	if row.Parent == nil {
		return ID{}
	}
	name := row.Split(id.Name)
	return ID{row.Parent.Name, name[:len(name)-1].String()}
}

// needs returns the records that must exist before this one is put.
func needs(id ID, body json.RawMessage) (needed []ID) {
	if body == nil {
		return nil
	}
	for _, f := range rowOf(id.Kind).Fields {
		if f.Refers != nil {
			name, _ := decode(body)[f.Key].(string)
			needed = append(needed, ID{f.Refers.Name, name})
		}
	}
	if parent := id.parent(); parent != (ID{}) {
		needed = append(needed, parent)
	}
	return needed
}
