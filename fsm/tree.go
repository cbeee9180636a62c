package fsm

import (
	"iter"
	"slices"
	"strings"
)

// tree holds immutable records in the order of their keys. put and remove return a new tree, which
// shares all but one path with the old one. A tree changes only while it belongs to a draft; see
// putIn. nil is the empty tree.
//
// It is a B-tree with all records in its leaves. For each record it needs little more than
// the key and the T, and a key that is part of the record's own text is not copied.
type tree[T any] struct {
	size     int        // records in the whole tree
	keys     []string   // in a leaf those of its records, elsewhere the first one of each child
	records  []T        // in a leaf
	children []*tree[T] // elsewhere
	draft    *draft     // the draft that may modify this node; nil: none
}

// maxWidth bounds the keys of a node. A change copies one node of each level, so wider
// nodes make changes slower, and narrower ones make look-ups slower.
const maxWidth = 32

// Len is the number of records.
func (t *tree[T]) Len() int {
	if t == nil {
		return 0
	}
	return t.size
}

// child is the position of the child that has the key, if any has it.
func (t *tree[T]) child(key string) int {
	i, first := slices.BinarySearch(t.keys, key)
	if !first && i > 0 {
		i--
	}
	return i
}

func get[T any](t *tree[T], key string) (T, bool) {
	var none T
	if t == nil {
		return none, false
	}
	for t.children != nil {
		t = t.children[t.child(key)]
	}
	i, there := slices.BinarySearch(t.keys, key)
	if !there {
		return none, false
	}
	return t.records[i], true
}

func put[T any](t *tree[T], key string, record T) *tree[T] { return putIn(nil, t, key, record) }

// draft identifies a series of changes of which only the last result is kept. They copy a node
// once, and then modify the copy.
type draft struct{ _ byte } // pointers to empty structs may be equal

// putIn is put as part of a draft, unless that is nil. It may modify the trees that it has returned
// for the same draft.
func putIn[T any](d *draft, t *tree[T], key string, record T) *tree[T] {
	if t == nil {
		return leaf([]string{key}, []T{record})
	}
	if t = t.put(d, key, record); len(t.keys) > maxWidth {
		return parent(t.split())
	}
	return t
}

// put returns what replaces this node: the node itself, modified, if it belongs to the draft.
// The caller splits the result if it is too wide.
func (t *tree[T]) put(d *draft, key string, record T) *tree[T] {
	if d == nil || t.draft != d {
		t = t.copyFor(d)
	}
	if t.children == nil {
		if i, there := slices.BinarySearch(t.keys, key); there {
			t.keys[i], t.records[i] = key, record
		} else {
			t.keys, t.records, t.size = slices.Insert(t.keys, i, key), slices.Insert(t.records, i, record), t.size+1
		}
		return t
	}
	i := t.child(key)
	t.size -= t.children[i].size
	t.children[i] = t.children[i].put(d, key, record)
	t.size += t.children[i].size
	switch {
	case len(t.children[i].keys) > maxWidth:
		return parent(replace(t.children, i, i+1, t.children[i].split()...))
	case key <= t.keys[i]:
		return parent(t.children)
	}
	return t
}

// copyFor returns a copy of the node that put may modify. Only a leaf needs its own keys.
func (t *tree[T]) copyFor(d *draft) *tree[T] {
	if t.children != nil {
		return &tree[T]{draft: d, size: t.size, keys: t.keys, children: slices.Clone(t.children)}
	}
	keys, records := make([]string, 0, t.size+1), make([]T, 0, t.size+1)
	return &tree[T]{draft: d, size: t.size, keys: append(keys, t.keys...), records: append(records, t.records...)}
}

// treeOf returns the tree of the records. It is much quicker than put if the keys are in
// order.
func treeOf[T any](keys []string, records []T) (t *tree[T]) {
	for i := 1; i < len(keys); i++ {
		if keys[i-1] >= keys[i] {
			for i, key := range keys {
				t = put(t, key, records[i])
			}
			return t
		}
	}
	var nodes []*tree[T]
	for i := 0; i < len(keys); i += maxWidth {
		end := min(i+maxWidth, len(keys))
		nodes = append(nodes, leaf(slices.Clone(keys[i:end]), slices.Clone(records[i:end])))
	}
	for len(nodes) > 1 {
		var parents []*tree[T]
		for children := range slices.Chunk(nodes, maxWidth) {
			parents = append(parents, parent(slices.Clone(children)))
		}
		nodes = parents
	}
	if len(nodes) == 0 {
		return nil
	}
	return nodes[0]
}

func remove[T any](t *tree[T], key string) *tree[T] {
	if _, there := get(t, key); !there {
		return t
	}
	t = t.remove(key)
	for t != nil && len(t.children) == 1 {
		t = t.children[0]
	}
	return t
}

// remove returns what replaces this node, which has the key: nil if nothing is left.
// Nodes that became narrow are not merged: they cost little, and may grow again.
func (t *tree[T]) remove(key string) *tree[T] {
	if t.size == 1 {
		return nil
	}
	if t.children == nil {
		i, _ := slices.BinarySearch(t.keys, key)
		return leaf(replace(t.keys, i, i+1), replace(t.records, i, i+1))
	}
	i := t.child(key)
	if rest := t.children[i].remove(key); rest != nil {
		return parent(replace(t.children, i, i+1, rest))
	}
	return parent(replace(t.children, i, i+1))
}

func leaf[T any](keys []string, records []T) *tree[T] {
	return &tree[T]{size: len(keys), keys: keys, records: records}
}

func parent[T any](children []*tree[T]) *tree[T] {
	t := &tree[T]{keys: make([]string, len(children)), children: children}
	for i, c := range children {
		t.size += c.size
		t.keys[i] = c.keys[0]
	}
	return t
}

func (t *tree[T]) split() []*tree[T] {
	half := len(t.keys) / 2
	if t.children != nil {
		return []*tree[T]{parent(slices.Clone(t.children[:half])), parent(slices.Clone(t.children[half:]))}
	}
	return []*tree[T]{
		leaf(slices.Clone(t.keys[:half]), slices.Clone(t.records[:half])),
		leaf(slices.Clone(t.keys[half:]), slices.Clone(t.records[half:])),
	}
}

// replace returns a copy of the list with other elements in place of those from i to end.
func replace[E any](list []E, i, end int, by ...E) []E {
	return slices.Concat(list[:i], by, list[end:])
}

// entries yields the keys that begin with prefix, with their records, in order.
func entries[T any](t *tree[T], prefix string) iter.Seq2[string, T] {
	return func(yield func(string, T) bool) {
		if t != nil {
			t.ascend(prefix, func(key string, record T) bool {
				return strings.HasPrefix(key, prefix) && yield(key, record)
			})
		}
	}
}

// ascend yields everything from the first key on, until yield returns false.
func (t *tree[T]) ascend(first string, yield func(string, T) bool) bool {
	if t.children != nil {
		for _, c := range t.children[t.child(first):] {
			if !c.ascend(first, yield) {
				return false
			}
		}
		return true
	}
	i, _ := slices.BinarySearch(t.keys, first)
	for ; i < len(t.keys); i++ {
		if !yield(t.keys[i], t.records[i]) {
			return false
		}
	}
	return true
}

// walk yields the records whose keys begin with prefix, in key order.
func walk[T any](t *tree[T], prefix string) iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, record := range entries(t, prefix) {
			if !yield(record) {
				return
			}
		}
	}
}

func all[T any](t *tree[T]) []T { return slices.AppendSeq(make([]T, 0, t.Len()), walk(t, "")) }
