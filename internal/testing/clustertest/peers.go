package clustertest

import (
	"context"
	"errors"
	"sync/atomic"

	"jeton/cluster/peer"
	"jeton/model/token"
)

// Handler answers a request from another node.
type Handler = func(ctx context.Context, body []byte) ([]byte, error)

// Peers are all nodes of the world as one of them reaches them. Its fields are what was
// asked for, and what to answer.
type Peers struct {
	node *Node

	// Asked is atomic, because a service also asks from its background goroutines.
	Asked atomic.Int64

	Removed    []string // ids
	Leadership []string // ids that it was handed to
	Votes      []string // ids that were to vote, and with a dash before, not to

	LeaderReport   *peer.Overview // nil: there is none
	JoinTokenError error          // of EncodeJoinToken
}

var errNoAnswer = errors.New("connection refused")

// Self implements ops.Peers.
func (p *Peers) Self() peer.Member { return p.node.Member }

// Members implements ops.Peers.
func (p *Peers) Members() []peer.Member {
	var members []peer.Member
	for _, n := range p.node.World.Nodes {
		members = append(members, n.Member)
	}
	return members
}

// Ask implements ops.Peers. Nodes use their own handlers.
func (p *Peers) Ask(ctx context.Context, topic string, body []byte) []peer.Answer {
	p.Asked.Add(1)
	var answers []peer.Answer
	for _, n := range p.node.World.Nodes {
		a := peer.Answer{Member: n.Member, Err: errNoAnswer}
		switch {
		case n.Garbled:
			a.Body, a.Err = []byte("<html>"), nil
		case !n.Dead:
			a.Body, a.Err = n.Answers[topic](ctx, body)
		}
		answers = append(answers, a)
	}
	return answers
}

// Remove implements ops.Peers.
func (p *Peers) Remove(_ context.Context, id string) error {
	p.Removed = append(p.Removed, id)
	return nil
}

// Leave implements ops.Peers.
func (p *Peers) Leave(ctx context.Context) error { return p.Remove(ctx, p.Self().ID) }

// TransferLeadership implements ops.Peers.
func (p *Peers) TransferLeadership(_ context.Context, id string) error {
	p.Leadership = append(p.Leadership, id)
	return nil
}

// SetVoting implements ops.Peers.
func (p *Peers) SetVoting(_ context.Context, id string, vote bool) error {
	if !vote {
		id = "-" + id
	}
	p.Votes = append(p.Votes, id)
	return nil
}

// Overview implements ops.Peers.
func (p *Peers) Overview() (peer.Overview, bool) {
	if p.LeaderReport == nil {
		return peer.Overview{}, false
	}
	return *p.LeaderReport, true
}

// EncodeJoinToken implements ops.Peers.
func (p *Peers) EncodeJoinToken(id string, secret token.Secret) (string, error) {
	return id + " " + secret.Reveal(), p.JoinTokenError
}
