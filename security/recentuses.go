package security

import (
	"context"
	"slices"

	"jeton/cluster/peer"
)

// gatherUses makes every node record the uses that it would keep for up to a minute, and returns the
// nodes that did not. A token's use is recorded once an hour, however often this is called.
func (s *Service) gatherUses(ctx context.Context) (missing []string) {
	for _, failure := range ask(ctx, s.peers, topicNoteUses, nil, func(peer.Member, []byte) error { return nil }).Failures {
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
