// Package clocks keeps one machine's wrong date from misleading the cluster.
//
// Each node compares its clock with those of the voters. If a majority agrees on a time that its own clock
// does not show, the node uses theirs. Whatever cannot be undone waits for a time that a majority has reached.
// One time server can mislead all clocks, so a leap of that time is believed only after a hold.
// docs/operate/clocks.md has the rules for operators.
//
// A clock is remembered by its origin: the time that it showed when this machine's boot clock was zero. Nobody
// sets the boot clock, so a remembered clock runs on, whatever happens to this machine's date.
package clocks

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"jeton/cluster/peer"
)

// Tolerance is how much two clocks may differ and still agree.
const Tolerance = 10 * time.Second

// Topic asks a node for the time of its machine. Its believed time follows after a space.
const Topic = "clock"

// askBelieved is the body of a request. Only nodes of 0.9.0 read it, and omit their believed time without it.
const askBelieved = "believed"

const (
	// askTimeout bounds the error of a reading, so it must be well below Tolerance.
	askTimeout = time.Second
	// calmInterval is the time between comparisons while this node agrees with the majority. Otherwise there is
	// one at each tick.
	calmInterval = 10 * time.Second
	tick         = time.Second
	// startTick is short, because a node serves clients as soon as it knows the members.
	startTick = 20 * time.Millisecond
)

// Config is what New needs.
type Config struct {
	Self string               // this node's id
	Wall func() time.Time     // this machine's date
	Boot func() time.Duration // keeps running while the machine sleeps
	Ask  peer.Broadcast
	// File keeps the time that has been reached over a restart. Without that file, LastRun stands in.
	File    string
	LastRun time.Time
	Logger  *slog.Logger
}

// Clock is a node's view of the time.
type Clock struct {
	cfg  Config
	view atomic.Pointer[view]
	// mu guards the fields below, and changes of view.
	mu      sync.Mutex
	solo    solo
	differs bool // as last logged
}

// view is the result of the comparisons so far. Its times are origins, and zero if they are unknown.
type view struct {
	agreed   time.Time // by a majority of several voters, when they last agreed
	reached  time.Time // by a majority
	believed time.Time // reached, but without a leap that is on hold
	farthest time.Time // of the voters' clocks, from this machine's
	// settled means that nothing spoke against the time of Now at the last comparison.
	settled bool
	// holdEnd is when the node will believe a leap, on the boot clock; 0: there is no hold.
	holdEnd time.Duration
	alone   bool // as in poll
	jumped  bool // the clock has leaped while the node ran
	// floor is a date and not an origin; see floorAtStart. It is zero once the node is alone or the voters have agreed.
	floor time.Time
}

// New returns a Clock that shows this machine's time until Run has compared it.
func New(cfg Config) *Clock {
	c := &Clock{cfg: cfg}
	c.solo = c.load()
	var v view
	if !c.solo.guessed {
		v.believed, v.floor = c.solo.reached, c.floorAtStart()
	}
	c.view.Store(&v)
	return c
}

// Answer answers Topic.
func (c *Clock) Answer(_ context.Context, _ []byte) ([]byte, error) {
	shown, err := c.cfg.Wall().UTC().MarshalText()
	believed := c.view.Load().believed
	if err != nil || believed.IsZero() {
		return shown, err
	}
	return believed.Add(c.cfg.Boot()).UTC().AppendText(append(shown, ' '))
}

// Now returns this machine's time, or the majority's if that differs.
func (c *Clock) Now() time.Time {
	own, agreed := c.cfg.Wall(), c.view.Load().agreed
	if agreed.IsZero() {
		return own
	}
	if theirs := agreed.Add(c.cfg.Boot()); !agree(own, theirs) {
		return theirs
	}
	return own
}

// Reached returns a time that this node and a majority of the voters have reached, or zero if it knows none.
func (c *Clock) Reached() time.Time {
	v := c.view.Load()
	reached := earlier(v.reached, v.believed)
	if reached.IsZero() {
		return reached
	}
	return earlier(reached.Add(c.cfg.Boot()), c.Now())
}

// Latest returns a time after which a recorded event can only have been dated by a wrong clock. It is zero while
// the clocks leave that open.
func (c *Clock) Latest() time.Time {
	v := c.view.Load()
	if !v.settled || v.believed.Sub(v.reached) > MaxLeap {
		return time.Time{}
	}
	return slices.MaxFunc([]time.Time{v.reached.Add(c.cfg.Boot()), c.Now()}, time.Time.Compare)
}

// Offset returns how far this machine's clock is ahead of the majority's. If the voters have never agreed, it
// compares with the one that differs most.
func (c *Clock) Offset() time.Duration {
	v := c.view.Load()
	for _, other := range []time.Time{v.agreed, v.farthest} {
		if !other.IsZero() {
			return c.origin().Sub(other)
		}
	}
	return 0
}

