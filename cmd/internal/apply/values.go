package apply

import (
	"encoding/json"
	"iter"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"jeton/internal/system/localfile"
	"jeton/internal/text/timevalue"
	"jeton/internal/text/yamltext"
	"jeton/model/resource"
)

// members yields the keys and values of a map. A missing value is an empty map.
func (r *reader) members(name string, n *yaml.Node) iter.Seq2[*yaml.Node, *yaml.Node] {
	return func(yield func(key, value *yaml.Node) bool) {
		if n.Kind != yaml.MappingNode {
			if n.Kind == yaml.SequenceNode {
				r.fail(n, "%s must be a map, not a list: write lines of the form `key: value`, without dashes", name)
			} else if !yamltext.IsNull(n) {
				r.fail(n, "%s must be a map, with lines of the form `key: value`", name)
			}
			return
		}
		lines := map[string]int{}
		for member := range slices.Chunk(n.Content, 2) {
			key, value := member[0], member[1]
			if key.Kind != yaml.ScalarNode {
				r.fail(key, "%s has a key that is not a string", name)
				continue
			}
			if line, twice := lines[key.Value]; twice {
				r.fail(key, "%s has the key %s twice, first in line %d: merge the two into one", name, quote(key.Value), line)
				continue
			}
			if lines[key.Value] = key.Line; r.stopped || !yield(key, value) {
				return
			}
		}
	}
}

// literal returns a scalar as it is written. YAML would make 042 the number 34, and 1.10 the
// number 1.1.
func (r *reader) literal(name string, n *yaml.Node) string {
	switch tag := n.ShortTag(); {
	case n.Kind != yaml.ScalarNode:
		r.fail(n, "%s must be one string; put it in quotes if it begins with [ or {, or has a colon", name)
	case tag == "!!null":
		r.fail(n, "%s has no value; put the value in quotes if it is null or begins with # or &", name)
	case !slices.Contains([]string{"!!str", "!!int", "!!float", "!!bool", "!!timestamp"}, tag):
		r.fail(n, "%s begins with !, which makes it a YAML tag: put it in quotes", name)
	}
	return n.Value
}

// word is literal for a value that must match something exactly.
func (r *reader) word(name string, n *yaml.Node) string {
	if n.Style == 0 && strings.IndexAny(n.Value, "“”„‘’") == 0 {
		r.fail(n, `%s has typographic quotes: use plain ones (")`, name)
	}
	return r.literal(name, n)
}

// field reads the value of a field. Like the methods that it calls, it returns nil to leave it out.
func (r *reader) field(f resource.Field, n *yaml.Node) any {
	switch f.Type {
	case resource.Word, resource.Certificates:
		return r.word(f.Key, n)
	case resource.Prose:
		return r.prose(f.Key, n)
	case resource.Bool:
		return r.boolean(f.Key, n)
	case resource.Names:
		return r.names(f.Key, n)
	case resource.Limit:
		return r.narrowing(f.Key, n)
	case resource.Expiry:
		return r.expiry(f.Key, n)
	case resource.Claims:
		return r.claims(f.Key, n)
	case resource.KeySet:
		return r.keySet(f.Key, n)
	case resource.Rules:
		return r.rules(f, n)
	case resource.Object:
		return r.object(f, n)
	}
	r.fail(n, "%s has a type that files cannot hold", f.Key)
	return nil
}

func (r *reader) prose(name string, n *yaml.Node) any {
	if yamltext.IsNull(n) {
		return nil
	}
	return r.literal(name, n)
}

// boolean also knows the words of YAML 1.1, which the library reads as strings.
func (r *reader) boolean(name string, n *yaml.Node) any {
	switch strings.ToLower(n.Value) {
	case "true", "yes", "on":
		return true
	case "false", "no", "off":
		return false
	}
	r.fail(n, "%s must be true or false", name)
	return nil
}

