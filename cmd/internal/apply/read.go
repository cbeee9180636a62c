package apply

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"jeton/auth/files"
	"jeton/internal/codes"
	"jeton/internal/system/localfile"
	"jeton/internal/text/yamltext"
	"jeton/model/resource"
)

// Wanted is what the files say.
type Wanted struct {
	records map[ID]wanted
	// empty has an error for each file without content. Such a file may have been truncated,
	// so it prevents pruning.
	empty Problems
	// blankSections has an error for each key without a value whose records can be pruned.
	blankSections Problems
	// pruned has the Pruned kinds whose sections the files have.
	pruned []Kind
}

// wanted is a record of the files.
type wanted struct {
	at   Position
	node *yaml.Node      // for finding the line that an error of the cluster is about
	body json.RawMessage // to send
	// stored is the body as the cluster would store it. Until the cluster has said so, it is body.
	stored      json.RawMessage
	listsTrusts bool // an account has the key trusts, so it must have no others
	// An account's trusts or roles are blank if their key, or the account itself, has no value.
	// That is what a truncated file or an unset variable leaves.
	blankTrusts, blankRoles bool
}

// Read returns the records of the files. The error is Problems, with everything that is wrong
// with their form. The result then has the well-formed records, for Problems.Complete.
func Read(files []File) (*Wanted, error) {
	r := &reader{Wanted: Wanted{records: map[ID]wanted{}}, malformed: map[ID]bool{}, anchors: map[*yaml.Node]extent{}}
	var err error
	if r.size.bytes, err = checkSize(files); err != nil {
		return nil, err
	}
	for _, f := range files {
		if before := len(r.problems); !r.read(f) && len(r.problems) == before {
			r.empty = append(r.empty, Problem{At: Position{File: f.Name}, Text: "the file is empty; if that is intended, write `accounts: {}`"})
		}
		if r.stopped {
			return &Wanted{}, r.problems.err()
		}
	}
	if len(r.empty) == len(files) {
		return &r.Wanted, r.empty
	}
	for id, w := range r.records {
		if r.malformed[id] || slices.ContainsFunc(needs(id, w.body), func(needed ID) bool { return r.malformed[needed] }) {
			delete(r.records, id)
		}
	}
	return &r.Wanted, r.problems.err()
}

type reader struct {
	Wanted
	problems  Problems
	malformed map[ID]bool

	file    string
	current ID // the record that is being read, if any

	items   int    // see itemsIn
	size    extent // bytes of the input, and what its aliases stand for
	anchors map[*yaml.Node]extent
	stopped bool // the rest of the input is not read
}

// stop reports the last error.
func (r *reader) stop(line int, text string) {
	if !r.stopped {
		r.stopped, r.problems = true, append(r.problems, Problem{At: Position{r.file, line}, Text: text})
	}
}

func (r *reader) fail(n *yaml.Node, format string, args ...any) {
	r.failAt(n.Line, fmt.Sprintf(format, args...))
}

func (r *reader) failAt(line int, text string) { r.failWithCode(line, text, "") }

func (r *reader) failWithCode(line int, text string, code codes.Code) {
	if len(r.problems) >= maxProblems {
		r.stop(0, "reading stopped here, because there are too many errors")
	}
	if r.stopped {
		return
	}
	if r.current != (ID{}) {
		r.malformed[r.current], text = true, fmt.Sprintf("%.300s: %s", r.current, text)
	}
	r.problems = append(r.problems, Problem{At: Position{r.file, line}, Text: text, Code: code})
}

// read reads a file, and reports whether it has content.
func (r *reader) read(f File) (content bool) {
	r.file = f.Name
	text, err := localfile.DecodeLeniently(f.Data)
	if bytes.HasPrefix(f.Data, []byte("age-encryption.org/")) {
		r.failAt(1, "the file is encrypted: if it is a backup, convert it with `jeton export --from-backup`, or use `jeton backup restore`")
		return true
	}
	if e, ok := errors.AsType[*localfile.EncodingError](err); ok {
		r.failAt(e.Line, "the line "+e.Err.Error())
	}
	if strings.HasPrefix(text, "jeton-backup ") {
		r.failAt(1, "the file is a backup: convert it with `jeton export --from-backup`, or use `jeton backup restore`")
		return true
	}
	if r.items += itemsIn(text); r.items > maxItems {
		r.stop(0, fmt.Sprintf("the files have more than %d keys and list items together: apply them one namespace at a time", maxItems))
		return true
	}
	documents, err := yamltext.ParseAll(text)
	if e, ok := errors.AsType[*yamltext.SyntaxError](err); ok {
		r.failAt(e.Line, "the line "+e.Reason)
	}
	for _, document := range documents {
		if document, _ = r.resolve(document); r.stopped {
			return true
		}
		content = r.document(document) || content
	}
	return content
}

func (r *reader) document(n *yaml.Node) (content bool) {
	for key, section := range r.members("the file", n) {
		kind := kindIn(key.Value)
		if !slices.Contains(sections(), key.Value) {
			if !strings.HasPrefix(key.Value, "x-") { // a place for anchors, as in Docker Compose
				r.unknown(key, section, sections())
			}
			continue
		}
		content = content || !yamltext.IsNull(section)
		if rowOf(kind).Prunable() && yamltext.IsNull(section) {
			r.blankSections = append(r.blankSections, Problem{At: Position{r.file, key.Line}, Text: fmt.Sprintf("%s has no value; if that is intended, write `%[1]s: {}`", key.Value)})
		} else if rowOf(kind).Pruned {
			r.pruned = append(r.pruned, kind)
		}
		for name, value := range r.members(key.Value, section) {
			r.record(ID{kind, r.word("a name", name)}, name, value)
		}
	}
	return content
}

