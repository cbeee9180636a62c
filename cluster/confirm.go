package cluster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
)

// confirmer answers the questions of members for an index, and for a lease with it, while
// this node leads. Each answer needs a majority that confirms, after the question has
// arrived, that no other leader has replaced this one.
type confirmer struct {
	c        *Cluster
	rounds   *rounds[confirmation]
	asking   sync.Map     // ids of voters that are being asked for their term
	quickest atomic.Value // []string: ids of the last majority
}

// readQuestion asks the leader for a round.
type readQuestion struct {
	Lease bool `json:"lease"` // whether a lease is wanted
}

// readAnswer is the leader's answer to a readQuestion.
type readAnswer struct {
	logPosition
	Lease time.Duration `json:"lease,omitempty"` // from when the member asked; 0: none
	Stale time.Duration `json:"stale,omitempty"`
}

// readIndex answers a member's readQuestion; only a leader can.
func (cf *confirmer) readIndex(ctx context.Context, from string, body []byte) (any, error) {
	if err := cf.c.requireMember(from); err != nil {
		return nil, err
	}
	q, err := peer.Decode[readQuestion](body)
	if err != nil {
		return nil, err
	}
	return cf.answerRound(ctx, from, q.Lease)
}

// answerRound gives the member an index and, if it wants one, a lease. Both come from one
// round that begins after the grant was recorded.
func (cf *confirmer) answerRound(ctx context.Context, member string, lease bool) (a readAnswer, err error) {
	r, ok := cf.c.leading()
	if !ok {
		return a, peer.ErrNotLeader
	}
	if lease {
		a.Lease, a.Stale = cf.c.grant(r, member)
	}
	of, err := cf.rounds.join(ctx)
	if err != nil {
		return readAnswer{}, err
	}
	if of.term != r.term {
		return readAnswer{}, peer.ErrNotLeader
	}
	a.logPosition = logPosition{of.index, of.term}
	cf.c.cfg.Pause(PauseRoundAnswer)
	return a, nil
}

// confirmation is the result of a leader's round.
type confirmation struct {
	term  uint64
	index uint64
}

// confirm is the leader's round. It returns an index that covers everything acknowledged
// before the round began. Once the round has begun, a majority confirms that no other
// leader can have acknowledged anything beyond that index.
//
// hashicorp/raft's VerifyLeader does not guarantee that: it counts answers that were
// under way before the call, and those of non-voters.
func (cf *confirmer) confirm(context.Context) (confirmation, error) {
	r, ok := cf.c.leading()
	if !ok {
		return confirmation{}, peer.ErrNotLeader
	}
	before := cf.c.configuration()
	index := cf.c.index()
	// The voters are asked only now: an answer proves nothing about the time before its
	// question.
	if !cf.majority(before, r.term) {
		return confirmation{}, peer.ErrNotLeader
	}
	if now, ok := cf.c.leading(); !ok || now != r || !slices.Equal(before, cf.c.configuration()) {
		return confirmation{}, peer.ErrNotLeader
	}
	return confirmation{r.term, index}, nil
}

// hedgeAfter is how long a round waits for the quickest voters before it asks all.
const hedgeAfter = 2 * time.Millisecond

// majority reports whether more than half of the voters are in no later term than the given
// one. The leader counts only if it votes. It first asks only those that made the last majority.
func (cf *confirmer) majority(servers []raft.Server, term uint64) bool {
	voters := 0
	var confirmed, first, rest []string
	quickest, _ := cf.quickest.Load().([]string)
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		switch id := string(s.ID); {
		case id == cf.c.cfg.Self.ID:
			confirmed = append(confirmed, id) // confirm tests its own term at the end
		case slices.Contains(quickest, id):
			first = append(first, id)
		default:
			rest = append(rest, id)
		}
	}
	answers, open := make(chan string, voters), 0 // ids; "" for a voter that does not confirm
	ask := func(ids []string) {
		open += len(ids)
		for _, id := range ids {
			go func() {
				if !cf.confirmsTerm(id, term) {
					id = ""
				}
				answers <- id
			}()
		}
	}
	ask(first)
	for slow := time.After(hedgeAfter); 2*len(confirmed) <= voters; {
		if 2*(len(confirmed)+open+len(rest)) <= voters {
			return false
		}
		if slow == nil || 2*(len(confirmed)+open) <= voters {
			ask(rest)
			rest = nil
		}
		select {
		case <-slow:
			slow = nil
		case id := <-answers:
			if open--; id != "" {
				confirmed = append(confirmed, id)
			}
		}
	}
	cf.quickest.Store(confirmed)
	return true
}

// confirmsTerm asks a voter. Once a majority has answered, the remaining questions are
// not cancelled, which would cost their connections. Until such a question ends, the
// voter is not asked again and counts as unreachable.
func (cf *confirmer) confirmsTerm(id string, term uint64) bool {
	if _, busy := cf.asking.LoadOrStore(id, true); busy {
		return false
	}
	defer cf.asking.Delete(id)
	ctx, cancel := context.WithTimeout(cf.c.ctx, askLimit)
	defer cancel()
	var a termAnswer
	err := cf.c.wire.call(ctx, id, rpcTerm, nil, &a)
	return err == nil && a.Term <= term
}

type termAnswer struct {
	Term uint64 `json:"term"`
}

// term answers confirmsTerm. A voter raises its term before it grants a vote, so a voter
// in term n has not voted for a leader of a later one.
func (cf *confirmer) term(context.Context, string, []byte) (any, error) {
	return termAnswer{cf.c.raft.CurrentTerm()}, nil
}
