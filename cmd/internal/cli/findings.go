package cli

import (
	"fmt"
	"io"
	"time"

	"jeton/internal/text/shell"
	"jeton/ops/finding"
)

// Assess judges facts. The report has local times, and commands that reach the same cluster as this client.
func (c *Client) Assess(facts finding.Facts) finding.Report {
	facts.Now = time.Now()
	return finding.Assess(facts, finding.Style{Command: c.Command, Minute: Minute, Hour: UsedHour})
}

// WriteFindings prints what needs attention, and then the notices.
func WriteFindings(w io.Writer, all finding.List) {
	if len(all.Urgent()) > 0 {
		fmt.Fprint(w, "\nneeds attention:\n")
	}
	for _, f := range all.Urgent() {
		fmt.Fprintf(w, "  %s: %s\n", f.Severity, Visible(f.Title))
		for _, line := range f.Lines() {
			if line != "" && line != f.Title {
				fmt.Fprintf(w, "    %s\n", Visible(line))
			}
		}
		writeRunbook(w, "    ", f)
	}
	for i, f := range all.Of(finding.Notice) {
		if i == 0 {
			fmt.Fprintln(w)
		}
		fmt.Fprintf(w, "note: %s\n", Visible(f.Sentence()))
		writeRunbook(w, "  ", f)
	}
}

// writeRunbook prints a finding's code, as part of the command that explains it. A summary of findings has no code.
func writeRunbook(w io.Writer, indent string, f finding.Finding) {
	if f.Code != "" {
		fmt.Fprintf(w, "%srunbook: %s\n", indent, Visible(shell.Command("jeton docs", f.Code)))
	}
}
