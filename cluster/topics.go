package cluster

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"jeton/cluster/peer"
)

// topics carries the questions of Ask, which mean nothing to the cluster itself.
type topics struct {
	cfg          *Config
	notAnswering sync.Map // ids of members that did not answer the last time
}

type question struct {
	Topic string `json:"topic"`
	Body  []byte `json:"body"`
}

// notAnsweringPatience is how long Ask waits for a sign of life from a member that did not
// answer the last time: one unreachable member must not slow every question down.
const notAnsweringPatience = 500 * time.Millisecond

// Ask sends one question to every member at the same time, this node included. A member
// may receive it twice.
func (c *Cluster) Ask(ctx context.Context, topic string, body []byte) []peer.Answer {
	members := c.Members()
	answers := make([]peer.Answer, len(members))
	var asking sync.WaitGroup
	for i, m := range members {
		asking.Go(func() { answers[i] = c.topics.ask(ctx, c.wire, m, question{topic, body}) })
	}
	asking.Wait()
	return answers
}

func (t *topics) ask(ctx context.Context, w wire, m peer.Member, q question) peer.Answer {
	a, id := peer.Answer{Member: m}, m.ID
	if id == t.cfg.Self.ID {
		a.Body, a.Err = t.answer(ctx, q)
		return a
	}
	if _, known := t.notAnswering.Load(id); known {
		// The real request may be slow on a healthy member. One without a topic is refused at once.
		short, cancel := context.WithTimeout(ctx, notAnsweringPatience)
		defer cancel()
		if _, a.Err = t.send(short, w, id, question{}); peer.Unanswered(a.Err) {
			return a
		}
	}
	a.Body, a.Err = t.send(ctx, w, id, q)
	return a
}

// send asks another member, and records whether it answered.
func (t *topics) send(ctx context.Context, w wire, id string, q question) (answer []byte, err error) {
	body, err := json.Marshal(q)
	if err == nil {
		err = w.call(ctx, id, rpcAsk, body, &answer)
	}
	if peer.Unanswered(err) {
		t.notAnswering.Store(id, true)
	} else {
		t.notAnswering.Delete(id)
	}
	return answer, err
}

func (t *topics) answerTopic(ctx context.Context, _ string, body []byte) (any, error) {
	q, err := peer.Decode[question](body)
	if err != nil {
		return nil, err
	}
	return t.answer(ctx, q)
}

func (t *topics) answer(ctx context.Context, q question) ([]byte, error) {
	h, ok := t.cfg.Topics[q.Topic]
	if !ok {
		return nil, peer.ErrUnknownTopic
	}
	return h(ctx, q.Body)
}
