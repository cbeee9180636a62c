package httpapi

import (
	"embed"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"jeton/model/resource"
)

// This file, with openapi_*.go, assembles the OpenAPI document of Jeton's API from the YAML files in openapi/.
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

//go:embed openapi/*.yml openapi/*.tmpl
var openAPIFiles embed.FS

// OpenAPIDocument returns the document, which the caller must not change. It is assembled at the first call.
var OpenAPIDocument = sync.OnceValues(func() (json.RawMessage, error) {
	doc, err := assembleOpenAPI()
	if err != nil {
		return nil, fmt.Errorf("assemble the OpenAPI document: %w", err)
	}
	return json.Marshal(doc)
})

// specObject is a mapping of YAML.
type specObject = map[string]any

const commonParameters = "x-common-parameters"

func assembleOpenAPI() (specObject, error) {
	doc, err := readOpenAPIFile("openapi")
	if err != nil {
		return nil, err
	}
	areas := map[string]specObject{}
	for _, tag := range specList(doc["tags"]) {
		name := fmt.Sprint(specChild(tag, "name"))
		if areas[name], err = readOpenAPIFile(name); err != nil {
			return nil, err
		}
	}
	kinds := []string{"role"}
	for _, kind := range resource.Kinds {
		if err := addKindToSpec(doc, areas, kind); err != nil {
			return nil, err
		}
		kinds = append(kinds, kind.Name)
	}
	for name, area := range areas {
		for _, path := range specMembers(area["paths"]) {
			completePath(specMembers(path), name, doc[commonParameters])
		}
		if err := mergeSpec(doc, area, "paths"); err != nil {
			return nil, err
		}
		for kind := range specMembers(area["components"]) {
			if err := mergeSpec(specMembers(doc["components"]), specMembers(area["components"]), kind); err != nil {
				return nil, err
			}
		}
	}
	delete(doc, commonParameters)
	configRecord := specChild(specChild(doc["components"], "schemas"), "ConfigRecord")
	specMembers(specChild(specChild(configRecord, "properties"), "kind"))["enum"] = kinds

	pointers := map[string]string{}
	for kind, components := range specMembers(doc["components"]) {
		for name, component := range specMembers(components) {
			if pointers[name] != "" {
				return nil, fmt.Errorf("two components are named %s", name)
			}
			pointers[name] = "#/components/" + kind + "/" + name
			if kind == "responses" || kind == "requestBodies" {
				completeBody(specMembers(component))
			}
		}
	}
	return doc, resolveRefs(doc, pointers)
}

func readOpenAPIFile(name string) (doc specObject, err error) {
	text, err := openAPIFiles.ReadFile("openapi/" + name + ".yml")
	if err != nil {
		return nil, err
	}
	if err := yaml.Unmarshal(text, &doc); err != nil {
		return nil, fmt.Errorf("%s.yml: %w", name, err)
	}
	return doc, nil
}

// mergeSpec adds the members of from[key] to into[key].
func mergeSpec(into, from specObject, key string) error {
	if into[key] == nil {
		into[key] = specObject{}
	}
	for name, value := range specMembers(from[key]) {
		if specChild(into[key], name) != nil {
			return fmt.Errorf("two files have %s in their %s", name, key)
		}
		specMembers(into[key])[name] = value
	}
	return nil
}

func completePath(path specObject, tag string, common any) {
	if own, ok := path[commonParameters]; ok {
		common = own
		delete(path, commonParameters)
	}
	for method, operation := range path {
		if method != "parameters" {
			completeOperation(specMembers(operation), tag)
		}
	}
	if all := slices.Concat(specList(path["parameters"]), specList(common)); len(all) > 0 {
		path["parameters"] = all
	}
}

func completeOperation(operation specObject, tag string) {
	operation["tags"] = []string{tag}
	var needed []string
	for _, privilege := range specList(operation["x-privileges"]) {
		needed = append(needed, fmt.Sprintf("`%s`", privilege))
	}
	if len(needed) > 0 {
		description, _ := operation["description"].(string)
		operation["description"] = strings.TrimSpace("Needs " + strings.Join(needed, " and ") + ". " + description)
	}
	completeBody(specMembers(operation["requestBody"]))
	responses := specMembers(operation["responses"])
	for _, response := range responses {
		completeBody(specMembers(response))
	}
	if responses["default"] == nil {
		responses["default"] = specObject{"$ref": "Failure"}
	}
}

func completeBody(body specObject) {
	if schema, ok := body["schema"]; ok {
		body["content"] = specObject{"application/json": specObject{"schema": schema}}
		delete(body, "schema")
	}
}

// resolveRefs replaces the name in each $ref by the component's JSON pointer.
func resolveRefs(value any, pointers map[string]string) error {
	children := specList(value)
	for key, member := range specMembers(value) {
		name, isText := member.(string)
		switch {
		case key != "$ref" || !isText:
			children = append(children, member)
		case pointers[name] != "":
			specMembers(value)[key] = pointers[name]
		case !strings.HasPrefix(name, "#"): // else a shared value that is resolved already
			return fmt.Errorf("no component is named %s", name)
		}
	}
	for _, c := range children {
		if err := resolveRefs(c, pointers); err != nil {
			return err
		}
	}
	return nil
}

// specMembers and list return nil for a value of another type.
func specMembers(value any) specObject { o, _ := value.(specObject); return o }
func specList(value any) []any         { l, _ := value.([]any); return l }

func specChild(value any, key string) any { return specMembers(value)[key] }
