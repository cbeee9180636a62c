package httpapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"unicode/utf8"

	"jeton/internal/codes"
	"jeton/internal/text/strictjson"
)

// decodeBody reads an optional body; without one the fields stay as they are.
func (r *request) decodeBody(name string, fields map[string]any) error {
	if len(r.body) == 0 {
		return nil
	}
	return decodeObject(name, r.body, fields)
}

// decodeObject reads a body that is one JSON object into the fields' pointers.
// It is strict: unknown and repeated fields are refused, with line and column.
// name is Elasticsearch's name of the parser.
func decodeObject(name string, body []byte, fields map[string]any) error {
	return newParser(name, body).document(func(key string) any { return fields[key] })
}

// decodeText reads a JSON string; null is nil.
func decodeText(data []byte) (*string, error) {
	var text *string
	err := json.Unmarshal(data, &text)
	return text, err
}

// parser reads a body that is one JSON object.
type parser struct {
	*strictjson.Reader
	name   string
	byHand bool
}

func newParser(name string, body []byte) *parser {
	p := &parser{name: name, byHand: name == userParser || name == passwordParser}
	p.Reader = strictjson.NewReader(body, maxDepth, p)
	return p
}

// maxDepth bounds the nesting of a body.
const maxDepth = 50

// Elasticsearch reads these bodies without its object parser, so the errors differ.
const (
	userParser     = "add user request"
	passwordParser = "change password request"
)

// reader reads the value of a field by itself.
type reader func() error

// document reads a body that is one object and nothing else; see object.
func (p *parser) document(target func(key string) any) error {
	if !utf8.Valid(p.Body) {
		return p.TooDeep("")
	}
	if err := p.object(target); err != nil {
		return err
	}
	if !p.AtEnd() {
		return p.refuse("nothing may follow the object")
	}
	return nil
}

// object reads an object. target returns where the value of a field goes: a pointer, a
// reader, or nil for an unknown field.
func (p *parser) object(target func(key string) any) error {
	opening, err := p.Next()
	if err != nil {
		return err
	}
	if opening != json.Delim('{') {
		return p.wrongType("an object is expected")
	}
	return p.Members("", func(key string) error { return p.field(key, target(key)) })
}

func (p *parser) field(key string, target any) error {
	switch {
	case target == nil && p.byHand:
		return unparsable("failed to parse " + p.name + ". unexpected field [" + key + "]")
	case target == nil:
		return codes.UnknownField.Wrap(p.refuse("unknown field [%s]", key))
	}
	if read, ok := target.(reader); ok {
		return read()
	}
	err := p.Decode(target)
	if e, wrongType := errors.AsType[*json.UnmarshalTypeError](err); wrongType {
		if found, ok := tokenNames[e.Value]; ok && !p.byHand {
			return p.refuse("%s doesn't support values of type: %s", key, found)
		}
		return p.wrongType("failed to parse field [%s]: its value is of the wrong type", key)
	}
	if err != nil {
		return p.Malformed(err)
	}
	return nil
}

// tokenNames are Elasticsearch's names for the values of json.UnmarshalTypeError.
var tokenNames = map[string]string{
	"array": "START_ARRAY", "object": "START_OBJECT", "number": "VALUE_NUMBER", "bool": "VALUE_BOOLEAN", "null": "VALUE_NULL",
}

// wrongType refuses a value of the wrong type.
func (p *parser) wrongType(format string, args ...any) error {
	f := p.refuse(format, args...)
	if p.byHand {
		f.kind = "parse_exception"
	}
	return f
}

// Malformed implements strictjson.Errors.
func (p *parser) Malformed(error) error { return p.refuse("the body is not well-formed JSON") }

// Duplicate implements strictjson.Errors.
func (p *parser) Duplicate(key, _ string) error { return p.refuse("Duplicate field '%s'", key) }

// TooDeep implements strictjson.Errors.
func (p *parser) TooDeep(string) error {
	return p.refuse("the body is not valid UTF-8, or nested more than [%d] deep", maxDepth)
}

// refuse returns an error that begins with the position and the parser's name.
func (p *parser) refuse(format string, args ...any) *fault {
	return &fault{
		status: http.StatusBadRequest,
		kind:   "x_content_parse_exception",
		reason: p.Place() + " [" + p.name + "] " + fmt.Sprintf(format, args...),
	}
}
