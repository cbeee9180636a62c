package service

import (
	"cmp"
	"strings"
	"time"

	"jeton/internal/text/timevalue"
)

// ParseOutage reads the Outage of a Service, and reports whether it is valid. It reads the unit M as minutes,
// because stored services may have it.
func ParseOutage(text string) (time.Duration, bool) {
	d, err := timevalue.Parse("outage", cmp.Or(strings.ToLower(text), "0"))
	return d, err == nil && d >= 0 && d <= 24*time.Hour
}
