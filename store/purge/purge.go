package purge

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"time"
	"weak"

	"jeton/cluster/clocks"
	"jeton/fsm"
	"jeton/store/oauth"
)

const (
	// maxPurged bounds the records of one log entry.
	maxPurged = 500
	// keptExpired is how long an expired service token is kept, so that listings show it.
	keptExpired = 7 * 24 * time.Hour
	// replacementMargin allows for nodes whose clocks differ: on one of them
	// oauth.RefreshWindow may not have ended yet.
	replacementMargin = oauth.RefreshWindow
	// usedJWTMargin allows for such nodes, and for an exchange that is still on its way into the
	// log: if the record were dropped first, the JWT could be used again.
	usedJWTMargin = 10 * time.Minute
)

// purger has the times of one purge.
type purger struct {
	Now             time.Time
	Reached, Latest time.Time // see auth.TimeBounds
	Propose         func(context.Context, fsm.Command) (fsm.Code, error)
	Current         func() *fsm.State
	Logger          *slog.Logger
	Scanned         *scanned
}

// scanned is what earlier purges have learned about one state, so that an idle leader does not read all tokens again.
type scanned struct {
	state       weak.Pointer[fsm.State]
	firstExpiry int64 // no service token expires earlier
	latestTime  int64 // RewindTimes finds no later time
}

// of forgets what was learned about a different state.
func (s *scanned) of(state *fsm.State) *scanned {
	if current := weak.Make(state); s.state != current {
		*s = scanned{state: current, firstExpiry: math.MinInt64, latestTime: math.MaxInt64}
	}
	return s
}

// Run drops the expired records of a state, which it scans once. It keeps the OAuth tokens that are still in use.
// more is true if a restore has made the scan obsolete.
func (p purger) Run(ctx context.Context, state *fsm.State, inUse func(*fsm.OAuthToken) bool) (more bool, err error) {
	for _, c := range p.overdue(state, inUse) {
		if p.Current().Restored() != state.Restored() {
			return true, nil
		}
		if _, err := p.Propose(ctx, c); err != nil {
			return false, err
		}
		if len(c.OAuthTokens)+len(c.ServiceTokens)+len(c.UsedJWTs) > 0 {
			p.Logger.Info("expired records were purged", "expired_by", p.Reached.UTC(),
				"service_tokens", len(c.ServiceTokens), "oauth_tokens", len(c.OAuthTokens), "used_jwts", len(c.UsedJWTs))
		}
	}
	return false, nil
}

// Rewind corrects the times that a wrong clock has put in the future.
func (p purger) Rewind(ctx context.Context, state *fsm.State) error {
	// A horizon must not precede a lease that is granted while the command is on its way.
	c := &fsm.RewindTimes{After: p.Latest.Add(clocks.MaxLeap).UnixMilli(), To: p.Latest.Add(clocks.Tolerance).UnixMilli()}
	if p.Latest.IsZero() {
		return nil
	}
	if err := p.deleteLateJoinTokens(ctx, state, c.After); err != nil {
		return err
	}
	if known := p.Scanned.of(state); known.latestTime <= c.After || !c.Due(state) {
		known.latestTime = c.After
		return nil
	}
	_, err := p.Propose(ctx, c)
	if err == nil {
		p.Logger.Warn("a clock was ahead: times in the future were corrected, and OAuth tokens from then were deleted. Service tokens from then keep their expiry: look for late dates in `jeton token list`", "later_than", time.UnixMilli(c.After).UTC())
	}
	return err
}

// deleteLateJoinTokens deletes the join tokens that expire so late that they were created after the time.
func (p purger) deleteLateJoinTokens(ctx context.Context, state *fsm.State, after int64) error {
	for t := range state.JoinTokens() {
		if t.Expires <= after+clocks.MaxJoinTTL.Milliseconds() {
			continue
		}
		if _, err := p.Propose(ctx, &fsm.DeleteJoinToken{ID: t.ID}); err != nil {
			return err
		}
		p.Logger.Warn("a clock was ahead: a join token from then was deleted", "expires", time.UnixMilli(t.Expires).UTC())
	}
	return nil
}

// hasEnded reports whether an OAuth token can be dropped. One that was issued after a leap ends by the clock that
// issued it. Otherwise such tokens would fill their owner's limit while the node holds off.
func (p purger) hasEnded(t *fsm.OAuthToken) bool {
	return t.Until <= p.Reached.UnixMilli() || t.Created > p.Reached.Add(clocks.MaxLeap).UnixMilli() && t.Until <= p.Now.UnixMilli()
}

// overdue returns the commands that drop the expired records, the oldest OAuth tokens first.
func (p purger) overdue(state *fsm.State, inUse func(*fsm.OAuthToken) bool) (commands []*fsm.PurgeExpired) {
	times := fsm.PurgeExpired{
		Now:                    p.Now.UnixMilli(),
		ReplacementPairsBefore: p.Reached.Add(-oauth.RefreshWindow - replacementMargin).UnixMilli(),
		ServiceTokensBefore:    p.Reached.Add(-keptExpired).UnixMilli(),
	}
	records := 0
	commandWithRoom := func() *fsm.PurgeExpired {
		if records%maxPurged == 0 {
			commands = append(commands, new(times))
		}
		records++
		return commands[len(commands)-1]
	}
	// Check all tokens: one without a refresh token expires long before older ones that
	// have one.
	for t := range state.OAuthTokens() {
		if p.hasEnded(t) && !inUse(t) {
			c := commandWithRoom()
			c.OAuthTokens = append(c.OAuthTokens, t.ID)
		}
	}
	for t := range state.ReplacementPairs() {
		if t.At < times.ReplacementPairsBefore {
			c := commandWithRoom()
			c.ReplacementPairs = append(c.ReplacementPairs, t.ID)
		}
	}
	// A restore asks people to rotate the renewable tokens that have expired since the backup, however old that is.
	justRestored := state.Restored() != nil && state.Restored().At >= times.ServiceTokensBefore
	if known := p.Scanned.of(state); known.firstExpiry < times.ServiceTokensBefore {
		known.firstExpiry = math.MaxInt64
		for t := range state.AllServiceTokens() {
			known.firstExpiry = min(known.firstExpiry, cmp.Or(t.Expires, math.MaxInt64))
			if t.Expires != 0 && t.Expires < times.ServiceTokensBefore && (t.Renewal == nil || !justRestored) {
				c := commandWithRoom()
				c.ServiceTokens = append(c.ServiceTokens, fsm.TokenKey{Account: t.Account, Name: t.Name})
			}
		}
	}
	usedBefore := p.Reached.Add(-usedJWTMargin).UnixMilli()
	for u := range state.UsedJWTs() {
		if u.Until < usedBefore {
			c := commandWithRoom()
			c.UsedJWTs = append(c.UsedJWTs, u.Digest)
		}
	}
	return commands
}
