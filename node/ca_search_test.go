package node

import (
	"fmt"
	"hash/maphash"
	"math/rand/v2"
	"testing"

	"jeton/internal/testing/testkit"
)

func newCASearch(t testing.TB, z size) *caSearch {
	return &caSearch{size: z, shipped: newShipped(t, z.authorities, z.wrong)}
}

func caSizes() []size {
	return []size{
		{name: "two nodes, one prepared", members: 2, authorities: 2, rotations: 1, restarts: true, held: true},
		{name: "three nodes, one prompt", members: 3, authorities: 2, rotations: 1, restarts: true, prompt: true},
		{name: "a new node to one", members: 1, newNodes: 1, authorities: 2, rotations: 1, restarts: true},
		{name: "a new node to two", members: 2, newNodes: 1, authorities: 2, rotations: 1},
		{name: "a removal", members: 2, gone: 1, authorities: 2, rotations: 1, restarts: true},
		{name: "there and back, one prompt", members: 2, authorities: 2, rotations: 2, prompt: true},
		{name: "there and back and there, one prompt", members: 2, authorities: 2, rotations: 3, prompt: true},
	}
}

func largeCASizes() []size {
	return []size{
		{name: "there and back, one prompt, with restarts", members: 2, authorities: 2, rotations: 2, restarts: true, prompt: true},
		{name: "two rotations, three CAs, one prompt", members: 2, authorities: 3, rotations: 2, prompt: true},
		{name: "three nodes", members: 3, authorities: 2, rotations: 1, restarts: true},
		{name: "there and back", members: 2, authorities: 2, rotations: 2},
	}
}

func caLimit() int {
	if !testkit.Exhaustive.Chosen() {
		return 3_000
	}
	return 20_000_000
}

func TestNoOrderOfARotationSeparatesMembers(t *testing.T) {
	t.Parallel()
	list := caSizes()
	if testkit.Large.Chosen() {
		list = append(list, largeCASizes()...)
	}
	for _, z := range list {
		t.Run(z.name, func(t *testing.T) {
			t.Parallel()
			f := newCASearch(t, z).explore(caLimit() / testkit.Stride(3))
			t.Logf("%s: %d states", z.name, f.states)
			if f.why != "" || f.cut && testkit.Exhaustive.Chosen() {
				t.Errorf("cut off: %v%s", f.cut, tellCA(f))
			}
		})
	}
}

// These sizes are too large for a complete search, so the test walks randomly.
func TestNoRandomWalkThroughRotationsSeparatesMembers(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	x := newCASearch(t, size{members: 3, newNodes: 1, gone: 1, authorities: 3, rotations: 3, restarts: true, held: true})
	walks, states := 100, 0
	if !testkit.Exhaustive.Chosen() {
		walks = 5
	}
	for seed := range uint64(walks) {
		f := x.walk(seed, 300)
		if states += f.states; f.why != "" {
			t.Fatalf("seed %d: %s%s", seed, f.why, tellCA(f))
		}
	}
	t.Logf("%d moments in %d walks", states, walks)
}

// The search must find known bugs; otherwise finding nothing would prove nothing.
func TestEachWrongRotationSeparatesMembers(t *testing.T) {
	t.Parallel()
	for _, z := range []size{
		{wrong: silentNotAwaited, members: 2, authorities: 2, rotations: 1},
		{wrong: finishUnrenewed, members: 2, authorities: 2, rotations: 1},
		{wrong: switchAtOnce, members: 2, authorities: 2, rotations: 1},
		{wrong: signedBefore, members: 2, newNodes: 1, authorities: 2, rotations: 1},
		{wrong: newNodeUnasked, members: 2, newNodes: 1, authorities: 2, rotations: 1},
		{wrong: earlierAnswer, members: 2, authorities: 2, rotations: 2, prompt: true},
		{wrong: formerStep, members: 2, authorities: 2, rotations: 3, prompt: true},
		{wrong: trustGoesBack, members: 2, authorities: 2, rotations: 1, restarts: true},
		{wrong: answersByMemory, members: 2, authorities: 2, rotations: 1, restarts: true},
		{wrong: renewsByOldState, members: 2, authorities: 2, rotations: 1, restarts: true},
		{wrong: labelFirst, members: 2, authorities: 2, rotations: 1, restarts: true},
	} {
		t.Run(string(z.wrong), func(t *testing.T) {
			t.Parallel()
			f := newCASearch(t, z).explore(caLimit())
			switch {
			case f.why != "":
				t.Logf("%s: %d steps, %d states%s", z.wrong, len(f.story)-1, f.states, tellCA(f))
			case f.cut && !testkit.Exhaustive.Chosen():
				t.Logf("not among the first %d states; `make exhaustive` searches the rest", f.states)
			default:
				t.Errorf("nothing is found in %d states", f.states)
			}
		})
	}
}

func tellCA(f found) (text string) {
	for i, line := range f.story {
		text += fmt.Sprintf("\n%3d. %s", i+1, line)
	}
	return text
}

