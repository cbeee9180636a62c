package sockets

import (
	"container/heap"
	"sync"
)

// This file, with limit_*.go, limits connections, and decides which to close when there are too many.

// Limiter limits how many connections, or requests, exist at a time. Each takes a place.
//
// While there are free places, every connection gets one. After that, a new connection
// replaces another: the one that has been idle for the longest, of the source with the most
// idle places. A held place is not idle. A source may hold only as many places as are not
// held, so there is always one left for another source.
type Limiter struct {
	max int

	mu      sync.Mutex
	taken   int
	held    int
	evicted uint64
	sources map[string]*source
	most    mostIdle // of all sources
	clock   uint64   // counts up each time a place becomes idle
}

type source struct {
	name  string
	held  int
	idle  queue
	index int // in mostIdle
}

// Place belongs to one connection or request.
type Place struct {
	limiter *Limiter
	source  *source
	close   func()
	holds   int
	since   uint64
	ended   bool

	queued         bool // false while the place is held, and after its end
	previous, next *Place
}

// queue has the idle places of a source, the longest idle first. A request joins and leaves it
// several times, so it allocates nothing.
type queue struct {
	len         int
	first, last *Place
}

func (q *queue) push(p *Place) {
	p.queued, p.previous, p.next = true, q.last, nil
	if q.last == nil {
		q.first = p
	} else {
		q.last.next = p
	}
	q.last = p
	q.len++
}

func (q *queue) remove(p *Place) {
	if p.previous == nil {
		q.first = p.next
	} else {
		p.previous.next = p.next
	}
	if p.next == nil {
		q.last = p.previous
	} else {
		p.next.previous = p.previous
	}
	p.queued, p.previous, p.next = false, nil, nil
	q.len--
}

// NewLimiter returns a limiter with that many places.
func NewLimiter(places int) *Limiter { return &Limiter{max: places, sources: map[string]*source{}} }

// Stats returns how many places are taken, and how many connections were evicted.
func (l *Limiter) Stats() (taken int, evicted uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.taken, l.evicted
}

// Enter takes a place. If the place is evicted, the limiter calls close, which must not
// block.
func (l *Limiter) Enter(from string, close func()) *Place {
	p := new(Place)
	l.Fill(p, from, close)
	return p
}

// Fill is Enter with a place that is part of something else.
func (l *Limiter) Fill(p *Place, from string, close func()) {
	l.mu.Lock()
	evicted := l.evict()
	s, ok := l.sources[from]
	if !ok {
		s = &source{name: from}
		l.sources[from] = s
		heap.Push(&l.most, s)
	}
	l.taken++
	*p = Place{limiter: l, source: s, close: close}
	p.setIdle()
	l.mu.Unlock()
	if evicted != nil {
		evicted.close()
	}
}

// evict ends a place if there is no free one. If all are held it returns nil, and the limit
// is exceeded by one until the next Enter.
func (l *Limiter) evict() *Place {
	if l.taken < l.max || l.most[0].idle.len == 0 {
		return nil
	}
	p := l.most[0].idle.first
	p.end()
	l.evicted++
	return p
}

// Hold protects the place from eviction until it is released. If the source holds too
// many places already, ok is false and the place is not protected.
func (p *Place) Hold() (held Held, ok bool) {
	l := p.limiter
	l.mu.Lock()
	defer l.mu.Unlock()
	if p.ended || p.holds == 0 && p.source.held >= l.max-l.held {
		return Held{}, false
	}
	if p.holds++; p.holds == 1 {
		p.setHeld()
	}
	return Held{p}, true
}

// Held protects a place; the zero value protects none.
type Held struct{ place *Place }

// Release ends the protection. Calling it again does nothing.
func (h *Held) Release() {
	p := h.place
	if p == nil {
		return
	}
	h.place = nil
	p.limiter.mu.Lock()
	defer p.limiter.mu.Unlock()
	if p.holds--; p.holds == 0 && !p.ended {
		p.limiter.held--
		p.source.held--
		p.setIdle()
	}
}

// Leave gives the place back. Calling it again does nothing.
func (p *Place) Leave() {
	p.limiter.mu.Lock()
	defer p.limiter.mu.Unlock()
	if !p.ended {
		p.end()
	}
}

func (p *Place) end() {
	if p.queued {
		p.setHeld()
	}
	l, s := p.limiter, p.source
	p.ended = true
	l.taken--
	l.held--
	s.held--
	if s.held+s.idle.len == 0 {
		heap.Remove(&l.most, s.index)
		delete(l.sources, s.name)
	}
}

func (p *Place) setIdle() {
	p.limiter.clock++
	p.since = p.limiter.clock
	p.source.idle.push(p)
	heap.Fix(&p.limiter.most, p.source.index)
}

func (p *Place) setHeld() {
	p.limiter.held++
	p.source.held++
	p.source.idle.remove(p)
	heap.Fix(&p.limiter.most, p.source.index)
}

// mostIdle is a heap. The first source is the one with the most idle places; if there are
// several, the one whose place has been idle for the longest.
type mostIdle []*source

func (m mostIdle) Len() int { return len(m) }

func (m mostIdle) Less(i, j int) bool {
	a, b := &m[i].idle, &m[j].idle
	if a.len != b.len || a.len == 0 {
		return a.len > b.len
	}
	return a.first.since < b.first.since
}

func (m mostIdle) Swap(i, j int) {
	m[i], m[j] = m[j], m[i]
	m[i].index, m[j].index = i, j
}

// Push implements heap.Interface.
func (m *mostIdle) Push(s any) {
	s.(*source).index = len(*m)
	*m = append(*m, s.(*source))
}

// Pop implements heap.Interface.
func (m *mostIdle) Pop() any {
	last := len(*m) - 1
	s := (*m)[last]
	*m = (*m)[:last]
	return s
}
