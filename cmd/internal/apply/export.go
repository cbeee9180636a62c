package apply

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"jeton/client"
	"jeton/internal/text/safetext"
	"jeton/internal/text/spelling"
	"jeton/internal/text/yamltext"
	"jeton/model/resource"
)

// Export returns a file that applies to the cluster without a change. With namespaces, it has
// only the records in them. It includes the fields that this release does not know, so that Read
// refuses the file instead of creating records without them.
// In an error, where follows "has no accounts", as in "in the backup".
func Export(actual client.Configuration, namespaces []string, where string) ([]byte, error) {
	file, found := mapping(), map[string]bool{}
	nodes := map[ID]*yaml.Node{}
	// lists has the records of a kind, by their parent's name. A file without a section would be refused.
	lists := map[ID]*yaml.Node{{Kind: Account}: mapping()}
	parentsFirst := func(a, b client.Record) int { return cmp.Compare(a.Name, b.Name) }
	for _, r := range slices.SortedFunc(slices.Values(actual.Records), parentsFirst) {
		id := idOf(r)
		if r.Kind != Role && resource.Find(r.Kind) == nil {
			file.HeadComment = "This file lacks records of kinds that this release does not know: upgrade jeton to export them."
			continue
		}
		found[id.namespace()] = true
		if len(namespaces) > 0 && !slices.Contains(namespaces, id.namespace()) {
			continue
		}
		nodes[id] = objectNode(essence(r.Kind, r.Body), keysOf(r.Kind))
		parent, name := id.parent(), r.Name
		list := ID{r.Kind, parent.Name}
		lists[list] = cmp.Or(lists[list], mapping())
		if above := nodes[parent]; above != nil {
			if name = name[len(parent.Name+"/"):]; len(lists[list].Content) == 0 {
				add(above, rowOf(r.Kind).Plural(), lists[list])
			}
		}
		add(lists[list], name, nodes[id])
	}
	for _, namespace := range namespaces {
		if strings.ContainsAny(namespace, "/*?") {
			return nil, fmt.Errorf("%s is not a namespace: give the part of an account's name before the slash", quote(namespace))
		}
		if !found[namespace] {
			advice := "check its spelling, or if you meant an output file, put > before its name"
			if near := spelling.Nearest(namespace, slices.Sorted(maps.Keys(found)), 2); near != "" {
				advice = "did you mean " + quote(near) + "?"
			}
			return nil, &wordedError{fmt.Sprintf("the namespace %s has no accounts %s; %s", quote(namespace), where, advice), client.ErrNotFound}
		}
	}
	for _, section := range sections() {
		if list := lists[ID{Kind: kindIn(section)}]; list != nil {
			add(file, section, list)
		}
	}
	return encodeInParts(file)
}

// recordsPerPart is how many records encodeInParts passes to the library at a time.
const recordsPerPart = 16

// encodeInParts is encode for a file with many records. The library holds a large event for every key and value until
// its document ends, so each part is a separate document, which repeats the heading of its section.
func encodeInParts(file *yaml.Node) ([]byte, error) {
	var text []byte
	for section := range slices.Chunk(file.Content, 2) {
		records := section[1].Content
		for i := 0; i == 0 || i < len(records); i += 2 * recordsPerPart { // an empty section has one part
			some := &yaml.Node{Kind: yaml.MappingNode, Content: records[i:min(i+2*recordsPerPart, len(records))]}
			part := add(mapping(), section[0].Value, some)
			if text == nil {
				part.HeadComment = file.HeadComment
			}
			encoded, err := encode(part)
			if err != nil {
				return nil, err
			}
			if i > 0 {
				_, encoded, _ = bytes.Cut(encoded, []byte("\n"))
			}
			text = append(text, encoded...)
		}
	}
	return text, nil
}

