package timevalue

import (
	"errors"
	"regexp"
	"strings"
	"time"
)

var (
	// durationPart matches a number and its unit, such as the 30m of 1h30m. The units are those of Elasticsearch,
	// those of Go, and weeks. Months and years have no fixed length.
	durationPart = regexp.MustCompile(`\d+(?:\.\d+)?(?:nanos|micros|[nuµm]?s|[mhdw])`)
	capitalM     = regexp.MustCompile(`\dM(\d|$)`)
	toGoUnits    = strings.NewReplacer("nanos", "ns", "micros", "us")
)

var (
	errNoDuration = errors.New("must be a duration such as 30s, 1h30m, 90d or 2w")
	errTooLong    = errors.New("is longer than 292 years: give a shorter duration")
)

// ErrCapitalM continues a sentence that begins with the name of a duration for which HasCapitalM is true.
var ErrCapitalM = errors.New("has the unit M, which could mean minutes or months: write m for minutes, or count in days, such as 30d")

// ReadDuration reads a duration that a user has typed, such as 90d, 2w, 1h30m or 1.5h.
func ReadDuration(text string) (time.Duration, error) {
	const maxLength = 100 // bounds the work that a form can ask of a node
	lower := strings.ToLower(text)
	switch {
	case text == "" || len(text) > maxLength || durationPart.ReplaceAllString(lower, "") != "":
		return 0, errNoDuration
	case HasCapitalM(text):
		return 0, ErrCapitalM
	}
	d, err := time.ParseDuration(durationPart.ReplaceAllStringFunc(lower, inGoUnits))
	if err != nil { // the syntax is valid, so the sum has overflowed
		return 0, errTooLong
	}
	return d, nil
}

// inGoUnits converts one durationPart for time.ParseDuration. It writes days and weeks as a sum of hours, because
// multiplying a number such as 0.7 would round it.
func inGoUnits(part string) string {
	if number, ok := strings.CutSuffix(part, "d"); ok {
		return strings.Repeat(number+"h", 24)
	}
	if number, ok := strings.CutSuffix(part, "w"); ok {
		return strings.Repeat(number+"h", 7*24)
	}
	return toGoUnits.Replace(part)
}

// APIDuration converts a duration that a user has typed to the grammar of Parse, which the API uses. A string that
// Parse accepts is returned unchanged, so 0 and -1 keep their meanings.
func APIDuration(text string) (string, error) {
	if _, err := Parse("", text); err == nil {
		return text, nil
	}
	d, err := ReadDuration(text)
	if err != nil {
		return "", err
	}
	return Text(d), nil
}
