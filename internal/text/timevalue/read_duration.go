package timevalue

import (
	"errors"
	"math/big"
	"regexp"
	"strings"
	"time"
)

const day = 24 * time.Hour

// typedUnits has the units of Elasticsearch, the units of Go, and weeks. Months and years have no fixed length.
var typedUnits = map[string]time.Duration{
	"nanos": time.Nanosecond, "ns": time.Nanosecond,
	"micros": time.Microsecond, "us": time.Microsecond, "µs": time.Microsecond,
	"ms": time.Millisecond, "s": time.Second, "m": time.Minute, "h": time.Hour, "d": day, "w": 7 * day,
}

// durationPart matches a number and its unit, such as the 30m of 1h30m.
var durationPart = regexp.MustCompile(`(\d+(?:\.\d+)?)(\pL+)`)

var (
	errNoDuration = errors.New("must be a duration such as 30s, 1h30m, 90d or 2w")
	errTooLong    = errors.New("is longer than 292 years: give a shorter duration")
	errCapitalM   = errors.New("has the unit M, which could mean minutes or months: write m for minutes, or count in days, such as 30d")
)

// ReadDuration reads a duration that a user has typed, such as 90d, 2w, 1h30m or 1.5h.
func ReadDuration(text string) (time.Duration, error) {
	const maxLength = 100 // bounds the arithmetic that a form can ask of a node
	if text == "" || len(text) > maxLength || durationPart.ReplaceAllString(text, "") != "" {
		return 0, errNoDuration
	}
	sum := new(big.Rat) // exact, and cannot overflow
	for _, part := range durationPart.FindAllStringSubmatch(text, -1) {
		number, isNumber := new(big.Rat).SetString(part[1])
		unit, isUnit := typedUnits[strings.ToLower(part[2])]
		switch {
		case !isNumber || !isUnit:
			return 0, errNoDuration
		case part[2] == "M":
			return 0, errCapitalM
		}
		sum.Add(sum, number.Mul(number, big.NewRat(int64(unit), 1)))
	}
	nanos := new(big.Int).Quo(sum.Num(), sum.Denom())
	if !nanos.IsInt64() {
		return 0, errTooLong
	}
	return time.Duration(nanos.Int64()), nil
}

// APIDuration converts a duration that a user has typed to the grammar of Parse, which the API uses. A string that
// Parse accepts is returned unchanged, so 0, -1 and 6M keep their meanings.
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
