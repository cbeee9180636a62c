package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"jeton/cluster/peer"
)

// proposals sends a leader the entries of this node, in one message at a time. What is
// proposed meanwhile waits for the next message. So entries share messages, and writes to
// disks, the more of them there are: docs/decisions/0025-shared-messages.md.
type proposals struct {
	send func([][]byte) (commitAnswer, error)
	// patience is how long the next message waits for the answer to the last one: the
	// connection may be dead although the leader is not.
	patience time.Duration

	mu      sync.Mutex
	waiting []*proposal
	sending bool
}

type proposal struct {
	entry  []byte
	done   chan struct{} // closed once the leader has answered
	answer commitAnswer
	err    error
}

// maxShared bounds the entries of a message with more than one, in bytes.
const maxShared = 1 << 20

// proposalsTo returns this node's proposals to the leader.
func (c *Cluster) proposalsTo(leader string) *proposals {
	if p, ok := c.proposals.Load(leader); ok {
		return p.(*proposals)
	}
	p, _ := c.proposals.LoadOrStore(leader, &proposals{patience: c.timing.Heartbeat, send: func(entries [][]byte) (commitAnswer, error) {
		return c.send(c.ctx, leader, rpcPropose, entries)
	}})
	return p.(*proposals)
}

// add proposes an entry and waits for the leader's answer. If ctx ends before the entry was
// sent, it never is, and the error is that of ctx.
func (p *proposals) add(ctx context.Context, entry []byte) (commitAnswer, error) {
	mine := &proposal{entry: entry, done: make(chan struct{})}
	p.mu.Lock()
	p.waiting = append(p.waiting, mine)
	if !p.sending {
		p.sending = true
		go p.run()
	}
	p.mu.Unlock()
	select {
	case <-mine.done:
		return mine.answer, mine.err
	case <-ctx.Done():
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.Index(p.waiting, mine); i >= 0 {
		p.waiting = slices.Delete(p.waiting, i, i+1)
		return commitAnswer{}, ctx.Err()
	}
	return commitAnswer{}, peer.ErrOutcomeUnknown
}

func (p *proposals) run() {
	for next := p.next(); len(next) > 0; next = p.next() {
		impatient := time.AfterFunc(p.patience, p.run)
		p.propose(next)
		if !impatient.Stop() {
			return // another run has taken over
		}
	}
}

// propose sends the proposals in one message, and gives each its answer.
func (p *proposals) propose(together []*proposal) {
	entries := make([][]byte, len(together))
	for i, one := range together {
		entries[i] = one.entry
	}
	answer, err := p.send(entries)
	for i, one := range together {
		one.answer, one.err = answer, err
		if definite(err) && len(together) > 1 { // perhaps because of another entry
			one.answer, one.err = p.send(entries[i : i+1])
		}
		close(one.done)
	}
}

// next takes the proposals of the next message. If there is none, run ends.
func (p *proposals) next() []*proposal {
	p.mu.Lock()
	defer p.mu.Unlock()
	count := fitting(p.waiting, maxShared, func(one *proposal) int { return len(one.entry) })
	next := p.waiting[:count:count]
	p.waiting = p.waiting[count:]
	p.sending = count > 0
	return next
}
