package testkit

import "strings"

// FirstAlarm returns the first line of a log that reports damaged data or a state that differs, or "". A run that
// damages nothing must have no such line.
func FirstAlarm(log string) string {
	for line := range strings.Lines(log) {
		if strings.Contains(line, "is damaged") || ReportsDifference(line) {
			return strings.TrimSpace(line)
		}
	}
	return ""
}

// ReportsDifference reports whether a text says that a node's state differs from the others', or has diverged.
func ReportsDifference(text string) bool {
	return strings.Contains(text, "state differs") || strings.Contains(text, "differs from that of other") || strings.Contains(text, "state has diverged")
}
