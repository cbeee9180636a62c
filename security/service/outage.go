package service

import (
	"cmp"
	"time"

	"jeton/internal/text/timevalue"
)

// ParseOutage reads the Outage of a Service, and reports whether it is valid.
func ParseOutage(text string) (time.Duration, bool) {
	d, err := timevalue.Parse("outage", cmp.Or(text, "0"))
	return d, err == nil && d >= 0 && d <= 24*time.Hour
}
