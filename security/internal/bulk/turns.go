package bulk

import (
	"context"
	"sync"
)

// Turns admits one batch at a time, and lets the teams take turns. Concurrent batches would delay single changes,
// and push their outcomes out of the state machine's memory. The zero value is ready for use.
type Turns struct {
	queues sync.Map // "node" or "team NAME" → chan struct{} with room for one batch
}

// Take waits for the team's earlier batches, and then for at most one batch of each other team.
func (t *Turns) Take(ctx context.Context, team string) (done func(), err error) {
	leaveTeam, err := t.enter(ctx, "team "+team)
	if err != nil {
		return nil, err
	}
	leaveNode, err := t.enter(ctx, "node")
	if err != nil {
		leaveTeam()
		return nil, err
	}
	return func() {
		leaveNode()
		leaveTeam()
	}, nil
}

func (t *Turns) enter(ctx context.Context, name string) (leave func(), err error) {
	stored, _ := t.queues.LoadOrStore(name, make(chan struct{}, 1))
	queue := stored.(chan struct{})
	select {
	case queue <- struct{}{}:
		return func() { <-queue }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
