package timevalue

import (
	"errors"
	"regexp"
	"strings"
	"time"
)

var (
	errNoTime      = errors.New("must be a duration such as 90d or 1h30m, or a time such as 2027-06-01 or 2027-06-01 14:00 +0200")
	errNoSuchDate  = errors.New("names no such day or time; the order is year, month, day")
	errUnknownZone = errors.New("has an unknown time zone: write UTC, or an offset such as +0200")
	errNoHour      = errors.New("could be a range or have an offset: give one time, and put a space before its offset, as in 2027-06-01 14:00 -0500")
)

// layouts has every way to write a date, a time of day and a zone. The layout MST also accepts numbers, so it is last.
var layouts = func() []string {
	all := []string{time.DateOnly}
	for _, clock := range []string{"T15:04:05", "T15:04", " 15:04:05", " 15:04"} {
		for _, zone := range []string{"", "Z07:00", "Z0700", " Z07:00", " Z0700", " Z07", " MST"} {
			all = append(all, time.DateOnly+clock+zone)
		}
	}
	return all
}()

// hourRange matches a last use as commands print it, such as 2027-06-01 14:00-15:00. Its end looks like an offset.
var hourRange = regexp.MustCompile(`^\S+ +\d\d?:\d\d-\d\d:\d\d$`)

// ReadTime reads a point in time that a user has typed, or has copied from Jeton's output. A time without a zone is in
// the zone of now. A date alone means the start of that day.
func ReadTime(text string, now time.Time) (time.Time, error) {
	switch {
	case text == "now":
		return now.Truncate(time.Second), nil
	case hourRange.MatchString(text):
		return time.Time{}, errNoHour
	}
	return readDate(text, now.Location())
}

func readDate(text string, zone *time.Location) (time.Time, error) {
	text = strings.ToUpper(text)
	for _, layout := range layouts {
		t, err := time.ParseInLocation(layout, text, zone)
		switch mismatch, failed := errors.AsType[*time.ParseError](err); {
		case failed && strings.HasSuffix(mismatch.Message, "out of range"):
			return time.Time{}, errNoSuchDate
		case err != nil:
			continue
		case strings.HasSuffix(layout, "MST") && t.Location() != zone && t.Location() != time.UTC:
			return time.Time{}, errUnknownZone // Go would assume the offset 0
		}
		return t, nil
	}
	return time.Time{}, errNoTime
}
