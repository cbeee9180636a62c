package cluster

import (
	"context"
	"encoding/json"
	"log/slog"
	"strconv"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/testing/history"
	"jeton/protect/outage"
)

// This file is a node's side of outages. The keeper and the rows are the real ones. The rest stands in for
// the few lines of package protect that lead to them.

const simUninformed = "uninformed"

// newKeeper returns the keeper of a node that starts, and gives its machine the real state.
func (l *simLife) newKeeper() *outage.Keeper {
	if l.node.world.profile.outage == 0 {
		return nil
	}
	l.machine.real = fsm.New()
	l.machine.current.Load().real = l.machine.real.Current()
	return outage.New(outage.Config{
		Node:     func() string { return l.node.id },
		State:    l.machine.real,
		Permit:   func() peer.ReadPermit { return l.cluster.Permit() },
		Propose:  l.propose,
		Lender:   l.lender,
		Now:      time.Now,
		Reached:  time.Now,
		Logger:   slog.New(slog.DiscardHandler),
		Interval: 200 * time.Millisecond,
	})
}

// withReal adds a command for the real machine.
func (c simCommand) withReal(command fsm.Command) simCommand {
	var err error
	if c.Real, err = fsm.Encode(fsm.Proposal{ID: c.ID, Command: command}); err != nil {
		panic(err)
	}
	return c
}

func (l *simLife) propose(ctx context.Context, command fsm.Command) (fsm.Code, error) {
	at, running := l.node.enter()
	if !running {
		return "", errCrashed
	}
	defer at.leave()
	if at.simLife != l {
		return "", errCrashed
	}
	c := simCommand{ID: l.node.world.unique(fsm.NameOf(command))}.withReal(command)
	if err := l.cluster.Commit(ctx, peer.AnyTerm, c.entry()); err != nil {
		return "", err
	}
	result, known := l.machine.real.Outcome(c.ID)
	if !known {
		return "", peer.ErrOutcomeUnknown
	}
	return result.Code, nil
}

// revoke returns the warning of a revocation, with the times of the history. The command makes it a
// revocation for the real machine too.
func (v *visit) revoke(ctx context.Context, c simCommand, command fsm.Command) (map[string]time.Duration, error) {
	w, l := v.node.world, v.simLife
	if l.keeper == nil {
		_, err := l.cluster.Revoke(ctx, peer.AnyTerm, c.entry())
		return nil, err
	}
	if _, err := l.cluster.Revoke(ctx, peer.AnyTerm, c.withReal(command).entry()); err != nil {
		return nil, err
	}
	result, known := l.machine.real.Outcome(c.ID)
	state, err := l.machine.real.At(ctx, result.Index)
	if err != nil || !known {
		return nil, peer.ErrOutcomeUnknown
	}
	pending := map[string]time.Duration{}
	for _, e := range outage.Exposures(state, l.askMembers(result.Index), time.Now()) {
		pending[e.Service] = max(pending[e.Service], time.UnixMilli(e.Until).Sub(w.began))
	}
	w.judgeWarning(c.ID, pending)
	return pending, nil
}

func (l *simLife) askMembers(index uint64) outage.Answers {
	ctx, cancel := context.WithTimeout(l.cluster.ctx, 100*time.Millisecond)
	defer cancel()
	answers := outage.Answers{}
	for _, answer := range l.cluster.Ask(ctx, simUninformed, strconv.AppendUint(nil, index, 10)) {
		var keys []string
		if answer.Err == nil && json.Unmarshal(answer.Body, &keys) == nil {
			answers[answer.ID] = keys
		}
	}
	return answers
}

// uninformed answers askMembers.
func (l *simLife) uninformed(ctx context.Context, body []byte) ([]byte, error) {
	index, err := strconv.ParseUint(string(body), 10, 64)
	if err != nil {
		return nil, err
	}
	keys, err := l.keeper.Uninformed(ctx, index)
	if err != nil {
		return nil, err
	}
	return json.Marshal(keys)
}

// noteLease records that the node has a lease, if it does.
func (v *visit) noteLease() {
	if v.keeper == nil {
		return
	}
	call := v.node.world.history.Begin(history.Op{Kind: history.Lease, Node: v.node.id})
	if permit := v.Permit(); permit.Lease && permit.Epoch == v.Current().Epoch() {
		call.Finish(history.OK)
	}
}

// sourceFor returns the state from which a request for a service is decided. floor is what a guard states.
func (v *visit) sourceFor(service string, floor uint64) peer.ReadSource[*simState] {
	if v.keeper == nil {
		return v.simSource
	}
	return &serviceSource{simSource: v.simSource, keeper: v.keeper, service: service, floor: floor}
}

// serviceSource is a node's state with a permit that includes the outage time of one service.
type serviceSource struct {
	simSource
	keeper  *outage.Keeper
	service string
	floor   uint64
	state   *simState // for which the permit holds
}

func (s *serviceSource) Permit() peer.ReadPermit {
	permit := s.simSource.Permit()
	s.state = s.simSource.Current()
	permit.Outage = !permit.Lease && s.state.Idx >= s.floor && s.keeper.Left(permit, s.state.real, s.service) > 0
	return permit
}

func (s *serviceSource) Current() *simState { return s.state }
