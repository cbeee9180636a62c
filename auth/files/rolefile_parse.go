package files

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"jeton/internal/system/localfile"
	"jeton/internal/text/yamltext"
	"jeton/model/account"
)

const (
	// maxRoleSize is the size of a file, in bytes, above which it is not read.
	maxRoleSize = 1 << 20

	// maxRoleErrors limits the errors that are reported, for a file that is not a role file
	// at all.
	maxRoleErrors = 100
)

var (
	errSize     = fmt.Errorf("belongs to a file that is larger than %d bytes, the limit", maxRoleSize)
	errOneRole  = errors.New("does not begin a role: `name:` with the privileges below it is expected")
	errNoObject = errors.New("has no privileges below it; write {} for a role without any")

	// ErrReservedRole marks a RoleError of a role with the name of a reserved role, which the
	// file cannot change.
	ErrReservedRole = errors.New("is reserved, so its definition in the file is ignored")

	// ErrDuplicateRole marks a RoleError of a role that replaces an earlier definition.
	ErrDuplicateRole = errors.New("is defined again")
)

// RoleError is an error in a role.
type RoleError struct {
	Line int    // from 1
	Role string // "" if its name is not known
	Err  error
}

func (e RoleError) Error() string {
	if e.Role == "" {
		return fmt.Sprintf("line %d %v", e.Line, e.Err)
	}
	return fmt.Sprintf("line %d: role %q %v", e.Line, e.Role, e.Err)
}

// Unwrap returns the reason.
func (e RoleError) Unwrap() error { return e.Err }

// publicReason returns a reason that quotes nothing. Only the errors inside a role can quote the file.
func (e RoleError) publicReason() error {
	switch {
	case e.Role == "", errors.Is(e, errNoObject):
		return e.Err
	case errors.Is(e, ErrReservedRole):
		return errors.New("defines a reserved role, which the file cannot change")
	}
	return errors.New("has an error in a role, such as an unknown field or privilege")
}

// ParseRoles parses a file. It reports and skips roles with errors. If two roles have the same
// name, it uses the later one and reports it too. It returns the first 100 errors, and no
// roles for a file larger than 1 MiB.
func ParseRoles(data []byte) (*Roles, []RoleError) {
	roles := &Roles{byName: map[string]*account.Descriptor{}}
	if len(data) > maxRoleSize {
		return roles, []RoleError{{Line: 1, Err: errSize}}
	}
	text, err := localfile.DecodeLeniently(data)
	if notText, ok := errors.AsType[*localfile.EncodingError](err); ok {
		return roles, []RoleError{{Line: notText.Line, Err: notText.Err}}
	}
	if join := yamltext.FindJoin(text); join != nil { // in a comment, it would give one role's privileges to the previous role
		return roles, []RoleError{{Line: join.Line, Err: errors.New(join.Reason)}}
	}
	var wrong []RoleError
	lines := map[string]int{}
	for s := range splitRoles(text) {
		name, descriptor, err := s.parse()
		if earlier := lines[name]; descriptor != nil && earlier > 0 && len(wrong) < maxRoleErrors/2 { // duplicates must not hide an invalid role
			wrong = append(wrong, RoleError{s.line, name, fmt.Errorf("%w after line %d; the later definition is used", ErrDuplicateRole, earlier)})
		}
		if descriptor != nil {
			roles.byName[name], lines[name] = descriptor, s.line
		}
		if err != nil && len(wrong) < maxRoleErrors {
			wrong = append(wrong, s.locate(name, err))
		}
	}
	return roles, wrong
}

// parse returns the name even with an error, if it is known, and the descriptor if the
// role is used in spite of the error.
func (s roleSegment) parse() (name string, descriptor *account.Descriptor, err error) {
	root, err := yamltext.Parse(string(s.text))
	if syntax, ok := errors.AsType[*yamltext.SyntaxError](err); ok {
		return "", nil, &nodeError{syntax.Line, errors.New(syntax.Reason)}
	}
	if root == nil || root.Kind != yaml.MappingNode || len(root.Content) != 2 {
		return "", nil, errOneRole
	}
	key, value := root.Content[0], root.Content[1]
	if key.Kind != yaml.ScalarNode {
		return "", nil, errOneRole
	}
	return parseRole(key.Value, value)
}

// ParseRole parses one role of a YAML document that has more than roles. Like ParseRoles, it accepts
// a pattern without effect, but it does not report it.
func ParseRole(name, value *yaml.Node) (*account.Descriptor, *RoleError) {
	_, descriptor, err := parseRole(name.Value, value)
	if descriptor != nil {
		return descriptor, nil
	}
	line := name.Line
	if at, ok := errors.AsType[*nodeError](err); ok {
		line = at.line
	}
	return nil, &RoleError{line, name.Value, err}
}

func parseRole(name string, value *yaml.Node) (string, *account.Descriptor, error) {
	if err := account.CheckName("role", name); err != nil {
		return "", nil, fmt.Errorf("has an invalid name: %w", err)
	}
	if _, reserved := account.ReservedRole(name); reserved {
		return name, nil, ErrReservedRole
	}
	if value.Kind != yaml.MappingNode {
		return name, nil, errNoObject
	}
	asMeant(value)
	var body bytes.Buffer
	if err := appendJSON(&body, value, 0); err != nil {
		return name, nil, err
	}
	d, err := account.ParseDescriptor(nil, body.Bytes())
	if err != nil {
		return name, nil, fmt.Errorf("is refused: %w", err)
	}
	if _, err := account.ParseDescriptor(account.NewWork(context.Background()), body.Bytes()); err != nil {
		return name, &d, fmt.Errorf("has a pattern without effect: %w", err)
	}
	return name, &d, nil
}

// locate adds the line in the file to an error in the segment. YAML recognises more line
// breaks than an editor, so its numbers can be too high.
func (s roleSegment) locate(name string, err error) RoleError {
	line := 1
	var at *nodeError
	if errors.As(err, &at) {
		line = at.line
	}
	last := max(bytes.Count(s.text, []byte("\n")), 1)
	return RoleError{s.line + min(max(line, 1), last) - 1, name, err}
}

// roleSegment has the lines of one role.
type roleSegment struct {
	line int // number of the first line, from 1
	text []byte
}

// splitRoles cuts the file before each line that is not indented. Comments that are not
// indented and document markers become blank lines, so that line numbers stay correct.
func splitRoles(text string) iter.Seq[roleSegment] {
	return func(yield func(roleSegment) bool) {
		var current roleSegment
		number := 0
		for line := range strings.Lines(text) {
			number++
			switch {
			case isBlank(line), current.line == 0 && strings.HasPrefix(strings.TrimSpace(line), "#"):
				line = "\n"
			case current.line == 0:
				current = roleSegment{line: number}
			case beginsRole(line):
				if !yield(current) {
					return
				}
				current = roleSegment{line: number}
			}
			if current.line != 0 {
				current.text = append(current.text, line...)
			}
		}
		if current.line != 0 {
			yield(current)
		}
	}
}

// beginsRole is false for an indented line, and for the bracket that ends a role in flow style.
func beginsRole(line string) bool {
	first, _ := utf8.DecodeRuneInString(line)
	return !unicode.IsSpace(first) && first != '}' && first != ']'
}

// documentMarker matches the lines that begin or end a YAML document.
var documentMarker = regexp.MustCompile(`^(---|\.\.\.|%YAML [\d.]+)(\s+#.*)?\s*$`)

func isBlank(line string) bool {
	return strings.TrimSpace(line) == "" || line[0] == '#' || documentMarker.MatchString(line)
}
