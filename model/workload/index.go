package workload

import (
	"slices"
	"strings"
)

// Index finds the trusts that a token matches, at a cost that does not depend on the others. T
// identifies a trust. The zero value is empty. Match may be called concurrently, but not during a
// change.
//
// It is a trie. A trust's path has one step for each literal in its conditions, and a search follows
// only the steps that the token satisfies, each of which it finds by a map lookup. A trust is stored
// at the first free node of its path, so it adds at most one node, however many literals it has.
type Index[T comparable] struct {
	root node[T]
	// byValue has the trusts by their exact values, and all of them under the zero Claim.
	byValue map[Claim]map[T]Conditions
}

type node[T comparable] struct {
	trusts   map[T]Conditions       // several only if their paths end here
	branches map[string][]branch[T] // by the pointer of a claim
}

// branch has the next steps whose literals are looked up in the same way.
type branch[T comparable] struct {
	shape
	next map[string]*node[T] // by literal
}

// shape says which parts of a value are compared with a literal.
type shape struct {
	position position
	length   int // of the literal; 0 for whole
}

type position int

const (
	whole position = iota
	prefix
	infix
	suffix
)

type step struct {
	pointer, literal string
	shape
}

// These limits keep the index's memory for a trust independent of its conditions. Those beyond them
// are still compared, but do not help to find the trust.
const maxSteps, maxValues = 32, 8

// path returns steps that every matching token satisfies. They are not sufficient, because they
// ignore the order of a pattern's literals, and end after maxSteps.
func (cs Conditions) path() []step {
	var steps []step
	for _, c := range cs {
		literals := strings.Split(c.Pattern, "*")
		for i, literal := range literals {
			s := shape{infix, len(literal)}
			switch {
			case len(literals) == 1:
				s = shape{whole, 0}
			case i == 0:
				s.position = prefix // even an empty one requires the claim
			case literal == "":
				continue
			case i == len(literals)-1:
				s.position = suffix
			}
			if steps = append(steps, step{c.pointer, literal, s}); len(steps) == maxSteps {
				return steps
			}
		}
	}
	return steps
}

// Add adds a trust.
func (x *Index[T]) Add(trust T, conditions Conditions) {
	n := &x.root
	for _, s := range conditions.path() {
		i := n.branchOf(s)
		if i < 0 {
			if n.branches == nil {
				n.branches = map[string][]branch[T]{}
			}
			i = len(n.branches[s.pointer])
			n.branches[s.pointer] = append(n.branches[s.pointer], branch[T]{s.shape, map[string]*node[T]{}})
		}
		next := n.branches[s.pointer][i].next
		if next[s.literal] == nil {
			next[s.literal] = new(node[T])
		}
		if n = next[s.literal]; len(n.trusts) == 0 {
			break
		}
	}
	if n.trusts == nil {
		n.trusts = map[T]Conditions{}
	}
	n.trusts[trust] = conditions
	if x.byValue == nil {
		x.byValue = map[Claim]map[T]Conditions{}
	}
	for _, value := range conditions.values() {
		if x.byValue[value] == nil {
			x.byValue[value] = map[T]Conditions{}
		}
		x.byValue[value][trust] = conditions
	}
}

// values returns the keys of Index.byValue that have a trust with these conditions.
func (cs Conditions) values() []Claim {
	values := []Claim{{}}
	for _, c := range cs {
		if len(values) <= maxValues && !strings.Contains(c.Pattern, "*") {
			values = append(values, Claim{c.pointer, c.Pattern})
		}
	}
	return values
}

func (n *node[T]) branchOf(s step) int {
	return slices.IndexFunc(n.branches[s.pointer], func(b branch[T]) bool { return b.shape == s.shape })
}

// Remove removes a trust that was added with these conditions.
func (x *Index[T]) Remove(trust T, conditions Conditions) {
	x.root.remove(trust, conditions.path())
	for _, value := range conditions.values() {
		if delete(x.byValue[value], trust); len(x.byValue[value]) == 0 {
			delete(x.byValue, value)
		}
	}
}

