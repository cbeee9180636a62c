package httpapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"text/template"

	"go.yaml.in/yaml/v3"

	"jeton/model/resource"
)

// recordSpec is a kind as record.yml.tmpl needs it.
type recordSpec struct {
	*resource.Kind
	Reads bool // its GET routes are the generic ones
}

// Required returns the keys that a PUT cannot leave out.
func (r recordSpec) Required() (keys []string) {
	for _, f := range r.Fields {
		if f.Required {
			keys = append(keys, f.Key)
		}
	}
	return keys
}

// addKindToSpec completes the area that has the kind's path. If none has it, the kind gets an area and a
// tag of its own.
func addKindToSpec(doc specObject, areas map[string]specObject, kind *resource.Kind) error {
	r, tag := recordSpec{Kind: kind}, kind.Plural()
	for name, area := range areas {
		if specChild(area["paths"], r.Template()) != nil {
			tag = name
		}
	}
	if areas[tag] == nil {
		areas[tag] = specObject{}
		doc["tags"] = append(specList(doc["tags"]), specObject{"name": tag, "x-displayName": specTitle(kind.Nouns()), "description": kind.Help})
	}
	area := areas[tag]
	r.Reads = specChild(specChild(area["paths"], r.Template()), "get") == nil
	described, err := r.describe()
	if err != nil {
		return fmt.Errorf("describe %s: %w", kind.Plural(), err)
	}
	fillInSpec(area, described)
	schemas := specMembers(specChild(area["components"], "schemas"))
	for _, schema := range schemas {
		if specChild(schema, "x-fields") == kind.Name {
			delete(specMembers(schema), "x-fields")
			fillInSpec(specMembers(schema), specObject{"properties": specProperties(kind.Fields, schemas)})
		}
	}
	return nil
}

func (r recordSpec) describe() (area specObject, err error) {
	const name = "record.yml.tmpl"
	t, err := template.New(name).ParseFS(openAPIFiles, "openapi/"+name)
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

// fillInSpec adds the members that into lacks, at any depth. A list counts as one value.
func fillInSpec(into, from specObject) {
	for key, value := range from {
		if into[key] == nil {
			into[key] = value
		} else if inner := specMembers(into[key]); inner != nil {
			fillInSpec(inner, specMembers(value))
		}
	}
}

// specProperties returns the schemas of a kind's fields. A field's choices go into the area's schema
// with the field's name, if there is one, because generated clients name a type after it.
func specProperties(fields []resource.Field, schemas specObject) specObject {
	all := specObject{}
	for _, f := range fields {
		schema := schemaOf(f.Type)
		if f.Type == resource.Rules {
			schema["additionalProperties"] = specObject{"type": "object", "properties": specProperties(f.Fields, nil)}
		}
		if named := specMembers(schemas[specTitle(f.Key)]); f.Choices != nil && named != nil {
			named["enum"], schema = f.Choices, specObject{"$ref": specTitle(f.Key)}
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

func schemaOf(t resource.Type) specObject {
	switch t {
	case resource.Bool:
		return specObject{"type": "boolean"}
	case resource.Names, resource.Limit:
		return specObject{"$ref": "Strings"}
	case resource.Expiry:
		return specObject{"type": "string", "format": "date-time"}
	case resource.Claims:
		return specObject{"type": "object", "additionalProperties": specObject{"type": "string"}}
	case resource.KeySet, resource.Rules, resource.Object:
		return specObject{"type": "object", "additionalProperties": true}
	case resource.Word, resource.Prose, resource.Certificates:
	}
	return specObject{"type": "string"}
}

func specTitle(word string) string { return strings.ToUpper(word[:1]) + word[1:] }
