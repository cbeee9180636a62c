package account

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf16"
)

// ParseDescriptor parses the body of a put-role request, or a role of roles.yml converted
// to JSON. A list of strings may be a single string, index is an alias of indices, and
// transient_metadata is ignored. Errors are *DescriptorError and those of w.
//
// w checks the patterns. It is nil for a role that was accepted before, perhaps by a
// release that supported other patterns: an unsupported /regex/ then matches nothing.
func ParseDescriptor(w *Work, body []byte) (Descriptor, error) {
	var d Descriptor
	err := readBody(body, "failed to parse role", "role", w, func(r *reader) fields { return r.role(&d) })
	if err == nil {
		err = checkDescriptor(&d)
	}
	if err != nil {
		return Descriptor{}, err
	}
	return d, nil
}

func (r *reader) role(d *Descriptor) fields {
	indices, applications := r.once("role", r.indices(&d.Indices)), r.once("role", r.applications(&d.Applications))
	return fields{
		"cluster":            r.texts(&d.Cluster),
		"global":             r.global(&d.Global),
		"indices":            indices,
		"index":              indices,
		"applications":       applications,
		"application":        applications,
		"run_as":             r.texts(&d.RunAs),
		"metadata":           r.anyObject(&d.Metadata),
		"transient_metadata": r.anyObject(new(map[string]any)),
		"remote_indices": r.objects(func() fields {
			e := added(&d.RemoteIndices)
			known := r.indexEntry(&e.IndexPrivileges)
			known["clusters"] = r.texts(&e.Clusters)
			return known
		}),
		"remote_cluster": r.objects(func() fields {
			e := added(&d.RemoteCluster)
			return fields{"privileges": r.texts(&e.Privileges), "clusters": r.texts(&e.Clusters)}
		}),
		"description": r.description(&d.Description),
		"restriction": func(string) error {
			return invalid("the field [restriction] is not supported in a role, remove it")
		},
	}
}

// added appends an entry and returns its address, which is valid until the next append.
func added[T any](list *[]T) *T {
	var entry T
	*list = append(*list, entry)
	return &(*list)[len(*list)-1]
}

// once reads a field that has two names, of which only one may be present.
func (r *reader) once(object string, read func(name string) error) func(name string) error {
	done := false
	return func(name string) error {
		if done {
			return r.Duplicate(name, object)
		}
		done = true
		return read(name)
	}
}

func (r *reader) description(into *string) func(name string) error {
	return func(name string) error {
		err := r.text(into, maxBody)(name)
		if err == nil && len(utf16.Encode([]rune(*into))) > maxDescription {
			err = invalid("Role description must be less than %d characters.", maxDescription)
		}
		return err
	}
}

func (r *reader) indices(into *[]IndexPrivileges) func(name string) error {
	return r.objects(func() fields { return r.indexEntry(added(into)) })
}

func (r *reader) indexEntry(e *IndexPrivileges) fields {
	return fields{
		"names":                    r.texts(&e.Names),
		"privileges":               r.texts(&e.Privileges),
		"allow_restricted_indices": r.boolean(&e.AllowRestrictedIndices),
		"field_security":           r.fieldSecurity(&e.FieldSecurity),
		"query":                    r.query(&e.Query),
	}
}

func (r *reader) applications(into *[]ApplicationPrivileges) func(name string) error {
	return r.objects(func() fields {
		e := added(into)
		return fields{
			"application": r.text(&e.Application, maxText),
			"privileges":  r.texts(&e.Privileges),
			"resources":   r.texts(&e.Resources),
		}
	})
}

func (r *reader) fieldSecurity(into **FieldSecurity) func(name string) error {
	return func(name string) error {
		f := &FieldSecurity{}
		*into = f
		grant, except := false, false
		err := r.object(name, fields{
			"grant":  func(name string) error { grant = true; return r.texts(&f.Grant)(name) },
			"except": func(name string) error { except = true; return r.texts(&f.Except)(name) },
			others: func(field string) error {
				return malformed(`%s. "%s" only accepts options grant and except, but got: %s`, r.what, name, clip(field))
			},
		})
		f.Grant = orEmpty(f.Grant)
		if except {
			f.Except = orEmpty(f.Except)
		}
		if err == nil && !grant {
			err = malformed("%s. %s requires grant", r.what, name)
		}
		if err == nil && r.patterns != nil {
			err = r.checkExcept(f)
		}
		return err
	}
}

// checkExcept refuses exceptions that are certainly not granted fields.
func (r *reader) checkExcept(f *FieldSecurity) error {
	for _, field := range f.Except {
		granted := func(p string) bool { return r.patterns.matches(p, field) }
		if isLiteral(field) && !slices.ContainsFunc(f.Grant, granted) && r.patterns.err == nil {
			return invalid("Exceptions for field permissions must be a subset of the granted fields but [%s] is not a subset of [%s]",
				clip(strings.Join(f.Except, ",")), clip(strings.Join(f.Grant, ",")))
		}
	}
	return r.patterns.err
}

// query reads a query, either an object, which is stored as compact text, or its text.
func (r *reader) query(into *string) func(name string) error {
	return func(name string) error {
		var raw json.RawMessage
		if err := r.Decode(&raw); err != nil {
			return r.Malformed(err)
		}
		if len(raw) > maxQuery {
			return invalid("[%s] has more than [%d] bytes", name, maxQuery)
		}
		if raw[0] == '"' || string(raw) == "null" {
			if err := json.Unmarshal(raw, into); err != nil || *into == "" {
				return err
			}
		} else {
			var compact bytes.Buffer
			if err := json.Compact(&compact, raw); err != nil {
				return r.Malformed(err)
			}
			*into = compact.String()
		}
		err := readBody([]byte(*into), "failed to parse field ["+name+"]", name, nil, func(q *reader) fields {
			return fields{others: func(string) error { _, err := q.Value(name); return err }}
		})
		if err != nil {
			return invalid("%v", err)
		}
		return nil
	}
}

// globalOperations are the operations of each category of global privileges;
// each has patterns of applications.
var globalOperations = map[string][]string{
	"application": {"manage"},
	"profile":     {"write"},
}

func (r *reader) global(into *Global) func(name string) error {
	return func(string) error {
		return r.object("global", fields{others: func(category string) error {
			return r.object(category, fields{others: func(operation string) error {
				if category == delegationCategory && operation == delegationOperation {
					return r.delegation(into)
				}
				if !slices.Contains(globalOperations[category], operation) {
					return r.unexpected(category+"."+operation, "global")
				}
				return r.object(operation, fields{
					"applications": func(kind string) error {
						patterns := []string{}
						err := r.texts(&patterns)(kind)
						if *into == nil {
							*into = Global{}
						}
						(*into)[category] = map[string]map[string][]string{operation: {kind: patterns}}
						return err
					},
					others: func(kind string) error { return r.unexpected(kind, "global") },
				})
			}})
		}})
	}
}