func (r *reader) record(id ID, name, n *yaml.Node) {
	defer func(outer ID) { r.current = outer }(r.current)
	r.current = id
	if first, twice := r.records[id]; twice {
		r.fail(name, "it is also defined at %s: keep one", first.at)
		return
	}
	if row := rowOf(id.Kind); row.Owned() && row.Parent == nil && !r.checkName(row, name) {
		return
	}
	if len(r.records) >= maxRecords {
		r.stop(name.Line, fmt.Sprintf("the files have more than %d records: apply them one namespace at a time", maxRecords))
	}
	w := wanted{at: Position{r.file, name.Line}, node: n}
	if id.Kind == Role {
		w.body = r.role(name, n)
	} else {
		r.body(id, &w)
	}
	w.stored = w.body
	r.records[id] = w
}

// checkName reports whether a name that begins with a namespace has all of its parts.
func (r *reader) checkName(row *resource.Kind, name *yaml.Node) bool {
	switch parts := row.Split(name.Value); {
	case slices.Contains(parts, "") || strings.Contains(parts.Last(), "/"):
		r.fail(name, "the name must have the form %s, such as apps%s; if this is a key of %s, indent it further",
			strings.ToUpper(strings.Join(row.Parameters(), "/")), strings.Repeat("/ci", len(parts)-1), row.WithArticle())
	case len(name.Value) > maxName:
		r.fail(name, "the name is too long")
	default:
		return true
	}
	return false
}

// body fills in what the node of the record says.
func (r *reader) body(id ID, w *wanted) {
	n, body, row := w.node, object{}, rowOf(id.Kind)
	for _, f := range row.Fields {
		if f.Required && f.Type == resource.Names {
			body[f.Key] = []string{} // files may leave it out, but the API requires it
		}
	}
	if id.Kind == Account {
		w.blankTrusts, w.blankRoles = yamltext.IsNull(n), yamltext.IsNull(n)
	}
	if yamltext.IsNull(n) && slices.ContainsFunc(row.Fields, func(f resource.Field) bool { return f.Type == resource.Rules }) {
		r.fail(n, "it has no value, which would delete its rules: write {} if that is intended")
	}
	for key, value := range r.members("the value", n) {
		switch f, known := resource.Lookup(row.Fields, key.Value); {
		case known:
			w.blankRoles = w.blankRoles || key.Value == "roles" && yamltext.IsNull(value)
			if v := r.field(f, value); v != nil {
				body[key.Value] = v
			}
		case slices.Contains(sectionsBelow(row), key.Value):
			w.listsTrusts, w.blankTrusts = true, yamltext.IsNull(value)
			for name, child := range r.members(key.Value, value) {
				r.record(ID{kindIn(key.Value), id.Name + "/" + r.word("a name", name)}, name, child)
			}
		default:
			r.unknown(key, value, keysOf(id.Kind))
		}
	}
	w.body = json.RawMessage(compact(body))
}

// roleKeys has the keys of a role, by the name that the API's errors give their object.
var roleKeys = map[string][]string{
	"role":           {"description", "cluster", "global", "indices", "applications", "run_as", "metadata", "remote_indices", "remote_cluster"},
	"indices":        {"names", "privileges", "field_security", "query", "allow_restricted_indices"},
	"applications":   {"application", "privileges", "resources"},
	"remote_indices": {"clusters", "names", "privileges", "field_security", "query", "allow_restricted_indices"},
	"remote_cluster": {"clusters", "privileges"},
}

// role returns the role as the cluster stores it. It reports each field's error, where the
// parser would stop at the first.
func (r *reader) role(name, n *yaml.Node) json.RawMessage {
	descriptor, wrong := files.ParseRole(name, n)
	if wrong == nil {
		body, _ := json.Marshal(descriptor) // it was parsed from JSON
		return body
	}
	before := len(r.problems)
	if _, badName := files.ParseRole(name, mapping()); badName == nil && n.Kind == yaml.MappingNode {
		for key, value := range r.members("the value", n) {
			part := &yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{key, value}}
			if _, wrong := files.ParseRole(&yaml.Node{Value: name.Value, Line: key.Line}, part); wrong != nil {
				r.roleError(wrong, part)
			}
		}
	}
	if len(r.problems) == before {
		r.roleError(wrong, n)
	}
	return nil
}

func (r *reader) roleError(e *files.RoleError, n *yaml.Node) {
	text := e.Err.Error()
	line := lineAbout(text, n, e.Line)
	if refused, ok := errors.AsType[*codes.FieldError](e); ok && roleKeys[refused.Object] != nil {
		r.unknown(&yaml.Node{Value: refused.Field, Line: line}, nil, roleKeys[refused.Object])
	} else if errors.Is(e, files.ErrReservedRole) {
		r.failAt(e.Line, "it is built in and cannot be changed: choose another name")
	} else {
		r.failWithCode(line, "it "+text, codes.Of(e))
	}
}

// bracketed allows one level of brackets inside, as in the path [/orders/[0-9]+].
var bracketed = regexp.MustCompile(`\[((?:[^\[\]]|\[[^\[\]]*\])+)\]`)

// lineAbout returns the line of the first key or value that a message of the API names in
// brackets, or otherwise if it names none.
func lineAbout(message string, n *yaml.Node, otherwise int) int {
	for _, match := range bracketed.FindAllStringSubmatch(message, 3) {
		if line := lineOf(match[1], n); line > 0 {
			return line
		}
	}
	return otherwise
}

func lineOf(word string, n *yaml.Node) int {
	if n.Value == word {
		return n.Line
	}
	for _, child := range n.Content {
		if line := lineOf(word, child); line > 0 {
			return line
		}
	}
	return 0
}
