package compose

import (
	"context"
	"fmt"
	"strings"
	"time"

	"jeton/internal/testing/testkit"
)

// waitHealthy waits until the containers' health checks succeed.
func (p *project) waitHealthy(nodes ...*node) {
	p.t.Helper()
	for _, n := range nodes {
		id := p.container(n)
		p.eventually(n.name+" is healthy", func(ctx context.Context) error {
			status, err := run(ctx, nil, "", "docker", "inspect", "--format", "{{.State.Status}} {{.State.Health.Status}}", id)
			if err == nil && strings.TrimSpace(status) != "running healthy" {
				err = fmt.Errorf("it is %s", strings.TrimSpace(status))
			}
			return err
		})
	}
}

// patience is how long a cluster may take to recover once nothing is broken. It allows for slow
// machines; it is not a guarantee.
const patience = 90 * time.Second

// eventually waits until holds returns nil.
func (p *project) eventually(what string, holds func(ctx context.Context) error) {
	p.t.Helper()
	testkit.EventuallyWithin(p.t, patience, what, func() error {
		if err := p.ctx.Err(); err != nil {
			p.t.Fatalf("%s: %v", what, err)
		}
		ctx, cancel := context.WithTimeout(p.ctx, 10*time.Second)
		defer cancel()
		return holds(ctx)
	})
}

// pause waits. It returns false if ctx ended first.
func pause(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
