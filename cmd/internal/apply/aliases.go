package apply

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// resolve replaces the aliases and merge keys in a tree by what they stand for, and returns
// the node that takes the place of n. Nodes are shared and not copied.
func (r *reader) resolve(n *yaml.Node) (resolved *yaml.Node, size extent) {
	if n.Kind == yaml.AliasNode {
		size, complete := r.anchors[n.Alias]
		if !complete {
			r.stop(n.Line, "the alias *"+n.Value+" is inside the value that it names")
		}
		if r.repeat(n, size); r.stopped {
			return mapping(), extent{}
		}
		return n.Alias, size
	}
	size = extentOf(n.Value)
	for i, child := range n.Content {
		var childSize extent
		n.Content[i], childSize = r.resolve(child)
		size = size.plus(childSize)
	}
	if n.Kind == yaml.MappingNode && !r.stopped {
		r.merge(n)
	}
	if n.Anchor != "" {
		r.anchors[n] = size
	}
	return n, size
}

// repeat counts what an alias or a merge key stands for.
func (r *reader) repeat(n *yaml.Node, size extent) {
	if r.size = r.size.plus(size); r.size.bytes > MaxSize || r.size.values > maxRepeated {
		r.stop(n.Line, fmt.Sprintf("the aliases make the input larger than 16 MiB, or stand for more than %d values: apply the files one namespace at a time", maxRepeated))
	}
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
		r.repeat(n, extent{values: len(source.Content) / 2})
		for member := range slices.Chunk(source.Content, 2) {
			if !has[member[0].Value] {
				has[member[0].Value], n.Content = true, append(n.Content, member...)
			}
		}
	}
}
