package sockets

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// guests take places in a limiter under names, and are recorded when they are evicted.
type guests struct {
	*Limiter
	places  map[string]*Place
	evicted []string
}

func newGuests(places int) *guests {
	return &guests{Limiter: NewLimiter(places), places: map[string]*Place{}}
}

func (g *guests) enter(source string, names ...string) {
	for _, name := range names {
		g.places[name] = g.Enter(source, func() { g.evicted = append(g.evicted, name) })
	}
}

func (g *guests) wantEvicted(t *testing.T, names ...string) {
	t.Helper()
	if !slices.Equal(g.evicted, names) {
		t.Errorf("evicted %q, want %q", g.evicted, names)
	}
	g.evicted = nil
}

func TestTheSourceWithTheMostIdlePlacesMakesRoom(t *testing.T) {
	g := newGuests(5)
	g.enter("gateway", "g1", "g2", "g3")
	g.enter("user", "u1", "u2")
	g.wantEvicted(t)
	g.enter("other", "o1")
	g.wantEvicted(t, "g1")
	held, ok := g.places["g2"].Hold()
	if !ok {
		t.Fatal("a source with two of five places must not hold one")
	}
	g.enter("other", "o2") // two of user's are idle, one of gateway's
	g.wantEvicted(t, "u1")
	held.Release()
	held.Release()
	g.enter("another", "a1") // gateway's g3 has been idle for longer than o1
	g.wantEvicted(t, "g3")
	g.places["g2"].Leave()
	g.places["g2"].Leave()
	g.enter("another", "a2")
	g.wantEvicted(t)
	g.enter("another", "a3")
	g.wantEvicted(t, "o1")
}

func TestASourceHoldsAtMostAsManyPlacesAsAreNotHeld(t *testing.T) {
	l := NewLimiter(8)
	hold := func(source string) (held int) {
		for range 8 {
			if _, ok := l.Enter(source, func() {}).Hold(); ok {
				held++
			}
		}
		return held
	}
	if a, b, c := hold("a"), hold("b"), hold("c"); a != 4 || b != 2 || c != 1 {
		t.Errorf("one source after another holds %d, %d, %d of 8 places, want 4, 2, 1", a, b, c)
	}
}

// After any sequence of calls, the counts must equal those of a model that counts every place.
func TestALimiterCountsCorrectly(t *testing.T) {
	for range 200 {
		l := NewLimiter(1 + rand.IntN(10))
		var places []*Place
		held := map[*Place]*Held{}
		gone := map[*Place]bool{}
		for range 200 {
			switch n := rand.IntN(4); {
			case n == 0 || len(places) == 0:
				var p *Place
				p = l.Enter(fmt.Sprint(rand.IntN(5)), func() {
					if held[p] != nil || gone[p] {
						t.Fatal("a place was given away that was held, or had ended")
					}
					gone[p] = true
				})
				places = append(places, p)
			default:
				p := places[rand.IntN(len(places))]
				switch h := held[p]; {
				case n == 1:
					p.Leave()
					gone[p] = true
				case h != nil:
					h.Release()
					delete(held, p)
				case !gone[p]:
					if h, ok := p.Hold(); ok {
						held[p] = &h
					}
				}
			}
			idle, busy := 0, 0
			for _, p := range places {
				if !gone[p] && held[p] != nil {
					busy++
				} else if !gone[p] {
					idle++
				}
			}
			if l.taken != idle+busy || l.held != busy || idle > 0 && l.taken > l.max+1 {
				t.Fatalf("%d taken, %d held of %d; there are %d idle and %d held", l.taken, l.held, l.max, idle, busy)
			}
		}
		for _, p := range places {
			p.Leave()
		}
		if l.taken+l.held+len(l.sources)+len(l.most) != 0 {
			t.Fatalf("something is left: %+v", l)
		}
	}
}

func TestASourceIsAnAddressOrANetwork(t *testing.T) {
	for address, want := range map[string]string{
		"192.0.2.7:1234":               "192.0.2.7",
		"[::ffff:192.0.2.7]:1234":      "192.0.2.7",
		"[2001:db8:1:2:3:4:5:6]:1234":  "2001:db8:1:2::/64",
		"[2001:db8:1:2:ffff::1]:1234":  "2001:db8:1:2::/64",
		"[fe80::1%eth0]:1234":          "fe80::/64",
		"a pipe has no address at all": "",
	} {
		if got := Source(address); got != want {
			t.Errorf("%s is from %q, want %q", address, got, want)
		}
	}
}