// Difference describes an offset for people, such as "3 hours ahead". It is empty within the Tolerance.
func Difference(offset time.Duration) string {
	switch {
	case offset > Tolerance:
		return roughly(offset) + " ahead"
	case offset < -Tolerance:
		return roughly(offset.Abs()) + " behind"
	}
	return ""
}

func roughly(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d >= 2*day:
		return fmt.Sprintf("%.0f days", d.Hours()/24)
	case d >= 2*time.Hour:
		return fmt.Sprintf("%.0f hours", d.Hours())
	case d >= 2*time.Minute:
		return fmt.Sprintf("%.0f minutes", d.Minutes())
	}
	return fmt.Sprintf("%.0f seconds", d.Seconds())
}

// Run compares the clocks until ctx ends.
func (c *Clock) Run(ctx context.Context) {
	var compared time.Time
	for ctx.Err() == nil {
		wait, v := tick, c.view.Load()
		if !v.settled || v.agreed.IsZero() || !agree(c.origin(), v.reached) || time.Since(compared) >= calmInterval {
			if compared = time.Now(); !c.compare(ctx) {
				wait = startTick
			}
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}

// compare updates the view. It returns false while the node knows no members.
func (c *Clock) compare(ctx context.Context) bool {
	began := c.cfg.Boot()
	answers := peer.AskAll[peer.RawResponse](ctx, c.cfg.Ask, askTimeout, Topic, []byte(askBelieved))
	ended := c.cfg.Boot()
	if len(answers) == 0 || ctx.Err() != nil || ended-began > Tolerance/2 { // the process was paused
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	p, own, v := c.count(answers, ended), c.origin(), *c.view.Load()
	if p.alone {
		v = view{reached: own, settled: true, alone: true}
		c.solo.observe(own, ended)
	} else if v = p.advance(v, own); len(p.origins) >= p.majority() {
		c.solo.follow(v, p.believed, ended)
	}
	if !v.reached.IsZero() {
		v.believed, v.holdEnd, v.jumped = c.solo.reached, c.solo.holdEnd, c.solo.jumped
	}
	if v.settled {
		v.floor = time.Time{}
	}
	if previous := c.view.Swap(&v); previous.holdEnd != v.holdEnd || previous.jumped != v.jumped {
		c.logHold()
		c.solo.saved = time.Time{} // save now, so that a restart does not undo the change
	}
	c.save()
	c.logChange()
	return true
}

// poll is what the voters have answered.
type poll struct {
	origins  []time.Time // the latest first
	believed []time.Time // the origins of the times that the voters believe
	voters   int
	// alone means that no majority can check this node's clock: it is the only voter.
	alone bool
}

// count dates each answer at the end of the poll, so that a slow answer makes no clock seem ahead.
func (c *Clock) count(answers peer.Responses[peer.RawResponse], ended time.Duration) (p poll) {
	votes := false
	for _, a := range answers {
		if !a.Voter {
			continue
		}
		p.voters++
		votes = votes || a.ID == c.cfg.Self
		var shown, believed time.Time
		first, second, _ := bytes.Cut(a.Value, []byte(" "))
		if a.Err == nil && shown.UnmarshalText(first) == nil {
			p.origins = append(p.origins, shown.Add(-ended))
			if believed.UnmarshalText(second) == nil {
				p.believed = append(p.believed, believed.Add(-ended))
			}
		}
	}
	slices.SortFunc(p.origins, func(a, b time.Time) int { return b.Compare(a) })
	p.alone = p.voters == 1 && votes
	return p
}

func (p poll) majority() int { return p.voters/2 + 1 }

// advance returns the view after the poll. Without a majority of answers, the remembered clocks run on.
func (p poll) advance(v view, own time.Time) view {
	v.settled, v.alone = false, false
	if len(p.origins) < p.majority() {
		return v
	}
	v.reached, v.farthest = p.origins[p.majority()-1], p.origins[0]
	if last := p.origins[len(p.origins)-1]; own.Sub(last).Abs() > own.Sub(v.farthest).Abs() {
		v.farthest = last
	}
	agreeing := slices.DeleteFunc(slices.Clone(p.origins), func(o time.Time) bool { return !agree(o, v.reached) })
	switch {
	case p.voters == 1: // one clock does not outvote another
		v.agreed, v.settled = time.Time{}, agree(own, v.reached)
	case len(agreeing) >= p.majority():
		v.agreed, v.settled = v.reached, true
	}
	return v
}

func (c *Clock) logChange() {
	difference := Difference(c.Offset())
	switch differs := difference != ""; {
	case differs == c.differs:
	case differs:
		c.cfg.Logger.Warn("this node's clock differs from those of the other voters: synchronise the clocks with NTP", "clock", difference)
	default:
		c.cfg.Logger.Info("this node's clock agrees with those of the other voters again")
	}
	c.differs = difference != ""
}

// origin is that of this machine's clock. It has no monotonic reading, which would hide a change of the date.
func (c *Clock) origin() time.Time { return c.cfg.Wall().Round(0).Add(-c.cfg.Boot()) }

func agree(a, b time.Time) bool { return a.Sub(b).Abs() <= Tolerance }

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
