package apply

import (
	"slices"

	"go.yaml.in/yaml/v3"
)

// resolve replaces the aliases and merge keys in a tree by what they stand for, and returns
// the node that takes the place of n and about how many bytes it would have if written out.
// Nodes are shared and not copied, so the cost is that of the text.
func (r *reader) resolve(n *yaml.Node) (resolved *yaml.Node, size int) {
	if n.Kind == yaml.AliasNode {
		size, complete := r.anchors[n.Alias]
		if r.size += size; complete && r.size <= MaxSize {
			return n.Alias, size
		}
		if !complete {
			r.fail(n, "the alias *%s is inside the value that it names", n.Value)
		} else if r.size-size <= MaxSize {
			r.fail(n, "the aliases make the input larger than 16 MiB")
		}
		r.unresolved = true
		return mapping(), 0
	}
	size = len(n.Value) + 2
	for i, child := range n.Content {
		var childSize int
		n.Content[i], childSize = r.resolve(child)
		size += childSize
	}
	if n.Kind == yaml.MappingNode {
		r.merge(n)
	}
	if n.Anchor != "" {
		r.anchors[n] = size
	}
	return n, size
}

// merge replaces the key << by the members of its maps. The map's own keys take precedence,
// then those of the earlier maps.
func (r *reader) merge(n *yaml.Node) {
	var own, sources []*yaml.Node
	for member := range slices.Chunk(n.Content, 2) {
		switch key, value := member[0], member[1]; {
		case key.ShortTag() != "!!merge":
			own = append(own, key, value)
		case value.Kind == yaml.SequenceNode:
			sources = append(sources, value.Content...)
		default:
			sources = append(sources, value)
		}
	}
	if n.Content = own; len(sources) == 0 {
		return
	}
	has := map[string]bool{}
	for member := range slices.Chunk(own, 2) {
		has[member[0].Value] = true
	}
	for _, source := range sources {
		if source.Kind != yaml.MappingNode {
			r.fail(source, "<< needs a map, such as an alias of one")
			continue
		}
		for member := range slices.Chunk(source.Content, 2) {
			if !has[member[0].Value] {
				has[member[0].Value], n.Content = true, append(n.Content, member...)
			}
		}
	}
}
