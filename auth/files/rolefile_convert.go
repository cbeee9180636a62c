package files

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"jeton/internal/text/yamltext"
)

// maxRoleDepth limits the nesting of lists and mappings. A role needs six levels, its
// metadata perhaps more.
const maxRoleDepth = 32

var (
	errAlias = errors.New("is an alias, which is not supported: write out its value")
	errMerge = errors.New("is a merge key, which is not supported: write out its value")
	errDepth = fmt.Errorf("is more than %d levels deep", maxRoleDepth)
)

// nodeError is an error at a line of a segment.
type nodeError struct {
	line int // in the segment, from 1
	err  error
}

func (e *nodeError) Error() string { return e.err.Error() }

func (e *nodeError) Unwrap() error { return e.err }

// optionalFields are the fields of a role that grant nothing when they are left out. A deeper
// field, such as an index's query, is not like that: without it, the role grants more.
var optionalFields = []string{
	"description", "cluster", "global", "indices", "index", "applications", "application", "run_as",
	"metadata", "transient_metadata", "remote_indices", "remote_cluster",
}

// asMeant removes the optional fields that have no value, for example because all of their
// items are commented out, and makes a description such as 2024 a string.
func asMeant(role *yaml.Node) {
	var fields []*yaml.Node
	for field := range slices.Chunk(role.Content, 2) {
		key, value := field[0], field[1]
		if yamltext.IsNull(value) && slices.Contains(optionalFields, key.Value) {
			continue
		}
		if key.Value == "description" && slices.Contains([]string{"!!int", "!!float", "!!bool"}, value.ShortTag()) {
			value.Tag = "!!str"
		}
		fields = append(fields, key, value)
	}
	role.Content = fields
}

// appendJSON writes a node as JSON and keeps the order of its keys.
func appendJSON(b *bytes.Buffer, n *yaml.Node, depth int) error {
	if depth > maxRoleDepth {
		return &nodeError{n.Line, errDepth}
	}
	switch n.Kind {
	case yaml.MappingNode:
		return appendObject(b, n, depth)
	case yaml.SequenceNode:
		return appendArray(b, n, depth)
	case yaml.ScalarNode:
		return appendScalar(b, n)
	default:
		return &nodeError{n.Line, errAlias}
	}
}

func appendObject(b *bytes.Buffer, n *yaml.Node, depth int) error {
	seen := map[string]bool{}
	b.WriteByte('{')
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		switch {
		case key.Kind != yaml.ScalarNode:
			return &nodeError{key.Line, errors.New("has a key that is not a string")}
		case key.ShortTag() == "!!merge":
			return &nodeError{key.Line, errMerge}
		case seen[key.Value]:
			return &nodeError{key.Line, fmt.Errorf("has the key %q twice: keep one", key.Value)}
		}
		seen[key.Value] = true
		if i > 0 {
			b.WriteByte(',')
		}
		if err := appendValue(b, key, key.Value); err != nil {
			return err
		}
		b.WriteByte(':')
		if err := appendJSON(b, value, depth+1); err != nil {
			return err
		}
	}
	b.WriteByte('}')
	return nil
}

func appendArray(b *bytes.Buffer, n *yaml.Node, depth int) error {
	b.WriteByte('[')
	for i, item := range n.Content {
		if i > 0 {
			b.WriteByte(',')
		}
		if err := appendJSON(b, item, depth+1); err != nil {
			return err
		}
	}
	b.WriteByte(']')
	return nil
}

// decimal has the parts of a float in YAML: sign, integer without leading zeros, fraction, exponent.
var decimal = regexp.MustCompile(`^(?:\+|(-))?0*(\d*)(?:(\.\d+)|\.)?([eE][-+]?\d+)?$`)

// appendScalar writes a value that JSON can represent. A date becomes a string.
func appendScalar(b *bytes.Buffer, n *yaml.Node) error {
	if n.ShortTag() == "!!float" && strings.ContainsAny(n.Value, "0123456789") {
		// A float64 would lose digits, also those of an integer above 64 bits.
		if parts := decimal.FindStringSubmatch(strings.ReplaceAll(n.Value, "_", "")); parts != nil {
			b.WriteString(parts[1] + cmp.Or(parts[2], "0") + parts[3] + parts[4])
			return nil
		}
	}
	var value any
	switch tag := n.ShortTag(); tag {
	case "!!str", "!!timestamp":
		value = n.Value
	case "!!int", "!!float", "!!bool", "!!null":
		if err := n.Decode(&value); err != nil {
			return &nodeError{n.Line, fmt.Errorf("has a value that is not a valid %s", tag[2:])}
		}
	default:
		return &nodeError{n.Line, fmt.Errorf("has a value with the tag %s, which has no meaning in a role", tag)}
	}
	return appendValue(b, n, value)
}

func appendValue(b *bytes.Buffer, n *yaml.Node, value any) error {
	text, err := json.Marshal(value)
	if err != nil { // infinity, or not a number
		return &nodeError{n.Line, errors.New("has a number that JSON cannot represent")}
	}
	b.Write(text)
	return nil
}
