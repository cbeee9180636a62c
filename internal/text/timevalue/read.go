package timevalue

import (
	"errors"
	"time"
)

// Value is what a user has typed into a flag or a field that takes a duration or a point in time.
type Value struct {
	Duration string // as APIDuration returns it, or "" for a point in time
	Time     time.Time
}

// Read accepts the forms of both APIDuration and ReadTime. Its errors, like theirs, continue a sentence that begins with
// the name of the flag or field.
func Read(text string, now time.Time) (Value, error) {
	if duration, err := APIDuration(text); !errors.Is(err, errNoDuration) {
		return Value{Duration: duration}, err
	}
	t, err := ReadTime(text, now)
	return Value{Time: t}, err
}

// ReadDeadline reads the expiry of a rule, and returns it in UTC. A duration begins now.
func ReadDeadline(text string, now time.Time) (time.Time, error) {
	v, err := Read(text, now)
	if err != nil {
		return time.Time{}, err
	}
	if v.Duration != "" {
		d, err := v.length()
		if err != nil {
			return time.Time{}, err
		}
		if d < time.Second {
			return time.Time{}, errors.New("must be at least 1s, or a time such as 2027-06-01 14:00")
		}
		v.Time = now.Add(d).Truncate(time.Second)
	}
	if v.Time, err = ParseInstant(InstantText(v.Time)); err != nil {
		return time.Time{}, errors.New("must be in the years 1970 to 9999")
	}
	return v.Time, nil
}

// ReadPast reads a limit of a search. A duration ends now.
func ReadPast(text string, now time.Time) (time.Time, error) {
	v, err := Read(text, now)
	if err != nil || v.Duration == "" {
		return v.Time, err
	}
	d, err := v.length()
	return now.Add(-d), err
}

// length returns the duration. It refuses -1.
func (v Value) length() (time.Duration, error) {
	d, err := Parse("", v.Duration)
	if d < 0 {
		return 0, errNoTime
	}
	return d, err
}
