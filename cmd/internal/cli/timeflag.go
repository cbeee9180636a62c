package cli

import (
	"cmp"
	"errors"
	"time"

	"github.com/spf13/pflag"

	"jeton/internal/text/timevalue"
)

// ParseDate reads a point in time. Without a zone, it is in local time.
func ParseDate(text string) (time.Time, error) { return timevalue.ReadTime(text, time.Now()) }

// APITime is the value of a flag with a duration that begins now, such as 90d, or with the date on which it ends.
type APITime string

func (t *APITime) String() string { return string(*t) }

func (t *APITime) Type() string { return "duration" }

func (t *APITime) Set(text string) error {
	now := time.Now()
	v, err := timevalue.Read(text, now)
	if err != nil {
		return err
	}
	if v.Duration == "" && !v.Time.After(now) {
		return errors.New("must be in the future, and it is now " + now.Format(time.DateTime))
	}
	*t = APITime(cmp.Or(v.Duration, text))
	return nil
}

// Text returns the duration as the API reads it, or "" if the flag was not given.
func (t APITime) Text() string {
	now := time.Now().Truncate(time.Second)
	if date, err := timevalue.ReadTime(string(t), now); err == nil {
		return timevalue.Text(date.Sub(now))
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

// DurationVar is like the DurationVar of pflag, but the flag also takes days and weeks.
func DurationVar(flags *pflag.FlagSet, d *time.Duration, name string, initial time.Duration, usage string) {
	*d = initial
	flags.Var((*duration)(d), name, usage)
}

type duration time.Duration

func (d *duration) String() string { return time.Duration(*d).String() }

func (d *duration) Type() string { return "duration" }

func (d *duration) Set(text string) error {
	length, err := time.ParseDuration(text) // only Go's grammar has signs, and forms such as .5s
	if err != nil {
		length, err = timevalue.ReadDuration(text)
	}
	*d = duration(length)
	return err
}
