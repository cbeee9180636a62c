package timevalue

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestTimeValues(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "-1": -1, "1nanos": 1, "2micros": 2 * time.Microsecond, "500ms": 500 * time.Millisecond,
		"30s": 30 * time.Second, "5m": 5 * time.Minute, "1h": time.Hour, "2d": 48 * time.Hour, "30S": 30 * time.Second,
		"1000000000d": 1<<63 - 1,
	} {
		if got, err := Parse("timeout", text); err != nil || got != want {
			t.Errorf("%s: %v %v", text, got, err)
		}
	}
	for _, text := range []string{"", "s", "1", "1.5s", "-5s", "+5s", "1 s", "s1", "1x", "99999999999999999999s"} {
		if got, err := Parse("timeout", text); err == nil {
			t.Errorf("%q was taken as %v", text, got)
		}
	}
}

func TestAFormattedTimeIsParsedAgain(t *testing.T) {
	for d, want := range map[time.Duration]string{
		-1: "-1", 0: "0s", 1: "1nanos", 1500 * time.Millisecond: "1500ms", 60 * time.Second: "1m", 90 * time.Minute: "90m", 48 * time.Hour: "2d",
	} {
		if got := Text(d); got != want {
			t.Errorf("%s is written as %s, want %s", d, got, want)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		unit := rapid.SampledFrom(timeUnits).Draw(t, "unit").length
		d := time.Duration(rapid.Int64Range(0, int64(1<<63-1)/int64(unit)).Draw(t, "number")) * unit
		if got, err := Parse("x", Text(d)); err != nil || got != d {
			t.Fatalf("%d was written as %s and read as %d, %v", d, Text(d), got, err)
		}
	})
}
