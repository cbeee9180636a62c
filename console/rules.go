package console

import (
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"jeton/internal/resource"
	"jeton/internal/text/timevalue"
)

// A field of the type Rules has a row in its form for each rule: the name, and a list of names or a time
// for each of the rule's fields. An empty value leaves its key out.

// Parts returns the fields of a rule, with their keys in a form.
func (f field) Parts() (parts []field) {
	for _, part := range f.Fields {
		part.Label, part.Hint = field{Field: part}.Title(), field{Field: part}.Note()
		part.Key = f.Key + "_" + part.Key
		parts = append(parts, field{part, f.Form})
	}
	return parts
}

// Absent says what it means that a part of a rule is empty.
func (f field) Absent() string {
	if f.Type == resource.Expiry {
		return "never"
	}
	if strings.HasSuffix(f.Key, "_people") {
		return "none"
	}
	return "any"
}

// Deletions is the name of the boxes that delete rules. Their values are the numbers of the rows.
func (f field) Deletions() string { return "delete_" + f.Key }

func (f field) showRules(stored resource.Body, values url.Values) {
	rules := resource.Value[map[string]resource.Body](stored, f.Key)
	for _, name := range slices.Sorted(maps.Keys(rules)) {
		values.Add(f.Name(), name)
		for i, part := range f.Parts() {
			if part.Type == resource.Expiry {
				values.Add(part.Name(), resource.Value[string](rules[name], f.Fields[i].Key))
			} else {
				values.Add(part.Name(), formatNames(resource.Value[[]string](rules[name], f.Fields[i].Key)))
			}
		}
	}
}

func (f field) readRules(r *request, body resource.Body) error {
	if !r.PostForm.Has(f.Name()) {
		return nil
	}
	rules := map[string]resource.Body{}
	for row, name := range r.PostForm[f.Name()] {
		if slices.Contains(r.PostForm[f.Deletions()], strconv.Itoa(row)) {
			continue
		}
		rule, err := f.ruleAt(r, row)
		switch name = strings.TrimSpace(name); {
		case err != nil:
			return err
		case name == "" && len(rule) > 0:
			return invalid("a rule has no name. Nothing was changed. Name it, or tick its box Delete")
		case rules[name] != nil:
			return invalid("two rules have the name [" + name + "]. Nothing was changed. Rename one of them")
		case name != "":
			rules[name] = rule
		}
	}
	resource.Set(body, f.Key, rules)
	return nil
}

func (f field) ruleAt(r *request, row int) (resource.Body, error) {
	rule := resource.Body{}
	for i, part := range f.Parts() {
		text := valueAt(r.PostForm, part.Name(), row)
		if hasToken(text) {
			return nil, tokenIn(f.Fields[i].Key)
		}
		if text = strings.TrimSpace(text); part.Type == resource.Expiry && text != "" {
			expires, err := timevalue.ReadDeadline(text, r.now.UTC())
			if err != nil {
				return nil, invalid("the expiry of a rule " + err.Error() + ". Nothing was changed")
			}
			resource.Set(rule, f.Fields[i].Key, timevalue.InstantText(expires))
			continue
		}
		names, err := parseNames(text)
		if err != nil {
			return nil, err
		}
		if names != nil {
			resource.Set(rule, f.Fields[i].Key, names)
		}
	}
	return rule, nil
}
