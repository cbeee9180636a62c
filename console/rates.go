package console

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// Rates counts the authentications at this node in the last minutes.
type Rates struct {
	mu    sync.Mutex
	slots [slotCount]slot // a ring
}

const (
	slotTime  = 5 * time.Second
	slotCount = 60
)

type slot struct {
	number            int64 // time divided by slotTime
	accepted, refused int
}

// Note counts an authentication.
func (r *Rates) Note(now time.Time, accepted bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	number := now.UnixNano() / int64(slotTime)
	s := &r.slots[number%slotCount]
	if s.number != number {
		*s = slot{number: number}
	}
	if accepted {
		s.accepted++
	} else {
		s.refused++
	}
}

// rates are numbers per second, the oldest first. The present slot, which is not complete, is left out.
type rates struct{ Accepted, Refused series }

type series []float64

func (r *Rates) last(now time.Time) *rates {
	r.mu.Lock()
	defer r.mu.Unlock()
	present := now.UnixNano() / int64(slotTime)
	var all rates
	for number := present - slotCount + 1; number < present; number++ {
		s := r.slots[number%slotCount]
		if s.number != number {
			s = slot{}
		}
		all.Accepted = append(all.Accepted, float64(s.accepted)/slotTime.Seconds())
		all.Refused = append(all.Refused, float64(s.refused)/slotTime.Seconds())
	}
	return &all
}

// Now is the mean of the last half minute, so that it does not flicker.
func (s series) Now() string { return rate(s[len(s)-6:].mean()) }

// Max is the highest value.
func (s series) Max() string { return rate(slices.Max(s)) }

func (s series) mean() float64 {
	sum := 0.0
	for _, v := range s {
		sum += v
	}
	return sum / float64(len(s))
}

func rate(perSecond float64) string {
	switch {
	case perSecond >= 100 || perSecond == 0:
		return fmt.Sprintf("%.0f", perSecond)
	case perSecond < 0.1:
		return "<0.1"
	}
	return fmt.Sprintf("%.1f", perSecond)
}

// Bars are the heights of the values, from 0 to 32.
func (s series) Bars() []float64 {
	bars, top := make([]float64, len(s)), max(slices.Max(s), 1)
	for i, v := range s {
		bars[i] = 32 * v / top
	}
	return bars
}
