package resource

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"go/format"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"
)

var updateClient = flag.Bool("update", false, "write client/kinds.go")

// The module jeton/client has no dependencies, so its types are generated from the rows.
func TestTheClientHasEveryKindAndField(t *testing.T) {
	const path = "../../client/kinds.go"
	want := clientSource(t, Kinds)
	if *updateClient {
		if err := os.WriteFile(path, want, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is outdated (%v); run: go test ./model/resource -update", path, err)
	}
}

type gate struct {
	Open  bool                             `json:"open"`
	Rules map[string]struct{ Paths []int } `json:"rules"`
}

func (*gate) CheckForm(string) []string { return nil }

func TestANewKindGetsClientTypesFromItsRow(t *testing.T) {
	source := strings.Join(strings.Fields(string(clientSource(t, []*Kind{{
		Name: "gate", Path: "/_jeton/gate/:namespace/:name", Teams: true, New: func() Settings { return new(gate) },
		Fields: []Field{{Key: "open", Type: Bool, Default: "true"}, {Key: "rules"}},
	}}))), " ")
	for _, want := range []string{"Name string // NAMESPACE/NAME", "Open *bool", "Rules json.RawMessage", ") PutGate(", ") Gates(", ") DeleteGate("} {
		if !strings.Contains(source, want) {
			t.Errorf("the client lacks %q:\n%s", want, source)
		}
	}
}

// clientField is a field of a struct in the client. Adapter is a key of adapters.
type clientField struct{ Key, Name, Type, Adapter, Help string }

// adapters has the fields whose JSON differs from their Go value: the type of the JSON, and the
// expressions that convert it. A field that has one for writing is sent even if it is zero.
var adapters = map[string]struct{ wire, read, write string }{
	"timestamp": {"millis", "%s.time()", ""},
	"creator":   {"wireCreator", "%s.author()", ""},
	"builtIn":   {"string", `%s == "built_in"`, ""},
	"negated":   {"bool", `!%s && w.Type != "built_in"`, "!%s"},
	"nameList":  {"[]string", "%s", "append([]string{}, %s...)"},
}

// WireField declares the field in the struct for JSON. Zero values are left out, so that a node of an
// earlier release accepts a record that does not use a newer field.
func (f clientField) WireField() string {
	adapter, tag := adapters[f.Adapter], f.Key
	if adapter.write == "" {
		tag += ",omitzero"
	}
	return fmt.Sprintf("%s %s `json:%q`", wireName(f.Key), cmp.Or(adapter.wire, f.Type), tag)
}

// FromWire sets the field from w.
func (f clientField) FromWire() string {
	return f.Name + ": " + fmt.Sprintf(cmp.Or(adapters[f.Adapter].read, "%s"), "w."+wireName(f.Key))
}

// ToWire sets the field of the struct for JSON from v.
func (f clientField) ToWire() string {
	return wireName(f.Key) + ": " + fmt.Sprintf(cmp.Or(adapters[f.Adapter].write, "%s"), "v."+f.Name)
}

func wireName(key string) (name string) {
	for word := range strings.SplitSeq(key, "_") {
		name += title(word)
	}
	return name
}

// clientOverride has what is special about a kind in the client. A new kind needs none.
type clientOverride struct {
	Settings          []clientField // each replaces the field with its key
	Status            []clientField // what Jeton sets, if that is not the creation alone
	Hidden            []string      // keys that Jeton sets and the struct does not have
	NoWarnings        bool          // Put was released without them
	List, Put, Delete string        // further sentences about the methods
}

var (
	creation = []clientField{{"creation", "Created", "time.Time", "timestamp", ""}, {"creator", "CreatedBy", "Author", "creator", ""}}
	lastUsed = clientField{"last_used", "LastUsed", "time.Time", "timestamp", "The beginning of the hour; zero means never."}
)

var clientOverrides = map[*Kind]clientOverride{
	Accounts: {
		Settings: []clientField{{"enabled", "Disabled", "bool", "negated", "No node accepts its credentials."}},
		Status: []clientField{
			{"type", "BuiltIn", "bool", "builtIn", "It has fixed privileges, and neither roles nor a history."},
			{"created_at", "Created", "time.Time", "timestamp", ""}, {"updated_at", "Updated", "time.Time", "timestamp", ""},
			{"created_by", "CreatedBy", "Author", "", ""}, {"updated_by", "UpdatedBy", "Author", "", ""},
		},
		Hidden:     []string{"role_descriptor"},
		NoWarnings: true,
		List:       "It includes the built-in ones.",
		Delete:     "If it still has tokens or trusts, the error is [ErrInvalid]. To stop an account at once, disable it.",
	},
	Issuers: {
		Status: slices.Concat(creation, []clientField{
			lastUsed,
			{"expected_audience", "ExpectedAudience", "string", "", "Audience, or else the setting oauth.issuer."},
			{"keys", "Keys", "IssuerKeys", "", ""}, {"trusts", "Trusts", "int", "", "How many trusts name it."},
		}),
		Put:    "A new URL or audience revokes what was obtained through it.",
		Delete: "If it still has trusts, the error is [ErrInvalid].",
	},
	Trusts: {
		Settings: []clientField{
			{"claims", "Claims", "map[string]string", "", "All must match. A * matches any text, and a name that begins with / is a JSON pointer."},
			{"roles", "Roles", "[]string", "", "Limits the workloads to these of the account's roles. Nil means all, and an empty slice none."},
		},
		Status: slices.Concat(creation, []clientField{lastUsed, {"warnings", "Warnings", "[]string", "", "Why it may admit more than was meant."}}),
		Hidden: []string{"service_account"},
		Put:    "A real change revokes the access tokens that were obtained through it.",
		Delete: "Then no node accepts a JWT because of it, or any access token that was obtained through it.",
	},
	RoleMappings: {
		Status: []clientField{}, // Elasticsearch's responses have none
		Put:    "It applies at once to people who are signed in.",
		Delete: "Then no node gives anybody a role because of it.",
	},
	Services: {
		Settings: []clientField{{"allow", "Allow", "map[string]Rule", "", "The rules, by their names. A request passes if one of them admits it."}},
	},
}

// clientKind is what the template knows about a kind.
type clientKind struct {
	*Kind
	clientOverride
	Type     string
	ReadOnly []string
}

func clientKindOf(kind *Kind) clientKind {
	special := clientOverrides[kind]
	c := clientKind{kind, special, kind.Type(), append([]string{"name"}, special.Hidden...)}
	if c.Settings = nil; c.Status == nil {
		c.Status = creation
	}
	for _, f := range kind.Fields {
		field := clientFieldOf(kind, f)
		if i := slices.IndexFunc(special.Settings, func(o clientField) bool { return o.Key == f.Key }); i >= 0 {
			field = special.Settings[i]
		}
		c.Settings = append(c.Settings, field)
	}
	for _, f := range c.Status {
		c.ReadOnly = append(c.ReadOnly, f.Key)
	}
	return c
}

var plainType = regexp.MustCompile(`^(\[\]|map\[string\])*(string|bool|int|int64)$`)

// clientFieldOf takes the name and the type from the kind's struct. A nested struct stays JSON, so
// that it keeps the fields that the client does not know.
func clientFieldOf(kind *Kind, f Field) clientField {
	field := clientField{Key: f.Key, Type: "json.RawMessage", Help: strings.ReplaceAll(f.Help, "`", "")}
	for _, declared := range reflect.VisibleFields(reflect.TypeOf(kind.New()).Elem()) {
		if key, _, _ := strings.Cut(declared.Tag.Get("json"), ","); key == f.Key {
			field.Name = declared.Name
			field.Type = cmp.Or(plainType.FindString(strings.TrimPrefix(declared.Type.String(), "*")), field.Type)
			if declared.Type.Kind() == reflect.String {
				field.Type = "string"
			}
		}
	}
	switch {
	case f.Type == Names && f.Required:
		field.Adapter = "nameList"
	case f.Default != "" && slices.Contains([]string{"bool", "int", "int64"}, field.Type): // zero is not the default
		field.Type, field.Help = "*"+field.Type, field.Help+" Nil means "+f.Default+"."
		if f.Key == "enabled" {
			field.Help = strings.TrimSuffix(field.Help, ".") + ", but a put without a condition keeps the current value."
		}
	}
	return field
}

func title(word string) string { return strings.ToUpper(word[:1]) + word[1:] }

func clientSource(t *testing.T, kinds []*Kind) []byte {
	var all []clientKind
	for _, kind := range kinds {
		all = append(all, clientKindOf(kind))
	}
	var text bytes.Buffer
	err := template.Must(template.New("").Funcs(template.FuncMap{
		"title":    title,
		"form":     func(k *Kind) string { return strings.ToUpper(strings.Join(k.Parameters(), "/")) },
		"wireName": wireName,
		"doc": func(sentences ...string) string {
			text := strings.TrimSpace(strings.Join(sentences, ""))
			return strings.TrimSuffix(regexp.MustCompile(`(.{1,100})(?: +|$)`).ReplaceAllString(text, "// $1\n"), "\n")
		},
	}).Parse(clientTemplate)).Execute(&text, struct {
		Kinds []clientKind
		Plain []string
	}{all, clientKindOf(&Kind{Name: "plain"}).ReadOnly})
	if err != nil {
		t.Fatal(err)
	}
	source, err := format.Source(text.Bytes())
	if err != nil {
		t.Fatalf("%v:\n%s", err, &text)
	}
	return source
}

const clientTemplate = `// Code generated from model/resource by "go test ./model/resource -update". DO NOT EDIT.

package client

import (
	"cmp"
	"context"
	"encoding/json"
	"iter"
	"time"
)

// readOnly has the keys that Jeton sets, by kind. Those of "" are in the records of newer kinds.
var readOnly = map[string][]string{
	"": {{slice (printf "%#v" .Plain) 8}},
	{{- range .Kinds}}
	"{{.Name}}": {{slice (printf "%#v" .ReadOnly) 8}},
	{{- end}}
}
{{define "fields"}}{{range .}}
	{{.Name}} {{.Type}}{{with .Help}} // {{.}}{{end}}
{{- end}}{{end}}

{{- range .Kinds}}{{$parent := ""}}{{$name := "name"}}{{$own := "v.Name"}}
{{- with .Parent}}{{$parent = print .Name ", "}}{{$name = print .Name "+\"/\"+name"}}{{$own = print "v." (title .Name) "+\"/\"+v.Name"}}{{end}}
// {{.Type}}Kind is the kind of [{{.Type}}].
var {{.Type}}Kind = Kind{"{{.Name}}", "{{.Path}}"}

{{doc .Help}}
type {{.Type}} struct {
	{{- if .Parent}}
	{{title .Parent.Name}} string // {{form .Parent}}
	Name string
	{{- else}}
	Name string{{if .Owned}} // {{form .Kind}}{{end}}
	{{- end}}
	{{template "fields" .Settings}}

	// Other has the fields of a newer release, so that putting the record back loses none.
	Other Fields ` + "`json:\",omitempty\"`" + `
	{{- with .Status}}

	// Jeton sets these fields.
	{{- template "fields" .}}{{end}}
}

type wire{{.Type}} struct {
	names
	{{range .Settings}}{{.WireField}}
	{{end}}{{range .Status}}{{.WireField}}
	{{end}}{{range .Hidden}}{{if ne . "service_account"}}{{wireName .}} json.RawMessage ` + "`json:\"{{.}},omitzero\"`" + `
	{{end}}{{end -}}
}

func (w wire{{.Type}}) record(key string, other Fields) {{.Type}} {
	{{- if .Parent}}
	parent, name := w.split()
	{{- end}}
	return {{.Type}}{
		{{with .Parent}}{{title .Name}}: parent, Name: name{{else}}Name: cmp.Or(key, w.Name){{end}}, Other: other,
		{{range .Settings}}{{.FromWire}}, {{end}}
		{{range .Status}}{{.FromWire}}, {{end}}
	}
}

// {{.Type}} returns one {{.Noun}}, or [ErrNotFound].
func (c *Client) {{.Type}}(ctx context.Context, {{$parent}}name string) ({{.Type}}, error) {
	{{- if .Parent}}
	if _, err := {{title .Parent.Name}}Kind.path({{.Parent.Name}}); err != nil {
		return {{.Type}}{}, err
	}
	{{- end}}
	return getTyped[{{.Type}}, wire{{.Type}}](ctx, c, {{.Type}}Kind, {{$name}})
}

{{if .Parent}}{{doc (title .Plural) " lists the " .Plural " of one " .Parent.Name ". An error ends the list. " .List}}
func (c *Client) {{title .Plural}}(ctx context.Context, {{.Parent.Name}} string) iter.Seq2[{{.Type}}, error] {
	if _, err := {{title .Parent.Name}}Kind.path({{.Parent.Name}}); err != nil {
		return failed[{{.Type}}](err)
	}
{{- else}}{{doc .Type "s lists all " .Nouns ". An error ends the list. " .List}}
func (c *Client) {{.Type}}s(ctx context.Context) iter.Seq2[{{.Type}}, error] {
{{- end}}
	return listTyped[{{.Type}}, wire{{.Type}}](ctx, c, {{.Type}}Kind, Filter{ {{with .Parent}}Parent: {{.Name}}{{end}} })
}

{{$warn := "Show the warnings to a person. "}}{{if .NoWarnings}}{{$warn = ""}}{{end -}}
{{doc "Put" .Type " creates the " .Noun ", or replaces all of its settings, and reports whether it is new. " $warn .Put}}
func (c *Client) Put{{.Type}}(ctx context.Context, v {{.Type}}) (created bool, {{if $warn}}warnings []string, {{end}}err error) {
	{{- if .Parent}}
	if _, err := {{title .Parent.Name}}Kind.path(v.{{title .Parent.Name}}); err != nil {
		return false, nil, err
	}
	{{- end}}
	settings := wire{{.Type}}{ {{range .Settings}}{{.ToWire}}, {{end}} }
	result, err := putTyped(ctx, c, {{.Type}}Kind, {{$own}}, settings, v.Other)
	return result.Created, {{if $warn}}result.Warnings, {{end}}err
}

{{doc "Delete" .Type " deletes one " .Noun ". " .Delete}}
func (c *Client) Delete{{.Type}}(ctx context.Context, {{$parent}}name string) error {
	{{- if .Parent}}
	if _, err := {{title .Parent.Name}}Kind.path({{.Parent.Name}}); err != nil {
		return err
	}
	{{- end}}
	return c.DeleteRecord(ctx, {{.Type}}Kind, {{$name}}, DeleteOptions{})
}
{{end}}`
