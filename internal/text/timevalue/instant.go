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

// InstantText writes a time as ParseInstant reads it, without rounding.
func InstantText(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