// names reads a list or a single name, and sorts it as the cluster does.
func (r *reader) names(name string, n *yaml.Node) any {
	items := n.Content
	switch {
	case yamltext.IsNull(n):
	case n.Kind == yaml.MappingNode, n.Kind == yaml.ScalarNode && (strings.Contains(n.Value, ",") || strings.HasPrefix(n.Value, "-")):
		r.notAList(name, n)
		return nil
	case n.Kind == yaml.ScalarNode:
		items = []*yaml.Node{n}
	}
	names := []string{}
	for _, item := range items {
		names = append(names, r.word("an item of "+name, item))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// narrowing is names for a field where no list and an empty list are opposites.
func (r *reader) narrowing(name string, n *yaml.Node) any {
	if yamltext.IsNull(n) {
		all := name
		if parent := rowOf(r.current.Kind).Parent; parent != nil {
			all += " of the " + parent.Name
		}
		r.fail(n, "%s has no value: write [] for no %[1]s, or remove the line for all %s", name, all)
	}
	return r.names(name, n)
}

// rules reads objects of lists by their names. A missing value may be a truncated line, so it neither
// deletes rules nor widens one.
func (r *reader) rules(f resource.Field, n *yaml.Node) map[string]object {
	if yamltext.IsNull(n) {
		r.fail(n, "%s has no value: write {} for no rules", f.Key)
	}
	if n.Kind == yaml.SequenceNode {
		r.fail(n, "%s must be a map, not a list: give each rule a name, as in `web: {accounts: [shop/web]}`", f.Key)
		return nil
	}
	rules := map[string]object{}
	for name, value := range r.members(f.Key, n) {
		rule := object{}
		for key, list := range r.members("the rule "+quote(name.Value), value) {
			switch part, known := resource.Lookup(f.Fields, key.Value); {
			case !known:
				r.unknown(key, list, resource.Keys(f.Fields))
			case part.Type == resource.Limit:
				rule[key.Value] = r.names(key.Value, list) // the cluster refuses an empty list
			default:
				rule[key.Value] = r.field(part, list)
			}
		}
		rules[r.word("the name of a rule", name)] = rule
	}
	return rules
}

// expiry returns a time as the cluster stores it, so that a different zone is no drift.
func (r *reader) expiry(name string, n *yaml.Node) string {
	t, err := timevalue.ParseInstant(n.Value)
	if d, _ := timevalue.Parse(name, n.Value); d > 0 {
		r.fail(n, "%s %s; a duration would begin again with each apply", name, err)
	} else if err != nil {
		r.fail(n, "%s %s", name, err)
	}
	return timevalue.InstantText(t)
}

func (r *reader) claims(name string, n *yaml.Node) any {
	claims := map[string]string{}
	for key, value := range r.members(name, n) {
		if value.Kind == yaml.SequenceNode {
			r.fail(value, "the claim %s must be one string, not a list: write one %s for each value", quote(key.Value), r.current.Kind)
			continue
		}
		claims[r.word("a claim's name", key)] = r.word("the claim "+quote(key.Value), value)
	}
	return claims
}

// keySet reads a JWKS, written as YAML or as a string of JSON.
func (r *reader) keySet(name string, n *yaml.Node) any {
	if text := localfile.Text(n.Value); n.Kind == yaml.ScalarNode && json.Valid([]byte(text)) {
		return json.RawMessage(text)
	}
	if n.Kind != yaml.MappingNode {
		r.fail(n, `%s must be a key set, such as {"keys": [...]}`, name)
		return nil
	}
	const maxDepth = 8
	return r.tree(name, n, maxDepth, func(leaf *yaml.Node) any { return r.word(name, leaf) }) // a key set has no numbers
}

// object reads any JSON object, written as YAML.
func (r *reader) object(f resource.Field, n *yaml.Node) any {
	if n.Kind != yaml.MappingNode {
		if f.Required || !yamltext.IsNull(n) {
			r.fail(n, "%s must be a map, with lines of the form `key: value`", f.Key)
		}
		return nil
	}
	const maxDepth = 50 // as in a request
	return r.tree(f.Key, n, maxDepth, func(leaf *yaml.Node) any { return r.scalar(f.Key, leaf) })
}

// scalar reads a value of an object. What JSON would not write as a number, such as 042, is a string. A
// missing value may be an unset variable, so it is not null, which a rule can match.
func (r *reader) scalar(name string, n *yaml.Node) any {
	switch tag := n.ShortTag(); {
	case tag == "!!null" && n.Value == "":
		r.fail(n, "a value in %s is missing: write null if that is intended", name)
		return nil
	case tag == "!!null":
		return nil
	case tag == "!!bool":
		return r.boolean(name, n)
	case (tag == "!!int" || tag == "!!float") && json.Valid([]byte(n.Value)):
		return json.RawMessage(n.Value)
	}
	return r.word("a value in "+name, n)
}

// tree reads maps and lists that are nested up to depth levels.
func (r *reader) tree(name string, n *yaml.Node, depth int, leaf func(*yaml.Node) any) any {
	switch {
	case depth < 0:
		r.fail(n, "%s is nested too deeply", name)
		return nil
	case n.Kind == yaml.MappingNode:
		o := object{}
		for key, value := range r.members(name, n) {
			o[key.Value] = r.tree(name, value, depth-1, leaf)
		}
		return o
	case n.Kind == yaml.SequenceNode:
		items := []any{}
		for _, item := range n.Content {
			items = append(items, r.tree(name, item, depth-1, leaf))
		}
		return items
	}
	return leaf(n)
}