// Similar returns up to limit trusts that were probably meant for a token that matches none: those
// that require the token's rarest value, which is the one that identifies it. If no trust requires
// any of its values, it returns arbitrary trusts.
func (x *Index[T]) Similar(claims Claims, limit int) map[T]Conditions {
	var rarest []map[T]Conditions
	for _, value := range claims {
		switch trusts := x.byValue[value]; {
		case len(trusts) == 0:
		case rarest == nil || len(trusts) < len(rarest[0]):
			rarest = append(rarest[:0], trusts)
		case len(trusts) == len(rarest[0]):
			rarest = append(rarest, trusts)
		}
	}
	if rarest == nil {
		rarest = append(rarest, x.byValue[Claim{}])
	}
	similar := map[T]Conditions{}
	for _, trusts := range rarest {
		for trust, conditions := range trusts {
			if len(similar) == limit {
				return similar
			}
			similar[trust] = conditions
		}
	}
	return similar
}

// Empty reports whether the index has no trusts.
func (x *Index[T]) Empty() bool { return x.root.empty() }

func (n *node[T]) empty() bool { return len(n.trusts) == 0 && len(n.branches) == 0 }

func (n *node[T]) remove(trust T, path []step) {
	if _, here := n.trusts[trust]; here || len(path) == 0 {
		delete(n.trusts, trust)
		return
	}
	s := path[0]
	branches, i := n.branches[s.pointer], n.branchOf(s)
	if i < 0 || branches[i].next[s.literal] == nil {
		return
	}
	next := branches[i].next
	if next[s.literal].remove(trust, path[1:]); next[s.literal].empty() {
		delete(next, s.literal)
	}
	switch {
	case len(next) > 0:
	case len(branches) > 1:
		n.branches[s.pointer] = slices.Delete(branches, i, i+1)
	default:
		delete(n.branches, s.pointer)
	}
}

// Match appends the trusts that the token matches to found, in no particular order.
func (x *Index[T]) Match(found []T, claims Claims) []T {
	found, _ = x.Search(found, claims)
	return found
}

// Search is Match, and also returns its work, in units of about one map lookup.
func (x *Index[T]) Search(found []T, claims Claims) (_ []T, work int) {
	s := search[T]{claims: claims, found: found}
	s.visit(&x.root)
	return s.found, s.work
}

type search[T comparable] struct {
	claims Claims
	found  []T
	work   int
}

func (s *search[T]) visit(n *node[T]) {
	for trust, conditions := range n.trusts {
		for _, c := range conditions {
			s.work += 4 + strings.Count(c.Pattern, "*")
		}
		if conditions.Match(s.claims) {
			s.found = append(s.found, trust)
		}
	}
	// Loop over the trusts' claims or the token's, whichever are fewer.
	if len(n.branches) <= len(s.claims) {
		for pointer, branches := range n.branches {
			s.follow(branches, s.claims.At(pointer))
		}
		return
	}
	for rest := s.claims; len(rest) > 0; {
		values := rest.At(rest[0].Pointer)
		s.follow(n.branches[rest[0].Pointer], values)
		rest = rest[len(values):]
	}
}

// follow continues the search along each step that one of the values satisfies.
func (s *search[T]) follow(branches []branch[T], values Claims) {
	s.work += 1 + len(branches)*len(values)
	visited := map[*node[T]]bool{} // a literal may occur several times
	for _, b := range branches {
		for _, claim := range values {
			length, first, last := b.within(len(claim.Value))
			for start := first; start <= last; start++ {
				s.work++
				if next := b.next[claim.Value[start:start+length]]; next != nil && !visited[next] {
					visited[next] = true
					s.visit(next)
				}
			}
		}
	}
}

// within returns the length of the parts to look up in a value of that size, and the first and last
// offset at which one starts.
func (s shape) within(size int) (length, first, last int) {
	switch end := size - s.length; {
	case end < 0:
		return 0, 0, -1
	case s.position == whole:
		return size, 0, 0
	case s.position == prefix:
		return s.length, 0, 0
	case s.position == suffix:
		return s.length, end, end
	default:
		return s.length, 0, end
	}
}
