package timevalue

import (
	"errors"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

var (
	summer = time.FixedZone("CEST", 2*60*60)
	noon   = time.Date(2027, 5, 1, 12, 0, 0, 0, summer)
)

func TestTypedDurationsBecomeThoseOfTheAPI(t *testing.T) {
	for text, want := range map[string]string{
		"2w": "14d", "1h30m": "90m", "1.5h": "90m", "1w2d": "9d", "2W": "14d", "1h0m1s": "3601s", "010m0s": "10m", "1.5µs": "1500nanos", "0w": "0s",
		"0.7d": "1008m", "0.1w": "1008m", "1ms2micros3nanos": "1002003nanos",
		"24h": "24h", "900MS": "900MS", "0": "0", "-1": "-1", "1000000000d": "1000000000d",
	} {
		if got, err := Read(text, noon); err != nil || got.Duration != want {
			t.Errorf("%s is read as %+v, %v, want %s", text, got, err, want)
		}
	}
}

func TestADateIsReadWithOrWithoutItsTimeAndZone(t *testing.T) {
	for want, texts := range map[string][]string{
		"2027-05-31T22:00:00Z": {"2027-06-01"},
		"2027-06-01T12:00:00Z": {
			"2027-06-01 14:00", "2027-06-01T14:00", "2027-06-01 14:00:00", "2027-06-01T12:00:00Z", "2027-06-01t12:00z",
			"2027-06-01 12:00 UTC", "2027-06-01 12:00:00 UTC", "2027-06-01 14:00 CEST", "2027-06-01 15:00 +03", "2027-06-01 17:30 +0530",
			"2027-06-01 14:00:00 +0200", "2027-06-01T14:00:00+0200", "2027-06-01 07:00 -05:00", "2027-06-01T07:00-05:00", "2027-06-01 07:00:00-05:00",
		},
		"2027-05-01T10:00:00Z": {"now"},
	} {
		for _, text := range texts {
			if got, err := Read(text, noon); err != nil || InstantText(got.Time) != want {
				t.Errorf("%s is read as %+v, %v, want %s", text, got, err, want)
			}
		}
	}
}

func TestNonsenseIsRefusedWithItsReason(t *testing.T) {
	for want, texts := range map[error][]string{
		errNoTime:      {"", "10", "w", "1h30", "1h 30m", "-2w", "1y", "6mo", "1e3s", "1,5h", "P1D", "never", "5 days", "14:00", "06/01/2027", "2027-06-01-05:00", "1798761600"},
		errTooLong:     {"15251w", "15000w15000w", "99999999999999999999s"},
		ErrCapitalM:    {"6M", "1h30M", "1.5M", "6M2w"},
		errNoSuchDate:  {"2027-02-30", "2027-13-01 12:00 UTC", "2027-06-01 25:00", "2027-06-01 14:00 +9900"},
		errUnknownZone: {"2027-06-01 14:00 PST", "2027-06-01 14:00 GMT+2"},
		errNoHour:      {"2027-06-01 14:00-05:00", "2027-06-01 14:00-15:00"},
	} {
		for _, text := range texts {
			if got, err := Read(text, noon); !errors.Is(err, want) {
				t.Errorf("%q is read as %+v, %v, want: %v", text, got, err, want)
			}
		}
	}
}

// earlierDate is how the flags of release 0.8.0 read a date.
func earlierDate(text string) (time.Time, bool) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly} {
		if date, err := time.ParseInLocation(layout, strings.Replace(text, " ", "T", 1), summer); err == nil {
			return date, true
		}
	}
	return time.Time{}, false
}

// earlierDeadline is how release 0.8.0 read the expiry of a rule.
func earlierDeadline(text string) (time.Time, bool) {
	if t, err := ParseInstant(text); err == nil {
		return t, true
	}
	d, err := Parse("", text)
	return noon.Add(d).Truncate(time.Second), err == nil && d >= time.Second && !strings.HasSuffix(text, "M")
}

func TestEveryEarlierValueKeepsItsMeaning(t *testing.T) {
	dates := rapid.StringMatching(`(0001|1970|2027|9999)-(0[1-9]|12)-[0-2][1-8]([Tt ][01]?\d:[0-5]\d(:[0-5]\d([.,]\d{1,10})?)?([Zz]|[+-][01]\d:[03]0)?)?`)
	durations := rapid.StringMatching(`0|-1|\d{1,19}(?i:nanos|micros|ms|s|m|h|d)`)
	rapid.Check(t, func(t *rapid.T) {
		for _, text := range rapid.SliceOfN(rapid.OneOf(dates, durations), 50, 50).Draw(t, "texts") {
			got, err := Read(text, noon)
			if want, accepted := earlierDate(text); accepted && (err != nil || got.Duration != "" || !got.Time.Equal(want)) {
				t.Fatalf("the date %s is read as %+v, %v, want %s", text, got, err, want)
			}
			if _, refused := Parse("", text); refused == nil && (err != nil || got.Duration != text) {
				t.Fatalf("the duration %s is read as %+v, %v", text, got, err)
			}
			deadline, err := ReadDeadline(text, noon)
			if want, accepted := earlierDeadline(text); accepted && (err != nil || !deadline.Equal(want)) {
				t.Fatalf("the expiry %s is read as %s, %v, want %s", text, deadline, err, want)
			}
		}
	})
}

func TestADurationThatGoPrintsIsReadAgain(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := time.Duration(rapid.Int64Min(0).Draw(t, "nanos"))
		if got, err := ReadDuration(d.String()); err != nil || got != d {
			t.Fatalf("%s is read as %s, %v", d, got, err)
		}
	})
}
