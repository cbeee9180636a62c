package timevalue

import (
	"errors"
	"regexp"
	"strconv"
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

// These match the other forms that commands and the console print.
var (
	clockOnly = regexp.MustCompile(`^\d\d:\d\d(:\d\d)?( \S+)?$`)                   // 14:00 UTC
	clockOn   = regexp.MustCompile(`^(\S+) on (\S+)$`)                             // 14:00 on 2027-06-01
	hourRange = regexp.MustCompile(`^(\S+ +\d\d?:\d\d)-(\d\d:\d\d)$`)              // 2027-06-01 14:00-15:00
	distance  = regexp.MustCompile(`^(in )?(\d+) (min|h|hour|day|year)s?( ago)?$`) // in 5 days, 3 h ago
)

var distanceUnits = map[string]time.Duration{"min": time.Minute, "h": time.Hour, "hour": time.Hour, "day": day, "year": 365 * day}

// ReadTime reads a point in time that a user has typed, or has copied from Jeton's output. A time without a zone is in
// the zone of now. A date alone means the start of that day, and a time of day alone means today.
func ReadTime(text string, now time.Time) (time.Time, error) {
	if text == "now" {
		return now.Truncate(time.Second), nil
	}
	if words := distance.FindStringSubmatch(text); words != nil {
		return readDistance(words, now.Truncate(time.Second))
	}
	if hour := hourRange.FindStringSubmatch(text); hour != nil { // its end looks like an offset
		start, err := readDate(hour[1], now.Location())
		if err == nil && start.Add(time.Hour).Format("15:04") != hour[2] {
			return time.Time{}, errNoHour
		}
		return start, err
	}
	if clockOnly.MatchString(text) {
		text = now.Format(time.DateOnly) + " " + text
	}
	return readDate(clockOn.ReplaceAllString(text, "$2 $1"), now.Location())
}

// readDistance reads the submatches of distance.
func readDistance(words []string, now time.Time) (time.Time, error) {
	ahead, unit, ago := words[1] != "", distanceUnits[words[3]], words[4] != ""
	n, err := strconv.ParseInt(words[2], 10, 64)
	switch {
	case ahead == ago:
		return time.Time{}, errNoTime
	case err != nil || n > int64(longest/unit):
		return time.Time{}, errTooLong
	case ago:
		n = -n
	}
	return now.Add(time.Duration(n) * unit), nil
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
