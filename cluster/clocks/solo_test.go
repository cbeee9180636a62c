package clocks

import (
	"testing"
	"time"
)

func TestALoneNodeBelievesALeapAfterADayButNotASecondOneWithIt(t *testing.T) {
	began := time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)
	afterDowntime, wrong := began.Add(time.Hour), began.AddDate(1, 0, 0)
	s := solo{reached: began}
	for _, step := range []struct {
		what         string
		boot         time.Duration
		own, reached time.Time
	}{
		{"after an hour of downtime", time.Minute, afterDowntime, began},
		{"when the date leaps near the end of the hold", holdOff, wrong, began},
		{"at the end of the hold", holdOff + time.Minute, wrong, afterDowntime},
		{"near the end of the second hold", 2 * holdOff, wrong, afterDowntime},
		{"at its end", 2*holdOff + time.Minute, wrong, wrong},
	} {
		if s.observe(step.own, step.boot); !s.reached.Equal(step.reached) {
			t.Errorf("%s, the node has reached %s, want %s", step.what, s.reached, step.reached)
		}
	}
	if s.holdEnd != 0 {
		t.Error("the node still holds off")
	}
}

func TestABriefLeapBackDuringAHoldIsNeverBelieved(t *testing.T) {
	began := time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)
	afterDowntime, wrong := began.Add(time.Hour), began.AddDate(-1, 0, 0)
	for _, at := range []time.Duration{time.Hour, holdOff} {
		s := solo{reached: began}
		for boot := time.Duration(0); boot < 3*holdOff; boot += time.Hour {
			own := afterDowntime
			if boot == at {
				own = wrong
			}
			if s.observe(own, boot); s.reached.Before(began) {
				t.Fatalf("after %s, the node believes the leap that came after %s", boot, at)
			}
		}
		if !s.reached.Equal(afterDowntime) {
			t.Errorf("the node has reached %s, want %s", s.reached, afterDowntime)
		}
	}
}
