package timevalue

import (
	"errors"
	"strings"
	"time"

	"jeton/internal/text/spelling"
)

const instantForm = "a date, a time and a zone, such as 2027-06-01T12:00:00Z"

// ParseInstant reads a time in the format of RFC 3339, and returns it in UTC. It refuses the zero times of Go and
// Unix, because a program that sends those has forgotten to set a value.
func ParseInstant(text string) (time.Time, error) {
	const lastYear = 9999 // of RFC 3339
	t, err := time.Parse(time.RFC3339, strings.ToUpper(strings.Replace(text, " ", "T", 1)))
	if t = t.UTC(); err != nil || t.Unix() <= 0 || t.Year() > lastYear {
		return time.Time{}, errors.New(strings.TrimSuffix("must have "+instantForm+"; "+spelling.Common(text), "; "))
	}
	return t, nil
}

// ParseDeadline is ParseInstant for what a person types, which may also be a duration that begins now.
func ParseDeadline(text string, now time.Time) (time.Time, error) {
	if t, err := ParseInstant(text); err == nil {
		return t, nil
	}
	d, err := Parse("", text)
	switch {
	case err != nil || d < time.Second:
		return time.Time{}, errors.New("must be a duration such as 90m, 4h or 7d, or have " + instantForm)
	case strings.HasSuffix(text, "M"):
		return time.Time{}, errors.New("has the unit M, which could mean minutes or months: write m for minutes, or count in days, such as 30d")
	}
	return now.Add(d).UTC().Truncate(time.Second), nil
}

// InstantText writes a time as ParseInstant reads it, without rounding.
func InstantText(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
