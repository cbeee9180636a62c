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
// It is a B-tree with all records in its leaves. A leaf has no separate keys, so a record costs
// little more than its T, in memory and in each copy of the leaf.
//
// Its operations are functions to keep builds fast. Go compiles the methods of a generic type again,
// for each type of record, in every package that uses State.
type tree[T keyed] struct {
	size     int        // records in the whole tree
	sum      int64      // of their amounts; see amountOf
	records  []T        // in a leaf
	children []*tree[T] // elsewhere
	keys     []string   // the first one of each child
	draft    *draft     // the draft that may modify this node; nil: none
}

// keyed is a record of a tree. Its key must never change. Each comparison in a leaf calls key.
type keyed interface{ key() string }

// comparableKeyed is a record whose zero value stands for none.
type comparableKeyed interface {
	comparable
	keyed
}

// maxWidth bounds the records or children of a node. A change copies one node of each level, so wider
// nodes make changes slower, and narrower ones make look-ups slower.
const maxWidth = 32

// Len is the number of records.
func (t *tree[T]) Len() int {
	if t == nil {
		return 0
	}
	return t.size
}

// childIndex is the position of the child that has the key, if any has it.
func childIndex[T keyed](t *tree[T], key string) int {
	i, first := slices.BinarySearch(t.keys, key)
	if !first && i > 0 {
		i--
	}
	return i
}

// searchLeaf returns the position of the key in a leaf, or where it would be.
func searchLeaf[T keyed](t *tree[T], key string) (i int, there bool) {
	return slices.BinarySearchFunc(t.records, key, func(record T, key string) int { return strings.Compare(record.key(), key) })
}

func widthOf[T keyed](t *tree[T]) int { return len(t.records) + len(t.children) }

func get[T keyed](t *tree[T], key string) (T, bool) {
	var none T
	if t == nil {
		return none, false
	}
	for t.children != nil {
		t = t.children[childIndex(t, key)]
	}
	i, there := searchLeaf(t, key)
	if !there {
		return none, false
	}
	return t.records[i], true
}

// put adds the record, or replaces the one with its key.
func put[T keyed](t *tree[T], record T) *tree[T] { return putIn(nil, t, record) }

// draft identifies a series of changes of which only the last result is kept. They copy a node
// once, and then modify the copy.
type draft struct{ _ byte } // pointers to empty structs may be equal

// putIn is put as part of a draft, unless that is nil. It may modify the trees that it has returned
// for the same draft.
func putIn[T keyed](d *draft, t *tree[T], record T) *tree[T] {
	if t == nil {
		return leaf([]T{record})
	}
	if t = putBelow(t, d, record.key(), record); widthOf(t) > maxWidth {
		return parent(split(t))
	}
	return t
}

// putBelow returns what replaces the node: the node itself, modified, if it belongs to the draft.
// The caller splits the result if it is too wide.
func putBelow[T keyed](t *tree[T], d *draft, key string, record T) *tree[T] {
	if d == nil || t.draft != d {
		t = copyFor(t, d)
	}
	if t.children == nil {
		if i, there := searchLeaf(t, key); there {
			t.sum -= amountOf(t.records[i])
			t.records[i] = record
		} else {
			t.records, t.size = slices.Insert(t.records, i, record), t.size+1
		}
		t.sum += amountOf(record)
		return t
	}
	i := childIndex(t, key)
	t.size, t.sum = t.size-t.children[i].size, t.sum-t.children[i].sum
	t.children[i] = putBelow(t.children[i], d, key, record)
	t.size, t.sum = t.size+t.children[i].size, t.sum+t.children[i].sum
	switch {
	case widthOf(t.children[i]) > maxWidth:
		return parent(replace(t.children, i, i+1, split(t.children[i])...))
	case key <= t.keys[i]:
		return parent(t.children)
	}
	return t
}

// copyFor returns a copy of the node that the draft may modify, except for the elements of keys, which stay shared.
func copyFor[T keyed](t *tree[T], d *draft) *tree[T] {
	if t.children != nil {
		return &tree[T]{draft: d, size: t.size, sum: t.sum, keys: t.keys, children: slices.Clone(t.children)}
	}
	return &tree[T]{draft: d, size: t.size, sum: t.sum, records: append(make([]T, 0, t.size+1), t.records...)}
}

