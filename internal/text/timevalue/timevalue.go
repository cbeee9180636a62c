// Package timevalue reads and writes times as Elasticsearch does: `500ms`, `30s`, `1d`.
//
// The functions named Parse have the grammars of the API and of files. The functions named Read accept those and many
// more forms, and are for what a user types into a command or the console.
package timevalue

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// timeUnits are Elasticsearch's units. A unit comes before the ones that it ends with.
var timeUnits = []struct {
	suffix string
	length time.Duration
}{
	{"nanos", time.Nanosecond},
	{"micros", time.Microsecond},
	{"ms", time.Millisecond},
	{"s", time.Second},
	{"m", time.Minute},
	{"h", time.Hour},
	{"d", 24 * time.Hour},
}

// Text formats a duration for Parse, in the largest unit that gives a whole
// number.
func Text(d time.Duration) string {
	switch {
	case d < 0:
		return "-1"
	case d == 0:
		return "0s"
	}
	unit := timeUnits[0]
	for _, larger := range timeUnits[1:] {
		if d%larger.length == 0 {
			unit = larger
		}
	}
	return strconv.FormatInt(int64(d/unit.length), 10) + unit.suffix
}

// Parse parses a whole number with a unit (`500ms`, `30s`, `1d`), 0, or -1. Longer
// times than the longest Duration are reduced to it. It refuses the unit M.
func Parse(name, text string) (time.Duration, error) {
	if HasCapitalM(text) {
		return 0, fmt.Errorf("[%s] %w", name, ErrCapitalM)
	}
	switch text {
	case "0":
		return 0, nil
	case "-1":
		return -1, nil
	}
	for _, unit := range timeUnits {
		digits, ok := strings.CutSuffix(strings.ToLower(text), unit.suffix)
		if !ok {
			continue
		}
		n, err := strconv.ParseUint(digits, 10, 63)
		if err != nil {
			break
		}
		const longest = time.Duration(1<<63 - 1)
		if n > uint64(longest/unit.length) {
			return longest, nil
		}
		return time.Duration(n) * unit.length, nil
	}
	return 0, fmt.Errorf("failed to parse setting [%s] with value [%s] as a time value: "+
		"a whole number with one of the units [nanos, micros, ms, s, m, h, d] is needed, as in [30s]", name, text)
}

// HasCapitalM reports whether a duration has the unit M. Elasticsearch reads it as minutes, but people write it for
// months.
func HasCapitalM(text string) bool { return capitalM.MatchString(text) }
