package cli

import (
	"errors"
	"strings"
	"time"

	"jeton/internal/text/timevalue"
)

// ErrNoSuchDate means that a value has the form of a date, but is not in the calendar.
var ErrNoSuchDate = errors.New("there is no such day or time; the order is year, month, day")

// ParseDate reads a date with an optional time of day. Without a zone, it is in local time.
func ParseDate(text string) (date time.Time, err error) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly} {
		if date, err = time.ParseInLocation(layout, strings.Replace(text, " ", "T", 1), time.Local); err == nil {
			return date, nil
		}
		if strings.HasSuffix(err.Error(), "out of range") {
			return date, ErrNoSuchDate
		}
	}
	return date, err
}

// APITime is the value of a flag with a duration that begins now, such as 90d, or with the date on which it ends.
type APITime string

func (t *APITime) String() string { return string(*t) }

func (t *APITime) Type() string { return "duration" }

func (t *APITime) Set(text string) error {
	_, notDuration := timevalue.Parse("", text)
	switch date, notDate := ParseDate(text); {
	case errors.Is(notDate, ErrNoSuchDate):
		return notDate
	case notDate != nil && notDuration != nil:
		return errors.New("must be a whole number with a unit, such as 90d, 12h or 30m, or a date as YYYY-MM-DD")
	case notDate == nil && !date.After(time.Now()):
		return errors.New("must be in the future, and it is now " + time.Now().Format(time.DateTime))
	}
	*t = APITime(text)
	return nil
}

// Text returns the duration as the API reads it, or "" if the flag was not given.
func (t APITime) Text() string {
	if date, err := ParseDate(string(t)); err == nil {
		return timevalue.Text(date.Sub(time.Now().Truncate(time.Second)))
	}
	return string(t)
}

// Duration returns the time, or 0 if the flag was not given.
func (t APITime) Duration() time.Duration {
	d, _ := timevalue.Parse("", t.Text()) // Set has checked it
	return d
}

// Age is the value of a flag with a duration that ends now. It stores a date as the duration since then.
type Age struct{ *APITime }

func (a Age) Set(text string) error {
	if date, err := ParseDate(text); err == nil {
		if date.After(time.Now()) {
			return errors.New("must be in the past, and it is now " + time.Now().Format(time.DateTime))
		}
		text = timevalue.Text(time.Since(date).Round(time.Second))
	}
	return a.APITime.Set(text)
}
