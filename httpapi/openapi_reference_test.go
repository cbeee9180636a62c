package httpapi

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

var updateReference = flag.Bool("update", false, "write the generated part of docs/reference/api.md")

const (
	referencePage = "../docs/reference/api.md"
	// The text above this line is written by hand.
	generatedMark = "<!-- The rest is generated: change httpapi/openapi/*.yml, then run `go test ./httpapi -run APIReference -update`. -->\n"
)

func TestTheAPIReferenceIsCurrent(t *testing.T) {
	page, err := os.ReadFile(referencePage)
	if err != nil {
		t.Fatal(err)
	}
	text, err := OpenAPIDocument()
	if err != nil {
		t.Fatal(err)
	}
	var doc specObject
	if err := json.Unmarshal(text, &doc); err != nil {
		t.Fatal(err)
	}
	introduction, _, _ := strings.Cut(string(page), generatedMark)
	want := introduction + generatedMark + reference(doc)
	if *updateReference {
		if err := os.WriteFile(referencePage, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(page) != want {
		t.Error("docs/reference/api.md is out of date: run go test ./httpapi -run APIReference -update")
	}
}

// reference has a table for each tag.
func reference(doc specObject) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\n## Requests and errors\n\n%s", specChild(doc["info"], "description"))
	for _, tag := range specList(doc["tags"]) {
		fmt.Fprintf(&b, "\n## %s\n\n", specChild(tag, "x-displayName"))
		b.WriteString("| request | purpose | takes | needs |\n|---|---|---|---|\n")
		for _, path := range slices.Sorted(maps.Keys(specMembers(doc["paths"]))) {
			b.WriteString(rows(doc, path, specChild(tag, "name")))
		}
	}
	return b.String()
}

// rows has one row for all methods of a path that do the same.
func rows(doc specObject, path string, tag any) string {
	var cells []string
	methods := map[string][]string{}
	for _, method := range []string{"get", "head", "put", "post", "delete"} {
		operation := specMembers(specChild(specChild(doc["paths"], path), method))
		if !slices.Contains(specList(operation["tags"]), tag) || operation["deprecated"] == true {
			continue
		}
		row := fmt.Sprintf("%s | %s | %s", operation["summary"], code(inputs(doc, operation), ", "), needs(operation))
		if methods[row] == nil {
			cells = append(cells, row)
		}
		methods[row] = append(methods[row], strings.ToUpper(method))
	}
	var b strings.Builder
	for _, row := range cells {
		fmt.Fprintf(&b, "| %s `%s` | %s |\n", strings.Join(methods[row], ", "), path, row)
	}
	return b.String()
}

// inputs returns the fields of the body, and the parameters that have an effect.
func inputs(doc, operation specObject) []string {
	var names []string
	for _, media := range specMembers(follow(doc, operation["requestBody"])["content"]) {
		names = slices.AppendSeq(names, maps.Keys(specMembers(follow(doc, specChild(media, "schema"))["properties"])))
	}
	slices.Sort(names)
	for _, p := range specList(operation["parameters"]) {
		switch p := follow(doc, p); {
		case strings.HasPrefix(fmt.Sprint(p["description"]), "Has no effect"):
		case p["in"] == "header":
			names = append(names, fmt.Sprint(p["name"], ":"))
		default:
			names = append(names, fmt.Sprint("?", p["name"]))
		}
	}
	return names
}

func needs(operation specObject) string {
	if security, ok := operation["security"]; ok && len(specList(security)) == 0 {
		return "nothing"
	}
	caller, _ := operation["x-caller"].(string)
	return cmp.Or(code(specList(operation["x-privileges"]), " and "), caller, "a credential")
}

// follow returns the component that a value refers to, or else the value.
func follow(doc specObject, value any) specObject {
	if pointer, ok := specChild(value, "$ref").(string); ok {
		value = doc
		for _, key := range strings.Split(pointer, "/")[1:] {
			value = specChild(value, key)
		}
	}
	return specMembers(value)
}

func code[T any](names []T, separator string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = fmt.Sprintf("`%v`", name)
	}
	return strings.Join(quoted, separator)
}
