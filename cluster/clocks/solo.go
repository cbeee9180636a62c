package clocks

import (
	"fmt"
	"slices"
	"time"

	"jeton/internal/codes"
	"jeton/internal/integrity"
)

const (
	// MaxLeap is the largest step of the time that a node believes at once. It is longer than a restart, and
	// shorter than the time for which a used JWT is kept after its expiry.
	MaxLeap = 5 * time.Minute
	// MaxJoinTTL is the longest life of a join token. One that expires later is from a clock that was ahead.
	MaxJoinTTL = 30 * 24 * time.Hour
	// holdOff is how long a node must run before it believes a larger step. Somebody should have looked by then.
	holdOff = 24 * time.Hour
	// ordinaryDowntime is the longest gap at a start that is more likely downtime than a wrong date. Expired
	// service tokens are kept that long, so even a mistake would delete no valid service token.
	ordinaryDowntime = 7 * 24 * time.Hour
	// saveInterval must be well below MaxLeap.
	saveInterval = time.Minute
)

// solo is the time that a node believes. Neither a lone node nor a whole cluster can tell a wrong date
// from a long downtime. So after a leap, the previous clock runs on for holdOff.
type solo struct {
	reached time.Time // an origin
	// claimed is the earliest origin that the observed clock has had during the hold. A further leap is therefore
	// not believed together with the first.
	claimed time.Time
	holdEnd time.Duration // on the boot clock; 0: there is no hold
	saved   time.Time
	guessed bool // reached is only Config.LastRun, so it is neither saved nor sent to other nodes
	// jumped means that the clock has leaped while the node ran, so downtime does not explain the hold.
	jumped   bool
	observed time.Time // the previous origin; zero after a start
}

func (s *solo) observe(own time.Time, boot time.Duration) {
	s.guessed = false
	// A leap back, or the end of such a leap, starts a new hold. The earliest origin would otherwise be believed.
	if step := own.Sub(s.claimed); step < -MaxLeap || step > MaxLeap && s.claimed.Before(s.reached) {
		s.holdEnd = 0
	}
	if s.holdEnd != 0 {
		if s.claimed = earlier(s.claimed, own); boot >= s.holdEnd {
			s.reached = s.claimed
		}
	}
	switch leap := own.Sub(s.reached); {
	case leap.Abs() <= MaxLeap:
		s.reached, s.holdEnd = own, 0
	case boot >= s.holdEnd:
		s.claimed, s.holdEnd = own, boot+holdOff
	}
	stepped := !s.observed.IsZero() && own.Sub(s.observed).Abs() > MaxLeap
	s.jumped, s.observed = s.holdEnd != 0 && (s.jumped || stepped), own
}

// follow observes the time that a majority has reached. believed has the times that the voters believe.
func (s *solo) follow(v view, believed []time.Time, boot time.Duration) {
	if s.guessed { // a node that joins during a hold must hold off too
		s.reached, s.guessed = v.reached, false
		if len(believed) > 0 {
			s.reached = slices.MaxFunc(believed, time.Time.Compare)
		}
	}
	if !v.settled && v.reached.Before(s.reached.Add(-MaxLeap)) {
		return // a minority must not set the time back
	}
	// If a voter believes this time already, then nothing has leaped: this node was down.
	if slices.ContainsFunc(believed, func(t time.Time) bool { return t.Sub(v.reached).Abs() <= MaxLeap }) {
		s.reached, s.holdEnd = v.reached, 0
	}
	s.observe(v.reached, boot)
}

// Hold says that the node with that name does not believe a leap yet, and what to do. It is zero without a hold.
func (c *Clock) Hold(name string) codes.Problem {
	v := c.view.Load()
	if v.holdEnd == 0 {
		return codes.Problem{}
	}
	leap := v.reached.Sub(v.believed)
	var what string
	switch {
	case v.alone && leap < 0:
		what = "%s finds its clock set back by %s. No other node can check the date, so it keeps the later times in its records"
	case v.alone:
		what = "%s was down for %s, or its clock has leaped ahead. No other node can check the date, so it keeps what has expired since"
	case leap < 0:
		what = "%s finds the voters' clocks set back by %s. Their time server may be wrong, so it keeps the later times in its records"
	default:
		what = "%s finds that the cluster was down for %s, or that the voters' clocks have leaped ahead, so it delays purging expired records"
	}
	cause := fmt.Sprintf(what+" for another %s", name, roughly(leap.Abs()), roughly(max(0, v.holdEnd-c.cfg.Boot())))
	p := codes.ProblemClockLeap.At(name, cause, "if the date is wrong, correct it")
	if !v.jumped && leap > 0 && leap <= ordinaryDowntime {
		p.Severity, p.Title = codes.Notice, "the cluster was down, or its clocks jumped"
	}
	return p
}

func (c *Clock) logHold() {
	if warning := c.Hold("this node").String(); warning != "" {
		c.cfg.Logger.Warn(warning)
	} else {
		c.cfg.Logger.Info("this node has resumed purging expired records")
	}
}

// stored is the file. Its times are those of the moment when it was written, so downtime does not count.
type stored struct {
	Reached    time.Time `json:"reached"`
	Claimed    time.Time `json:"claimed,omitzero"`
	HoldMillis int64     `json:"hold_left_in_millis,omitempty"`
	Jumped     bool      `json:"jumped,omitempty"`
}

// load treats a damaged file like a missing one, because a node must start all the same.
func (c *Clock) load() solo {
	file, err := integrity.ReadJSON[stored](c.cfg.File)
	guessed := err != nil || file.Reached.IsZero()
	if guessed {
		file = stored{Reached: c.cfg.LastRun.Round(0)}
	}
	boot := c.cfg.Boot()
	s := solo{reached: file.Reached.Add(-boot), guessed: guessed, jumped: file.Jumped}
	if file.HoldMillis > 0 {
		s.claimed, s.holdEnd = file.Claimed.Add(-boot), boot+time.Duration(file.HoldMillis)*time.Millisecond
	}
	return s
}

func (c *Clock) save() {
	s := &c.solo
	if s.guessed || time.Since(s.saved) < saveInterval {
		return
	}
	s.saved = time.Now()
	if err := c.write(*s); err != nil {
		c.cfg.Logger.Warn("cannot save the time that this node has reached; trying again", "error", err)
	}
}

func (c *Clock) write(s solo) error {
	boot := c.cfg.Boot()
	file := stored{Reached: s.reached.Add(boot).UTC(), Jumped: s.jumped}
	if s.holdEnd != 0 {
		file.Claimed, file.HoldMillis = s.claimed.Add(boot).UTC(), (s.holdEnd - boot).Milliseconds()
	}
	return integrity.WriteJSON(c.cfg.File, file)
}
