package account

import (
	"encoding/json"
	"fmt"
	"unicode/utf8"

	"jeton/internal/codes"
	"jeton/internal/text/strictjson"
)

// Limits of what is read.
const (
	maxBody        = 1 << 20  // bytes of a body
	maxList        = 10_000   // entries of a list; Kibana sends thousands
	maxText        = 1024     // bytes of a text
	maxQuery       = 64 << 10 // bytes of a query
	maxDescription = 1000     // characters of a role's description
	maxDepth       = 20       // nesting of metadata and queries
)

// DescriptorError is the reason why a role descriptor, a has_privileges request, a name
// or a privilege definition was refused, in the words of the API.
type DescriptorError struct {
	Reason     string
	Validation bool // well-formed, but not allowed
	Argument   bool // a has_privileges request names an unknown privilege
}

func (e *DescriptorError) Error() string { return e.Reason }

// malformed is for a body that cannot be parsed, invalid for one with a value that is not
// allowed.
func malformed(format string, args ...any) error {
	return &DescriptorError{Reason: fmt.Sprintf(format, args...)}
}

func invalid(format string, args ...any) error {
	return &DescriptorError{Reason: fmt.Sprintf(format, args...), Validation: true}
}

// reader parses a role or a has_privileges request.
type reader struct {
	*strictjson.Reader
	what string // prefix of the errors

	patterns *Work // checks patterns; nil: patterns are not checked
}

// fields maps the fields of an object to the functions that read their values.
type fields map[string]func(name string) error

// others is the key of the function that reads all other fields.
const others = ""

// readBody reads a body, which must be a single object.
func readBody(body []byte, what, object string, patterns *Work, of func(*reader) fields) error {
	if len(body) > maxBody {
		return malformed("%s: the body has more than [%d] bytes", what, maxBody)
	}
	if !utf8.Valid(body) {
		return malformed("%s: the body is not valid UTF-8", what)
	}
	r := &reader{what: what, patterns: patterns}
	r.Reader = strictjson.NewReader(body, maxDepth+2, r) // metadata is the second level of a role
	r.UseNumber()
	if err := r.object(object, of(r)); err != nil {
		return err
	}
	if !r.AtEnd() {
		return malformed("%s: unexpected content after the end of the object", what)
	}
	return nil
}

// Malformed implements strictjson.Errors.
func (r *reader) Malformed(err error) error {
	return malformed("%s: the JSON is not valid: %v", r.what, err)
}

// Duplicate implements strictjson.Errors.
func (r *reader) Duplicate(name, object string) error {
	return malformed("%s. duplicate field [%s] in [%s]", r.what, clip(name), object)
}

// TooDeep implements strictjson.Errors.
func (r *reader) TooDeep(field string) error {
	return invalid("[%s] is nested more than [%d] deep", field, maxDepth)
}

func (r *reader) wrongType(field, want string, found json.Token) error {
	return malformed("%s. expected field [%s] value to be %s, but found %s instead", r.what, field, want, kindOf(found))
}

func (r *reader) object(name string, known fields) error {
	token, err := r.Next()
	if err != nil {
		return err
	}
	if token != json.Delim('{') {
		return malformed("%s. expected [%s] to be an object but found %s instead", r.what, name, kindOf(token))
	}
	return r.Members(name, func(field string) error {
		read, ok := known[field]
		if !ok {
			read, ok = known[others]
		}
		if !ok {
			return r.unexpected(field, name)
		}
		return read(field)
	})
}

func (r *reader) unexpected(field, object string) error {
	err := malformed("%s. unexpected field [%s] in [%s]", r.what, clip(field), object)
	return codes.UnknownRoleField.Wrap(&codes.FieldError{Err: err, Field: clip(field), Object: object})
}

// objects reads an array of objects, or null for none. of returns the fields of a new
// entry.
func (r *reader) objects(of func() fields) func(name string) error {
	return func(name string) error {
		token, err := r.Next()
		if err != nil || token == nil {
			return err
		}
		if token != json.Delim('[') {
			return r.wrongType(name, "an array", token)
		}
		return r.elements(name, func() error { return r.object(name, of()) })
	}
}

func (r *reader) elements(name string, read func() error) error {
	n := 0
	return r.Elements(name, func() error {
		if n++; n > maxList {
			return invalid("[%s] has more than [%d] entries", name, maxList)
		}
		return read()
	})
}

// texts reads a string or an array of strings. null and an empty array are nil.
func (r *reader) texts(into *[]string) func(name string) error {
	return func(name string) error {
		token, err := r.Next()
		if err != nil || token == nil {
			return err
		}
		add := func(token json.Token) error {
			text, err := r.textFrom(name, token, maxText)
			*into = append(*into, text)
			if err == nil && r.patterns != nil && isRegex(text) {
				err = r.patterns.checkRegex(text)
			}
			return err
		}
		if token != json.Delim('[') {
			return add(token)
		}
		return r.elements(name, func() error {
			token, err := r.Next()
			if err != nil {
				return err
			}
			return add(token)
		})
	}
}

func (r *reader) text(into *string, limit int) func(name string) error {
	return func(name string) error {
		token, err := r.Next()
		if err == nil {
			*into, err = r.textFrom(name, token, limit)
		}
		return err
	}
}

func (r *reader) textFrom(name string, token json.Token, limit int) (string, error) {
	text, ok := token.(string)
	if !ok {
		return "", r.wrongType(name, "a string or an array of strings", token)
	}
	if len(text) > limit {
		return "", invalid("[%s] has a text of more than [%d] bytes", name, limit)
	}
	return text, nil
}

func (r *reader) boolean(into *bool) func(name string) error {
	return func(name string) error {
		token, err := r.Next()
		if err != nil {
			return err
		}
		var ok bool
		if *into, ok = token.(bool); !ok {
			return r.wrongType(name, "a boolean", token)
		}
		return nil
	}
}

// anyObject reads any object, or null. Its numbers keep their text.
func (r *reader) anyObject(into *map[string]any) func(name string) error {
	return func(name string) error {
		value, err := r.Value(name)
		object, ok := value.(map[string]any)
		if err == nil && value != nil && !ok {
			return malformed("expected field [%s] to be of type object, but found %s instead", name, kindOf(value))
		}
		*into = object
		return err
	}
}

// kindOf names the kind of a token or a value.
func kindOf(token any) string {
	switch token {
	case nil:
		return "[null]"
	case json.Delim('{'):
		return "[an object]"
	}
	switch token.(type) {
	case json.Delim, []any:
		return "[an array]"
	case string:
		return "[a string]"
	case bool:
		return "[a boolean]"
	}
	return "[a number]"
}

// clip shortens a text from a request so that an error can quote it.
func clip(s string) string {
	if len(s) > 256 {
		return fmt.Sprintf("%.256s…", s)
	}
	return s
}
