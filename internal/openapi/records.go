package openapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"text/template"

	"go.yaml.in/yaml/v3"

	"jeton/internal/resource"
)

// record is a kind as record.yml.tmpl needs it.
type record struct {
	*resource.Kind
	Reads bool // its GET routes are the generic ones
}

// Required returns the keys that a PUT cannot leave out.
func (r record) Required() (keys []string) {
	for _, f := range r.Fields {
		if f.Required {
			keys = append(keys, f.Key)
		}
	}
	return keys
}

// addKind completes the area that has the kind's path. If none has it, the kind gets an area and a
// tag of its own.
func addKind(doc object, areas map[string]object, kind *resource.Kind) error {
	r, tag := record{Kind: kind}, kind.Plural()
	for name, area := range areas {
		if child(area["paths"], r.Template()) != nil {
			tag = name
		}
	}
	if areas[tag] == nil {
		areas[tag] = object{}
		doc["tags"] = append(list(doc["tags"]), object{"name": tag, "x-displayName": title(kind.Nouns()), "description": kind.Help})
	}
	area := areas[tag]
	r.Reads = child(child(area["paths"], r.Template()), "get") == nil
	described, err := r.describe()
	if err != nil {
		return fmt.Errorf("describe %s: %w", kind.Plural(), err)
	}
	fillIn(area, described)
	schemas := members(child(area["components"], "schemas"))
	for _, schema := range schemas {
		if child(schema, "x-fields") == kind.Name {
			delete(members(schema), "x-fields")
			fillIn(members(schema), object{"properties": properties(kind.Fields, schemas)})
		}
	}
	return nil
}

func (r record) describe() (area object, err error) {
	const name = "record.yml.tmpl"
	t, err := template.New(name).ParseFS(files, name)
	if err != nil {
		return nil, err
	}
	var text bytes.Buffer
	if err := t.Execute(&text, r); err != nil {
		return nil, err
	}
	err = yaml.Unmarshal(text.Bytes(), &area)
	return area, err
}

// fillIn adds the members that into lacks, at any depth. A list counts as one value.
func fillIn(into, from object) {
	for key, value := range from {
		if into[key] == nil {
			into[key] = value
		} else if inner := members(into[key]); inner != nil {
			fillIn(inner, members(value))
		}
	}
}

// properties returns the schemas of a kind's fields. A field's choices go into the area's schema
// with the field's name, if there is one, because generated clients name a type after it.
func properties(fields []resource.Field, schemas object) object {
	all := object{}
	for _, f := range fields {
		schema := schemaOf(f.Type)
		if f.Type == resource.Rules {
			schema["additionalProperties"] = object{"type": "object", "properties": properties(f.Fields, nil)}
		}
		if named := members(schemas[title(f.Key)]); f.Choices != nil && named != nil {
			named["enum"], schema = f.Choices, object{"$ref": title(f.Key)}
		} else if f.Choices != nil {
			schema["enum"] = f.Choices
		}
		if f.Default != "" {
			schema["default"] = json.RawMessage(f.Default)
		}
		schema["description"], all[f.Key] = f.Help, schema
	}
	return all
}

func schemaOf(t resource.Type) object {
	switch t {
	case resource.Bool:
		return object{"type": "boolean"}
	case resource.Names, resource.Limit:
		return object{"$ref": "Strings"}
	case resource.Expiry:
		return object{"type": "string", "format": "date-time"}
	case resource.Claims:
		return object{"type": "object", "additionalProperties": object{"type": "string"}}
	case resource.KeySet, resource.Rules, resource.Object:
		return object{"type": "object", "additionalProperties": true}
	case resource.Word, resource.Prose, resource.Certificates:
	}
	return object{"type": "string"}
}

func title(word string) string { return strings.ToUpper(word[:1]) + word[1:] }