// CheckExport returns an error unless apply would read the exported file, and find nothing to change.
func CheckExport(file []byte, actual client.Configuration) error {
	const refused = "'jeton apply' would refuse this export: "
	w, err := Read([]File{{Name: "export", Data: file}})
	if problems, ok := errors.AsType[Problems](err); ok {
		return errors.New(refused + problems[0].Text)
	} else if err != nil {
		return errors.New(refused + err.Error())
	}
	if steps := compare(w, actual, false, func(*Plan, ID, wanted) {}).Steps; len(steps) > 0 {
		return fmt.Errorf("this export would change %s, which a file cannot describe exactly", steps[0].ID)
	}
	return nil
}

// ExportRecord returns a file with one record of a kind without a parent, after the lines of a comment.
func ExportRecord(row *resource.Kind, name string, body resource.Body, comment []string) ([]byte, error) {
	data, _ := json.Marshal(body) // its values are JSON
	file := add(mapping(), row.Plural(), add(mapping(), name, objectNode(decode(data), keysOf(Kind(row.Name)))))
	file.HeadComment = strings.Join(comment, "\n")
	return encode(file)
}

// AsJSON returns an exported file as JSON.
func AsJSON(file []byte) ([]byte, error) {
	top, err := yamltext.Parse(string(file))
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	err = json.Indent(&b, []byte(nodeJSON(top)+"\n"), "", "  ")
	return safetext.ASCIIJSON(b.Bytes()), err
}

// nodeJSON keeps the order of keys and the spelling of numbers, which decoding would lose.
func nodeJSON(n *yaml.Node) string {
	var items []string
	for _, below := range n.Content {
		items = append(items, nodeJSON(below))
	}
	switch {
	case n.Kind == yaml.MappingNode:
		var members []string
		for pair := range slices.Chunk(items, 2) {
			members = append(members, pair[0]+":"+pair[1])
		}
		return "{" + strings.Join(members, ",") + "}"
	case n.Kind == yaml.SequenceNode:
		return "[" + strings.Join(items, ",") + "]"
	case n.ShortTag() == "!!str":
		return compact(n.Value)
	}
	return n.Value
}

func encode(file *yaml.Node) ([]byte, error) {
	var b bytes.Buffer
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	err := cmp.Or(e.Encode(file), e.Close())
	return safetext.ASCIIYAML(b.Bytes()), err // stringNode has quoted every string that needs escapes
}

func mapping() *yaml.Node { return &yaml.Node{Kind: yaml.MappingNode} }

func add(m *yaml.Node, key string, value *yaml.Node) *yaml.Node {
	m.Content = append(m.Content, stringNode(key), value)
	return m
}

// objectNode writes the keys of order first, and the others sorted.
func objectNode(o object, order []string) *yaml.Node {
	m := mapping()
	rest := slices.DeleteFunc(slices.Sorted(maps.Keys(o)), func(key string) bool { return slices.Contains(order, key) })
	for _, key := range slices.Concat(order, rest) {
		if value, ok := o[key]; ok {
			add(m, key, valueNode(value))
		}
	}
	return m
}

func valueNode(value any) *yaml.Node {
	switch v := value.(type) {
	case object:
		return objectNode(v, nil)
	case []any:
		list := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
		for _, item := range v {
			node := valueNode(item)
			if list.Content = append(list.Content, node); node.Kind != yaml.ScalarNode {
				list.Style = 0
			}
		}
		return list
	case string:
		return stringNode(v)
	case json.Number:
		if _, err := v.Float64(); err != nil { // without the tag, YAML would read 1e400 as a string
			return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!float", Value: v.String()}
		}
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Value: compact(value)}
}

var (
	plainText = regexp.MustCompile(`^[A-Za-z/][\w ./:@*,-]*$`)
	pemText   = regexp.MustCompile(`^(-----[A-Z ]+-----\n|[\w+/=]+\n)+$`)
	keywords  = []string{"y", "n", "yes", "no", "on", "off"} // booleans for tools that read YAML 1.1
)

// stringNode quotes whatever is not plainly a string. The library adds the quotes that the syntax needs.
func stringNode(s string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s}
	switch {
	case pemText.MatchString(s):
		n.Style = yaml.LiteralStyle
	case !plainText.MatchString(s) || slices.Contains(keywords, strings.ToLower(s)):
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}
