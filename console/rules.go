package console

import (
	"slices"
	"strconv"
	"strings"

	"jeton/internal/resource"
	"jeton/internal/text/timevalue"
)

// Pages edit one rule at a time (see ruleform.go), but an earlier release sent all rules in the record's form. Released
// form fields must keep working, so this file still reads them.
//
// Each rule is a row of repeated fields: the rule's name, and a list of names or a time for each of the rule's keys. An
// empty value omits its key. A form without rows leaves the rules unchanged.

// Parts returns the fields of a rule, with their keys in a form.
func (f field) Parts() (parts []field) {
	for _, part := range f.Fields {
		part.Key = f.Key + "_" + part.Key
		parts = append(parts, field{part, f.Form})
	}
	return parts
}

// Deletions is the name of the boxes that delete rules. Their values are the numbers of the rows.
func (f field) Deletions() string { return "delete_" + f.Key }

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