// broken returns the guarantee that the state breaks.
func (x *caSearch) broken(w *world) string {
	for i := range w.peers {
		if !w.running(i) {
			continue
		}
		mine := x.viewOf(w, i)
		if !x.saidBy(w, w.peers[i].applied, string(mine.trust.pem)) {
			return fmt.Sprintf("%d trusts %s, which its state has gone beyond", i, x.names(mine.trust.certs))
		}
		for j := range w.peers {
			if theirs := x.viewIfRunning(w, j); j != i && theirs != nil && !x.accept(mine.issuer, string(theirs.trust.pem)) {
				return fmt.Sprintf("%d, whose certificate is of %c, is refused by %d, which trusts %s", i, 'A'+mine.issuer, j, x.names(theirs.trust.certs))
			}
		}
	}
	return ""
}

func (x *caSearch) viewIfRunning(w *world, j int) *view {
	if !w.running(j) {
		return nil
	}
	v := x.viewOf(w, j)
	return &v
}

// saidBy reports whether the list is from a state at least as new as the one that the node
// has applied. So a node that has applied the end of a rotation no longer trusts the previous
// CA.
func (x *caSearch) saidBy(w *world, applied int8, list string) bool {
	for n := max(applied, 0); n <= w.log.n; n++ {
		if string(trustedBy(x.machine(w.upTo(n)).Current())) == list {
			return true
		}
	}
	return false
}

// settle runs all nodes without further failures: the rotation must end, and all nodes must
// reach each other. A new node that never got its answer and knows none of the members' CAs
// is removed, as `jeton ca status` advises.
func (x *caSearch) settle(w world) string {
	w.calling, w.call, w.pending = false, asked{}, 0
	for range 8 {
		for i := range w.peers {
			p := &w.peers[i]
			if p.place == server {
				*p = caNode{place: removed}
			}
			if p.place == inside {
				p.up, p.applied = true, w.log.n
				p.disk = x.tend(p.disk, w.log).after
			}
		}
		if why := x.broken(&w); why != "" {
			return why
		}
		r := x.machine(w.log).Current().CARotation()
		if !r.UnderWay() {
			return x.united(&w)
		}
		e := entryCode{releases, int8(x.caOf(r.Fingerprint))}
		if !r.Held {
			call := asked{past: w.log}
			for i, p := range w.peers {
				if p.place == inside {
					v := x.viewOf(&w, i)
					call.members |= 1 << i
					call.answers[i], w.peers[i].disk = v.word, v.disk
				}
			}
			at := x.next(call)
			if at < 0 {
				continue
			}
			e = entryCode{steps, int8(at)}
		}
		if w.log.n == maxLog {
			return "" // more than is looked at
		}
		w.log.entries[w.log.n] = e
		w.log.n++
	}
	return "the rotation does not end"
}

func (x *caSearch) united(w *world) string {
	signer := x.machine(w.log).Current().CA().Certificate
	for i, p := range w.peers {
		if p.place != inside {
			continue
		}
		if v := x.viewOf(w, i); string(v.trust.pem) != signer || !x.accept(v.issuer, signer) {
			return fmt.Sprintf("%d stays behind: it trusts %s, its certificate is of %c", i, x.names(v.trust.certs), 'A'+v.issuer)
		}
	}
	return ""
}

// found is what a search has seen.
type found struct {
	states int
	why    string
	story  []string
	cut    bool
}

// explore visits all states, breadth first, up to the limit.
func (x *caSearch) explore(limit int) found {
	type visit struct {
		from int32
		what string
	}
	seed, first := maphash.MakeSeed(), x.start()
	seen := map[uint64]bool{maphash.Comparable(seed, first): true}
	open, visits := []world{first}, []visit{{from: -1}}
	for at := 0; at < len(open); at++ {
		for _, s := range x.stepsFrom(open[at]) {
			hash := maphash.Comparable(seed, s.to)
			if seen[hash] {
				continue
			}
			seen[hash] = true
			why := x.broken(&s.to)
			if why == "" {
				if why = x.settle(s.to); why != "" {
					why = "for good: " + why
				}
			}
			if why != "" {
				story := []string{s.what, why}
				for i := at; i > 0; i = int(visits[i].from) {
					story = append([]string{visits[i].what}, story...)
				}
				return found{states: len(open), why: why, story: story}
			}
			open, visits = append(open, s.to), append(visits, visit{int32(at), s.what})
		}
		if len(open) > limit {
			return found{states: len(open), cut: true}
		}
	}
	return found{states: len(open)}
}

// walk takes random steps.
func (x *caSearch) walk(seed uint64, length int) found {
	chance := rand.New(rand.NewPCG(seed, 1))
	w, f := x.start(), found{}
	for range length {
		s := x.stepsFrom(w)
		pick := s[chance.IntN(len(s))]
		w, f.story, f.states = pick.to, append(f.story, pick.what), f.states+1
		if f.why = x.broken(&w); f.why == "" {
			f.why = x.settle(w)
		}
		if f.why != "" {
			return f
		}
	}
	return f
}