// treeOf returns the tree of the records. It is much quicker than put if the keys are in
// order.
func treeOf[T keyed](records []T) (t *tree[T]) {
	for i := 1; i < len(records); i++ {
		if records[i-1].key() >= records[i].key() {
			for _, record := range records {
				t = put(t, record)
			}
			return t
		}
	}
	var nodes []*tree[T]
	for some := range slices.Chunk(records, maxWidth) {
		nodes = append(nodes, leaf(slices.Clone(some)))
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

func remove[T keyed](t *tree[T], key string) *tree[T] { return removeIn(nil, t, key) }

// removeIn is remove as part of a draft; see putIn.
func removeIn[T keyed](d *draft, t *tree[T], key string) *tree[T] {
	record, there := get(t, key)
	if !there {
		return t
	}
	t = removeBelow(t, d, key, amountOf(record))
	for t != nil && len(t.children) == 1 {
		t = t.children[0]
	}
	return t
}

// removeBelow returns what replaces the node, which has the key: nil if nothing is left.
// Nodes that became narrow are not merged: they cost little, and may grow again.
func removeBelow[T keyed](t *tree[T], d *draft, key string, amount int64) *tree[T] {
	if t.size == 1 {
		return nil
	}
	if d == nil || t.draft != d {
		t = copyFor(t, d)
	}
	t.size, t.sum = t.size-1, t.sum-amount
	if t.children == nil {
		i, _ := searchLeaf(t, key)
		t.records = slices.Delete(t.records, i, i+1)
		return t
	}
	i := childIndex(t, key)
	switch t.children[i] = removeBelow(t.children[i], d, key, amount); {
	case t.children[i] == nil:
		t.children, t.keys = slices.Delete(t.children, i, i+1), replace(t.keys, i, i+1)
	case key == t.keys[i]:
		t.keys = replace(t.keys, i, i+1, firstKey(t.children[i]))
	}
	return t
}

// removeRange removes the records whose keys begin with prefix. It takes logarithmic time.
func removeRange[T keyed](t *tree[T], prefix string) *tree[T] {
	if !nonEmpty(walk(t, prefix)) {
		return t
	}
	if t.children == nil {
		rest := slices.DeleteFunc(slices.Clone(t.records), func(r T) bool { return strings.HasPrefix(r.key(), prefix) })
		if len(rest) == 0 {
			return nil
		}
		return leaf(rest)
	}
	// Only the first and the last of the children in the range can have other records too.
	first := childIndex(t, prefix)
	last := first
	for last+1 < len(t.keys) && strings.HasPrefix(t.keys[last+1], prefix) {
		last++
	}
	var edges []*tree[T]
	for _, i := range slices.Compact([]int{first, last}) {
		if rest := removeRange(t.children[i], prefix); rest != nil {
			edges = append(edges, rest)
		}
	}
	if children := replace(t.children, first, last+1, edges...); len(children) > 0 {
		return parent(children)
	}
	return nil
}

func leaf[T keyed](records []T) *tree[T] {
	t := &tree[T]{size: len(records), records: records}
	for _, record := range records {
		t.sum += amountOf(record)
	}
	return t
}

func parent[T keyed](children []*tree[T]) *tree[T] {
	t := &tree[T]{keys: make([]string, len(children)), children: children}
	for i, c := range children {
		t.size, t.sum = t.size+c.size, t.sum+c.sum
		t.keys[i] = firstKey(c)
	}
	return t
}

func firstKey[T keyed](t *tree[T]) string {
	if t.children != nil {
		return t.keys[0]
	}
	return t.records[0].key()
}

func split[T keyed](t *tree[T]) []*tree[T] {
	half := widthOf(t) / 2
	if t.children != nil {
		return []*tree[T]{parent(slices.Clone(t.children[:half])), parent(slices.Clone(t.children[half:]))}
	}
	first := leaf(slices.Clone(t.records[:half]))
	return []*tree[T]{first, {size: t.size - half, sum: t.sum - first.sum, records: slices.Clone(t.records[half:])}}
}

// replace returns a copy of the list with other elements in place of those from i to end.
func replace[E any](list []E, i, end int, by ...E) []E {
	return slices.Concat(list[:i], by, list[end:])
}

// walk yields the records whose keys begin with prefix, in key order.
func walk[T keyed](t *tree[T], prefix string) iter.Seq[T] {
	return func(yield func(T) bool) {
		if t != nil {
			ascend(t, prefix, func(record T) bool { return strings.HasPrefix(record.key(), prefix) && yield(record) })
		}
	}
}

// eachWithAmount yields the records whose keys begin with prefix, but skips the subtrees whose sum is 0. It returns
// false if yield did.
func eachWithAmount[T keyed](t *tree[T], prefix string, yield func(T) bool) bool {
	if sumOfAll(t) == 0 {
		return true
	}
	for i := childIndex(t, prefix); i < len(t.children) && (t.keys[i] < prefix || strings.HasPrefix(t.keys[i], prefix)); i++ {
		if !eachWithAmount(t.children[i], prefix, yield) {
			return false
		}
	}
	return !slices.ContainsFunc(t.records, func(record T) bool { return strings.HasPrefix(record.key(), prefix) && !yield(record) })
}

// each yields all records in key order, and returns false if yield did.
func each[T keyed](t *tree[T], yield func(T) bool) bool { return t == nil || ascend(t, "", yield) }

// ascend yields everything from the first key on, until yield returns false.
func ascend[T keyed](t *tree[T], first string, yield func(T) bool) bool {
	if t.children != nil {
		for _, c := range t.children[childIndex(t, first):] {
			if !ascend(c, first, yield) {
				return false
			}
			first = "" // all later keys are larger
		}
		return true
	}
	i := 0
	if first != "" {
		i, _ = searchLeaf(t, first)
	}
	return !slices.ContainsFunc(t.records[i:], func(record T) bool { return !yield(record) })
}

func all[T keyed](t *tree[T]) []T { return slices.AppendSeq(make([]T, 0, t.Len()), walk(t, "")) }
