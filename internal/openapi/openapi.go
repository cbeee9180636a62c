// Package openapi assembles the OpenAPI document of Jeton's API from the YAML files beside it.
//
// openapi.yml is the root. Each of its tags has a file of the same name, with the paths and
// components of that area. The files are OpenAPI 3.1, with these abbreviations:
//
//   - $ref has only the name of a component. Names are unique across all kinds.
//   - A request body or a response with a schema and no content is application/json.
//   - An operation gets the tag of its file, and Failure as its default response.
//   - x-privileges lists the cluster privileges that an operation needs, and is repeated in its
//     description.
//   - x-caller says who may use an operation that no privilege grants.
//   - A path gets the root's x-common-parameters, unless it sets that key itself.
//   - The row of each kind in package resource adds record.yml.tmpl to the file that has the kind's
//     path. What that file says wins. A new kind needs no file.
//   - x-fields names a kind, and adds its fields to a schema's properties.
package openapi

import (
	"embed"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"jeton/internal/resource"
)

//go:embed *.yml *.tmpl
var files embed.FS

// JSON returns the document, which the caller must not change. It is assembled at the first call.
var JSON = sync.OnceValues(func() (json.RawMessage, error) {
	doc, err := assemble()
	if err != nil {
		return nil, fmt.Errorf("assemble the OpenAPI document: %w", err)
	}
	return json.Marshal(doc)
})

// object is a mapping of YAML.
type object = map[string]any

const commonParameters = "x-common-parameters"

func assemble() (object, error) {
	doc, err := read("openapi")
	if err != nil {
		return nil, err
	}
	areas := map[string]object{}
	for _, tag := range list(doc["tags"]) {
		name := fmt.Sprint(child(tag, "name"))
		if areas[name], err = read(name); err != nil {
			return nil, err
		}
	}
	kinds := []string{"role"}
	for _, kind := range resource.Kinds {
		if err := addKind(doc, areas, kind); err != nil {
			return nil, err
		}
		kinds = append(kinds, kind.Name)
	}
	for name, area := range areas {
		for _, path := range members(area["paths"]) {
			completePath(members(path), name, doc[commonParameters])
		}
		if err := merge(doc, area, "paths"); err != nil {
			return nil, err
		}
		for kind := range members(area["components"]) {
			if err := merge(members(doc["components"]), members(area["components"]), kind); err != nil {
				return nil, err
			}
		}
	}
	delete(doc, commonParameters)
	configRecord := child(child(doc["components"], "schemas"), "ConfigRecord")
	members(child(child(configRecord, "properties"), "kind"))["enum"] = kinds

	pointers := map[string]string{}
	for kind, components := range members(doc["components"]) {
		for name, component := range members(components) {
			if pointers[name] != "" {
				return nil, fmt.Errorf("two components are named %s", name)
			}
			pointers[name] = "#/components/" + kind + "/" + name
			if kind == "responses" || kind == "requestBodies" {
				completeBody(members(component))
			}
		}
	}
	return doc, resolve(doc, pointers)
}

func read(name string) (doc object, err error) {
	text, err := files.ReadFile(name + ".yml")
	if err != nil {
		return nil, err
	}
	if err := yaml.Unmarshal(text, &doc); err != nil {
		return nil, fmt.Errorf("%s.yml: %w", name, err)
	}
	return doc, nil
}

// merge adds the members of from[key] to into[key].
func merge(into, from object, key string) error {
	if into[key] == nil {
		into[key] = object{}
	}
	for name, value := range members(from[key]) {
		if child(into[key], name) != nil {
			return fmt.Errorf("two files have %s in their %s", name, key)
		}
		members(into[key])[name] = value
	}
	return nil
}

func completePath(path object, tag string, common any) {
	if own, ok := path[commonParameters]; ok {
		common = own
		delete(path, commonParameters)
	}
	for method, operation := range path {
		if method != "parameters" {
			completeOperation(members(operation), tag)
		}
	}
	if all := slices.Concat(list(path["parameters"]), list(common)); len(all) > 0 {
		path["parameters"] = all
	}
}

func completeOperation(operation object, tag string) {
	operation["tags"] = []string{tag}
	var needed []string
	for _, privilege := range list(operation["x-privileges"]) {
		needed = append(needed, fmt.Sprintf("`%s`", privilege))
	}
	if len(needed) > 0 {
		description, _ := operation["description"].(string)
		operation["description"] = strings.TrimSpace("Needs " + strings.Join(needed, " and ") + ". " + description)
	}
	completeBody(members(operation["requestBody"]))
	responses := members(operation["responses"])
	for _, response := range responses {
		completeBody(members(response))
	}
	if responses["default"] == nil {
		responses["default"] = object{"$ref": "Failure"}
	}
}

func completeBody(body object) {
	if schema, ok := body["schema"]; ok {
		body["content"] = object{"application/json": object{"schema": schema}}
		delete(body, "schema")
	}
}

// resolve replaces the name in each $ref by the component's JSON pointer.
func resolve(value any, pointers map[string]string) error {
	children := list(value)
	for key, member := range members(value) {
		name, isText := member.(string)
		switch {
		case key != "$ref" || !isText:
			children = append(children, member)
		case pointers[name] != "":
			members(value)[key] = pointers[name]
		case !strings.HasPrefix(name, "#"): // else a shared value that is resolved already
			return fmt.Errorf("no component is named %s", name)
		}
	}
	for _, c := range children {
		if err := resolve(c, pointers); err != nil {
			return err
		}
	}
	return nil
}

// members and list return nil for a value of another type.
func members(value any) object { o, _ := value.(object); return o }
func list(value any) []any     { l, _ := value.([]any); return l }

func child(value any, key string) any { return members(value)[key] }
