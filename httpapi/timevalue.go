package httpapi

import (
	"time"

	"jeton/internal/text/timevalue"
)

// MinTimeout and MaxTimeout limit a request's `timeout`.
const (
	MinTimeout = 100 * time.Millisecond
	MaxTimeout = 5 * time.Minute
)

// timeoutOf returns the time that a request may take: its own `timeout`, else the route's, else
// the server's. -1, which is no limit in Elasticsearch, is MaxTimeout.
func (s *server) timeoutOf(r *request) (time.Duration, error) {
	timeout := s.requestTimeout
	if r.route.timeout > 0 {
		timeout = r.route.timeout
	}
	if text, ok := r.params["timeout"]; ok {
		asked, err := parseTime("timeout", text)
		if err != nil {
			return 0, err
		}
		timeout = asked
		if asked < 0 {
			timeout = MaxTimeout
		}
	}
	return min(max(timeout, MinTimeout), MaxTimeout), nil
}

// parseTime reads a time of a request, such as `30s`; name is for the error.
func parseTime(name, text string) (time.Duration, error) {
	d, err := timevalue.Parse(name, text)
	if err != nil {
		return 0, illegalArgument("%s", err)
	}
	return d, nil
}
