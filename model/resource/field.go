package resource

import (
	"cmp"
	"slices"
	"strings"
)

// Field describes one field of a kind's struct.
type Field struct {
	// Key is the field's name in JSON and in files.
	Key  string
	Type Type
	// Help is a sentence about the field, in Markdown.
	Help string
	// Required fields cannot be left out. CheckForm must refuse that.
	Required bool
	// Default is the JSON of a field that is left out, unless that is its type's zero value.
	Default string
	// Choices has the only values of a Word. CheckForm must refuse any other.
	Choices []string
	// Duration says that a Word is a duration in the API's grammar. Commands and the console convert other forms.
	Duration bool
	// Refers is the kind of the record that a Word names.
	Refers *Kind
	// Fields describes each of the Rules.
	Fields []Field
	// GrantsRoles says that somebody gets the roles in these Names. A team may then name only those that
	// its delegation grants, and no team may grant a role that can put such a record anywhere.
	GrantsRoles bool
	// OwnAdvice says that the kind's own warnings apply spelling.Common to the field, so NearMisses skips it.
	OwnAdvice bool
	// AdminOnly fields cannot be set or changed by a team.
	AdminOnly bool
	// Unique, if set, returns the normal form of a Word that no two records may share. A kind has at
	// most one such field.
	Unique func(value string) string
	// Revokes names the credentials that stop working when the field changes. Plans show it.
	Revokes string
	// Level is the feature level that added the field to a kind that had been released. Leaving such
	// a field out must mean what its kind meant before.
	Level int
	// Flag is the field's flag on the command line, if that differs from the key with hyphens.
	Flag string
	// Usage is the help of the flag, if Help does not fit. A word in backquotes names its value.
	Usage string
	// Label and Hint name and explain the field in the console. Without a Label, it shows Key and Help.
	Label, Hint string
	// Menu has the only values of a Word that can be empty, for the console. Unlike Choices, it is no part of the
	// API's schema.
	Menu []Option
}

// Option is a value of a field, and what the console calls it.
type Option struct{ Value, Title string }

// Type says how a field is written, read and shown.
type Type int

// The types of fields. Each comment begins with the Go type.
const (
	Word         Type = iota // string: a name, a URL or another value that is used exactly as written
	Prose                    // string or *string: a description for people, which decides nothing
	Bool                     // bool
	Names                    // []string: a set
	Limit                    // []string: a set that narrows something; nil does not narrow, and an empty list leaves nothing
	Claims                   // map[string]string
	KeySet                   // json.RawMessage: a JWK set
	Certificates             // string: PEM
	Rules                    // map[string]STRUCT: objects with the same Fields, by their names
	Object                   // json.RawMessage: any object, which CheckForm judges
	Expiry                   // time.Time: when one of the Rules ends; its JSON is a string that timevalue.ParseInstant reads
)

// Lookup returns the field with this key.
func Lookup(fields []Field, key string) (Field, bool) {
	if i := slices.IndexFunc(fields, func(f Field) bool { return f.Key == key }); i >= 0 {
		return fields[i], true
	}
	return Field{}, false
}

// Keys returns the keys of the fields.
func Keys(fields []Field) (keys []string) {
	for _, f := range fields {
		keys = append(keys, f.Key)
	}
	return keys
}

// FlagName returns the name of the field's flag.
func (f Field) FlagName() string { return cmp.Or(f.Flag, strings.ReplaceAll(f.Key, "_", "-")) }

// IsDefault reports whether a value, as compact JSON, means the same as leaving the field out.
func (f Field) IsDefault(value string) bool {
	return value == "null" || value == cmp.Or(f.Default, zeros[f.Type])
}

// zeros has the JSON of the zero values that are not null.
var zeros = map[Type]string{Word: `""`, Prose: `""`, Certificates: `""`, Bool: "false", Names: "[]", Claims: "{}", Rules: "{}", Object: "{}"}

// Describe returns one of the Rules on a line, such as "web: accounts=shop/web methods=GET,POST".
func (f Field) Describe(name string, rule Body) string {
	line := name + ":"
	for _, part := range f.Fields {
		switch {
		case rule[part.Key] == nil:
		case part.Type == Expiry:
			line += " " + part.Key + "=" + Value[string](rule, part.Key)
		default:
			line += " " + part.Key + "=" + strings.Join(Value[[]string](rule, part.Key), ",")
		}
	}
	return line
}
