package testkit

import "strings"

// FirstAlarm returns the first line of a log that reports damaged data or a state that differs, or "". A run that
// damages nothing must have no such line.
func FirstAlarm(log string) string {
	for line := range strings.Lines(log) {
		// Members say "is damaged or empty" of any node that has yet to join, which is true of a new one.
		if strings.Count(line, "is damaged") > strings.Count(line, "is damaged or empty") || ReportsDifference(line) {
			return strings.TrimSpace(line)
		}
	}
	return ""
}

// ReportsDifference reports whether a text says that a node's state differs from the others', or has diverged.
func ReportsDifference(text string) bool {
	return strings.Contains(text, "state differs") || strings.Contains(text, "differs from that of other") || strings.Contains(text, "state has diverged")
}
