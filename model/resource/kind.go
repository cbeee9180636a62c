// Package resource describes the kinds of records that people configure, such as accounts and
// trusts. A kind is one struct with its settings, and one row in Kinds.
//
// The package only describes. Storage, routes, audit events, the OpenAPI document, files for
// `jeton apply`, the client's types, commands and forms all read the rows, and each of them
// overrides only what is special about a kind. Roles have their own parser, and are not here.
package resource

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"jeton/model/account"
)

// Kinds has every kind. A kind comes after those that its records refer to, so this is the order
// in which records are created.
var Kinds = []*Kind{Issuers, Accounts, Trusts, Services, RoleMappings}

// Kind describes a kind of record.
type Kind struct {
	// Name is a noun in lower case, such as trust or role_mapping. It names the kind in the API and in
	// audit events, and is stored, so it never changes. See also Noun and Command.
	Name string
	// Help is a sentence that says what a record of the kind is.
	Help string
	// Path is the route of one record. Its parameters are the parts of the record's name.
	Path string
	// Teams lets teams manage the records that their delegation names. The first two parameters of Path
	// are then a namespace and a name in it. Without Teams, a change needs manage_security.
	Teams bool
	// Pruned lets `jeton apply --prune` delete the records of a kind that no team manages, if the files
	// have its section.
	Pruned bool
	// CheckName, if set, returns the faults of a name that has one part. By default, each part must be
	// like the name of a token.
	CheckName func(name string) (faults []string)
	// Parent is the kind of the record that each record belongs to, and is deleted with. Only trusts
	// have one: package fsm deletes them.
	Parent *Kind
	// Level is the feature level that introduced the kind.
	Level int

	// New returns a pointer to an empty struct of the kind's settings.
	New func() Settings
	// Fields has the struct's fields, in the order in which files and forms show them.
	Fields []Field
	// Examples are two different valid bodies, for the conformance test. They may refer to records
	// that are named Example, and have the first example of their kinds.
	Examples [2]string

	// The other fields keep the names that the first kinds were released with, and those of
	// Elasticsearch. Any other kind leaves them out.

	actions      Actions
	operation    string   // see Operation
	object       string   // see Object
	auditedFirst []string // see Audited
}

// Settings is a pointer to the struct of a kind: all that a caller decides about a record.
type Settings interface {
	// CheckForm returns everything that is wrong with the settings, as far as that does not depend
	// on other records. name is the last part of the record's name. Each fault is a message for
	// people, which names fields in brackets.
	CheckForm(name string) (faults []string)
}

// Warner is implemented by Settings that can be valid and still unwise.
type Warner interface {
	// Warnings returns messages for people about valid settings.
	Warnings() []string
}

// Warnings returns what the settings alone give reason to warn about.
func Warnings(settings Settings) []string {
	if w, warns := settings.(Warner); warns {
		return w.Warnings()
	}
	return nil
}

// Find returns the kind with this name, or nil.
func Find(name string) *Kind {
	if i := slices.IndexFunc(Kinds, func(k *Kind) bool { return k.Name == name }); i >= 0 {
		return Kinds[i]
	}
	return nil
}

// Plural names the kind's section in files, and its list in responses.
func (k *Kind) Plural() string { return k.Name + "s" }

// Noun returns the kind's name for people, such as "role mapping".
func (k *Kind) Noun() string { return strings.ReplaceAll(k.Name, "_", " ") }

// Nouns is the plural of Noun.
func (k *Kind) Nouns() string { return k.Noun() + "s" }

// Command returns the name of the kind's command, such as role-mapping.
func (k *Kind) Command() string { return strings.ReplaceAll(k.Name, "_", "-") }

// WithArticle returns the kind's name for a sentence, such as "an issuer".
func (k *Kind) WithArticle() string {
	if strings.ContainsAny(k.Name[:1], "aeio") {
		return "an " + k.Noun()
	}
	return "a " + k.Noun()
}

// Owned reports whether the names of records begin with NAMESPACE/NAME, which a delegation can cover.
func (k *Kind) Owned() bool { return k.Teams }

// Prunable reports whether files can delete records of the kind.
func (k *Kind) Prunable() bool { return k.Teams || k.Pruned }

// Type returns the kind's name in generated code and documents, such as RoleMapping.
func (k *Kind) Type() (name string) {
	for word := range strings.SplitSeq(k.Name, "_") {
		name += strings.ToUpper(word[:1]) + word[1:]
	}
	return name
}

// GrantsRoles reports whether a field of the kind grants roles.
func (k *Kind) GrantsRoles() bool {
	return slices.ContainsFunc(k.Fields, func(f Field) bool { return f.GrantsRoles })
}

// GrantedRoles returns the roles in the fields that grant them.
func (k *Kind) GrantedRoles(settings Settings) (roles []string) {
	for _, f := range k.Fields {
		if f.GrantsRoles {
			roles = append(roles, Value[[]string](BodyOf(settings), f.Key)...)
		}
	}
	return roles
}

var pathParameter = regexp.MustCompile(`:(\w+)`)

// Template returns Path as documents and messages write it, such as /_jeton/issuer/{name}.
func (k *Kind) Template() string { return pathParameter.ReplaceAllString(k.Path, "{$1}") }

// ListPath is the route that lists all records.
func (k *Kind) ListPath() string {
	path, _, _ := strings.Cut(k.Path, "/:")
	return path
}

// Actions are what a caller must be granted to read and change records.
type Actions struct{ Get, Put, Delete string }

// Actions returns the kind's actions.
func (k *Kind) Actions() Actions {
	if k.actions != (Actions{}) {
		return k.actions
	}
	action := func(verb string) string { return account.RecordAction(k.Name, verb, k.Owned()) }
	put := action("put")
	if k.GrantsRoles() {
		put = account.GrantAction(k.Owned())
	}
	return Actions{Get: action("get"), Put: put, Delete: action("delete")}
}

// Operation names a change in audit events and in errors about its body, such as put_trust.
func (k *Kind) Operation(verb string) string { return verb + "_" + cmp.Or(k.operation, k.Name) }

// Object is the key of the changed record in an audit event.
func (k *Kind) Object() string { return cmp.Or(k.object, k.Name) }

// Audited returns the fields that audit events show, in their order there. Descriptions decide
// nothing, and are left out.
func (k *Kind) Audited() (fields []Field) {
	for _, key := range k.auditedFirst {
		f, _ := Lookup(k.Fields, key)
		fields = append(fields, f)
	}
	for _, f := range k.Fields {
		if f.Type != Prose && !slices.Contains(k.auditedFirst, f.Key) {
			fields = append(fields, f)
		}
	}
	return fields
}

// HasAdminOnly reports whether the kind has fields that no team may change.
func (k *Kind) HasAdminOnly() bool {
	return slices.ContainsFunc(k.Fields, func(f Field) bool { return f.AdminOnly })
}
