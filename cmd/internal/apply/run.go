package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"jeton/client"
)

// Outcome is what has become of a step.
type Outcome string

// The outcomes.
const (
	Done     Outcome = "done"
	Failed   Outcome = "failed" // nothing happened
	Unknown  Outcome = "unknown"
	NotTried Outcome = "not_tried"
)

// Width is the number of requests in flight. Concurrent changes share a write to the log.
const Width = 256

// A node holds only a few large bodies at a time, and refuses others.
const (
	largeBody  = 8 << 10
	largeWidth = 4
)

// patience is how long a request is repeated while the node is busy.
const patience = 15 * time.Second

// untilAccepted repeats a request that fails with a *BusyError, with growing pauses.
func untilAccepted(ctx context.Context, send func() error) error {
	deadline := time.Now().Add(patience)
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		err := send()
		if _, busy := errors.AsType[*BusyError](err); !busy || time.Now().After(deadline) {
			return err
		}
		select {
		case <-time.After(pause/2 + rand.N(pause)):
		case <-ctx.Done():
			return err
		}
	}
}

// Run carries out the plan, sets the outcome of every step, and calls progress with the number of
// steps that have one. After a failure, or once ctx is done, it starts no more steps, and waits for
// those in flight so that their outcomes are known.
func (p *Plan) Run(ctx context.Context, c Cluster, progress func(finished int)) error {
	for i := range p.Steps {
		p.Steps[i].Outcome = NotTried
	}
	r := &run{cluster: c, progress: progress}
	pruning := false
	for rest := p.Steps; len(rest) > 0 && !r.stopped && ctx.Err() == nil; {
		n := 1
		for n < len(rest) && p.phase(rest[n]) == p.phase(rest[0]) {
			n++
		}
		if rest[0].Action == Delete && !pruning {
			pruning = true
			r.confirmDeletions(ctx, rest)
		}
		if rest[0].Kind == Token {
			r.revokeTokens(ctx, rest[:n])
		} else {
			r.phase(ctx, rest[:n])
		}
		rest = rest[n:]
	}
	return p.failure(r.err, r.failure)
}

type run struct {
	cluster  Cluster
	progress func(finished int)
	err      error // of a request that is not a step

	mu        sync.Mutex
	finished  int
	stopped   bool
	conflicts []*Step
	failure   error // of the first step that has failed
}

func (r *run) phase(ctx context.Context, steps []Step) {
	var workers sync.WaitGroup
	next := 0
	take := func() *Step {
		r.mu.Lock()
		defer r.mu.Unlock()
		if next == len(steps) || r.stopped || ctx.Err() != nil {
			return nil
		}
		next++
		return &steps[next-1]
	}
	width := Width
	if slices.ContainsFunc(steps, func(s Step) bool { return len(s.Body) > largeBody }) {
		width = largeWidth
	}
	for range min(width, len(steps)) {
		workers.Go(func() {
			for s := take(); s != nil; s = take() {
				r.finish(s, untilAccepted(ctx, func() error { return r.cluster.Do(context.WithoutCancel(ctx), *s) }))
			}
		})
	}
	workers.Wait()
	r.settleConflicts(ctx)
}

// revokeTokens runs a phase of tokens. It sends one batch at a time, because a node would only queue the others.
func (r *run) revokeTokens(ctx context.Context, steps []Step) {
	for batch := range slices.Chunk(steps, client.MaxRevokedTokens) {
		if r.stopped || ctx.Err() != nil {
			return
		}
		names := make([]string, len(batch))
		for i, s := range batch {
			names[i] = s.Name
		}
		revoked := 0
		err := untilAccepted(ctx, func() error {
			finished, err := r.cluster.Revoke(context.WithoutCancel(ctx), names[revoked:])
			revoked += finished
			return err
		})
		for i := range batch {
			if i < revoked {
				r.finish(&batch[i], nil)
			} else {
				r.finish(&batch[i], err)
			}
		}
	}
}

func (r *run) finish(s *Step, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch _, unknown := errors.AsType[*UnknownError](err); {
	case err == nil:
		s.Outcome = Done
	case errors.Is(err, ErrConflict):
		s.Outcome, s.Error, r.conflicts = Failed, err.Error(), append(r.conflicts, s)
	case unknown:
		s.Outcome, s.Error, r.stopped = Unknown, err.Error(), true
	default:
		s.Outcome, s.Error, r.stopped = Failed, err.Error(), true
		r.failure = cmp.Or(r.failure, err)
	}
	r.finished++
	r.progress(r.finished)
}

// settleConflicts accepts the conflicts in which somebody else made the same change, as a second
// run of the same pipeline does. Any other conflict stops the run.
func (r *run) settleConflicts(ctx context.Context) {
	if len(r.conflicts) == 0 {
		return
	}
	config, err := r.cluster.Config(ctx)
	now := byID(config)
	for _, s := range r.conflicts {
		have, exists := now[s.ID]
		if err == nil && exists == (s.Action != Delete) && same(s.Kind, have.Body, s.After) {
			s.Outcome, s.Error = Done, ""
		} else {
			r.stopped, r.failure = true, cmp.Or(r.failure, ErrConflict)
		}
	}
	r.conflicts = nil
}

// confirmDeletions stops the run if an account that it would delete has changed, or has a new or
// changed trust. The deletion itself would be refused too, but only after its tokens are revoked.
func (r *run) confirmDeletions(ctx context.Context, steps []Step) {
	deletesAccount := func(s Step) bool { return s.Action == Delete && s.Kind == Account }
	if !slices.ContainsFunc(steps, deletesAccount) {
		return
	}
	config, err := r.cluster.Config(ctx)
	r.err, r.stopped = err, err != nil
	planned, changed := map[ID]string{}, map[string]bool{}
	for _, s := range steps {
		planned[s.ID] = s.ETag
	}
	for _, have := range config.Records {
		if etag, ok := planned[idOf(have)]; !ok || etag != have.ETag {
			changed[idOf(have).account()] = true
		}
	}
	for i, s := range steps {
		if deletesAccount(s) && changed[s.Name] {
			steps[i].Outcome, steps[i].Error, r.stopped = Failed, ErrConflict.Error(), true
			r.failure = ErrConflict
		}
	}
}

// failure returns nil if every step is done. Otherwise it describes the steps that were tried.
func (p *Plan) failure(cause, ofStep error) error {
	lines := map[Outcome][]string{}
	for _, s := range p.Steps {
		line := fmt.Sprintf("%s: %s %s", s.Outcome, s.Action, s.ID)
		if s.Error != "" {
			line += ": " + s.Error
		}
		lines[s.Outcome] = append(lines[s.Outcome], line)
	}
	if len(lines[Done]) == len(p.Steps) {
		return nil
	}
	text := fmt.Sprintf("stopped after %d of %s: %d failed, %d unknown, %d not tried",
		len(lines[Done]), count(len(p.Steps), "change"), len(lines[Failed]), len(lines[Unknown]), len(lines[NotTried]))
	text += list(lines[Done]) + list(lines[Unknown]) + list(lines[Failed])
	if cause != nil {
		text += "\n" + cause.Error()
	}
	return &wordedError{text + "\nThe command is safe to repeat: it makes a new plan for what is left. Add --dry-run to see that plan first.", cmp.Or(ofStep, cause)}
}

// wordedError has its own text, and wraps its cause only for the exit code.
type wordedError struct {
	text  string
	cause error
}

func (e *wordedError) Error() string { return e.text }

func (e *wordedError) Unwrap() error { return e.cause }
