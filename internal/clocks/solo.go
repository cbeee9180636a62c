package clocks

import (
	"fmt"
	"log/slog"
	"time"

	"jeton/internal/integrity"
)

const (
	// MaxLeap is the largest step of its clock that a lone node believes at once. It is longer than a restart, and
	// shorter than the time for which a used JWT is kept after its expiry.
	MaxLeap = 5 * time.Minute
	// MaxJoinTTL is the longest life of a join token. One that expires later is from a clock that was ahead.
	MaxJoinTTL = 30 * 24 * time.Hour
	// holdOff is how long a lone node must run before it believes a larger step. Somebody should have looked by then.
	holdOff = 24 * time.Hour
	// saveInterval must be well below MaxLeap.
	saveInterval = time.Minute
)

// solo is the time that a node has reached if no other can check its clock. Such a node cannot tell a wrong date
// from a long downtime. So after a leap, its previous clock runs on for holdOff.
type solo struct {
	reached time.Time // an origin
	// claimed is the earliest origin that the machine's clock has had during the hold. A further leap is therefore
	// not believed together with the first.
	claimed time.Time
	holdEnd time.Duration // on the boot clock; 0: there is no hold
	saved   time.Time
}

func (s *solo) observe(own time.Time, boot time.Duration, log *slog.Logger) {
	if s.holdEnd != 0 {
		if s.claimed = earlier(s.claimed, own); boot >= s.holdEnd {
			s.reached = s.claimed
		}
	}
	switch leap := own.Sub(s.reached); {
	case leap.Abs() <= MaxLeap:
		if s.holdEnd != 0 {
			log.Info("this node purges by its own clock again")
		}
		s.reached, s.holdEnd = own, 0
	case boot >= s.holdEnd:
		s.claimed, s.holdEnd = own, boot+holdOff
		log.Warn(holdText("this node", leap, holdOff))
	}
}

// Hold says that the node with that name does not believe its clock yet, and what to do. It is empty if it does.
func (c *Clock) Hold(name string) string {
	v := c.view.Load()
	if v.holdEnd == 0 {
		return ""
	}
	return holdText(name, c.origin().Sub(v.reached), max(0, v.holdEnd-c.cfg.Boot()))
}

func holdText(who string, leap, left time.Duration) string {
	what := "was down for " + roughly(leap) + ", or its clock has leaped ahead. No other node can check the date, so it keeps what has expired since"
	if leap < 0 {
		what = "finds its clock set back by " + roughly(leap.Abs()) + ". No other node can check the date, so it keeps the later times in its records"
	}
	return fmt.Sprintf("%s %s for another %s. If the date is wrong, correct it", who, what, roughly(left))
}

// stored is the file. Its times are those of the moment when it was written, so downtime does not count.
type stored struct {
	Reached    time.Time `json:"reached"`
	Claimed    time.Time `json:"claimed,omitzero"`
	HoldMillis int64     `json:"hold_left_in_millis,omitempty"`
}

// load treats a damaged file like a missing one, because a node must start all the same.
func (c *Clock) load() solo {
	file, err := integrity.ReadJSON[stored](c.cfg.File)
	if err != nil || file.Reached.IsZero() {
		file = stored{Reached: c.cfg.LastRun.Round(0)}
	}
	boot := c.cfg.Boot()
	s := solo{reached: file.Reached.Add(-boot)}
	if file.HoldMillis > 0 {
		s.claimed, s.holdEnd = file.Claimed.Add(-boot), boot+time.Duration(file.HoldMillis)*time.Millisecond
	}
	return s
}

func (c *Clock) save() {
	s, boot := &c.solo, c.cfg.Boot()
	if time.Since(s.saved) < saveInterval {
		return
	}
	s.saved = time.Now()
	file := stored{Reached: s.reached.Add(boot).UTC()}
	if s.holdEnd != 0 {
		file.Claimed, file.HoldMillis = s.claimed.Add(boot).UTC(), (s.holdEnd - boot).Milliseconds()
	}
	if err := integrity.WriteJSON(c.cfg.File, file); err != nil {
		c.cfg.Logger.Warn("cannot save the time that this node has reached; trying again", "error", err)
	}
}
