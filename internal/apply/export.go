package apply

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"jeton/httpapi/response"
	"jeton/internal/safetext"
)

// Export returns a file that applies to the cluster without a change. With namespaces, it has
// only their accounts and trusts.
func Export(actual response.Config, namespaces []string) ([]byte, error) {
	top := map[Kind]*yaml.Node{Role: mapping(), Issuer: mapping(), Account: mapping()}
	trusts, found := map[string]*yaml.Node{}, map[string]bool{}
	records := slices.SortedFunc(slices.Values(actual.Records), func(a, b response.Record) int {
		return cmp.Or(cmp.Compare(b.Kind, a.Kind), cmp.Compare(a.Name, b.Name)) // trusts before accounts
	})
	for _, r := range records {
		id := idOf(r)
		if !slices.Contains(putOrder, r.Kind) || len(namespaces) > 0 && !slices.Contains(namespaces, id.namespace()) {
			continue
		}
		found[id.namespace()] = true
		order := keysOf(r.Kind)
		if r.Kind == Role {
			order = roleKeys["role"]
		}
		node := objectNode(essence(r.Kind, r.Body), order)
		account, name := id.Split()
		if r.Kind == Trust {
			trusts[account] = add(cmp.Or(trusts[account], mapping()), name, node)
			continue
		}
		if list := trusts[account]; list != nil {
			add(node, "trusts", list)
		}
		add(top[r.Kind], r.Name, node)
	}
	for _, namespace := range namespaces {
		if strings.ContainsAny(namespace, "/*?") {
			return nil, fmt.Errorf("%s is not a namespace: give the part of an account's name before the slash", quote(namespace))
		}
		if !found[namespace] {
			return nil, fmt.Errorf("the namespace %s has no accounts that you may see", quote(namespace))
		}
	}
	file := mapping()
	for _, kind := range []Kind{Role, Issuer, Account} {
		if len(top[kind].Content) > 0 || kind == Account { // an empty file would be refused
			add(file, string(kind)+"s", top[kind])
		}
	}
	var b bytes.Buffer
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	err := cmp.Or(e.Encode(file), e.Close())
	// Hidden characters are inside double quotes, where YAML has the escapes of JSON.
	return safetext.JSON(b.Bytes()), err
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
