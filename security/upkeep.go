package security

import (
	"context"
	"slices"

	"jeton/cluster/peer"
	"jeton/security/internal/calls"
	"jeton/security/internal/purge"
)

// ManyUses receives a value when NoteUses should be called before its time. Pending uses keep
// replaced records in memory, and at the start of an hour every token in use has one.
func (s *Service) ManyUses() <-chan struct{} { return s.uses.Many() }

// NoteUses proposes the uses of tokens and trusts on this node that the state does not have yet,
// up to 1000 in one entry. After an error, the next call proposes them again.
func (s *Service) NoteUses(ctx context.Context) error {
	return s.uses.Record(ctx, s.state, s.proposer.outcomeOf)
}

// Purge drops up to 500 expired records in one entry; more is true if there may be
// others. It only frees memory: expired credentials are refused anyway. The leader calls
// it.
func (s *Service) Purge(ctx context.Context) (more bool, err error) {
	if err := calls.Prune(ctx, s.state.Current(), s.now(), s.proposer.outcomeOf); err != nil {
		return false, err
	}
	state := s.state.Current()
	return purge.Step(ctx, state, s.now(), s.mayBeOpen(ctx, state), s.proposer.outcomeOf)
}

// gatherUses makes every node record the uses that it would keep for up to a minute, and returns the
// nodes that did not. A token's use is recorded once an hour, however often this is called.
func (s *Service) gatherUses(ctx context.Context) (missing []string) {
	return s.gather(ctx, topicNoteUses, nil)
}

// gather sends a request to all nodes, and returns the names of those that did not carry it out.
func (s *Service) gather(ctx context.Context, topic string, body []byte) (missing []string) {
	for _, failure := range ask(ctx, s.peers, topic, body, func(peer.Member, []byte) error { return nil }).Failures {
		missing = append(missing, failure.Name)
	}
	slices.Sort(missing)
	return missing
}

// noteUsesNow has a separate context, because the change is the node's, not that of the caller who asks.
func (s *Service) noteUsesNow(context.Context, []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), AskTimeout)
	defer cancel()
	return nil, s.NoteUses(ctx)
}
