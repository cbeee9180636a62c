// Package finding decides the state of each service, and what needs attention in a cluster. Package ops
// collects the Facts at a node. The console and the commands assess them, each with its own Style, so the same
// facts give the same verdict.
package finding

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"jeton/internal/codes"
)

// Severity says how urgent a finding is.
type Severity = codes.Severity

// The severities.
const Critical, Warning, Notice = codes.Critical, codes.Warning, codes.Notice

// Finding is one thing to look at. Its texts begin in lower case, and have no final period.
type Finding struct {
	Code     string   `json:"code"` // programs rely on the codes, which docs/operate/runbooks.md lists
	Node     string   `json:"node,omitempty"`
	Severity Severity `json:"severity"`
	Title    string   `json:"title"`
	Cause    string   `json:"cause"`
	Remedy   string   `json:"remedy,omitempty"`
	Command  string   `json:"command,omitempty"` // completes Remedy
	// Dismissal says how to end the finding without a repair.
	Dismissal string `json:"dismissal,omitempty"`
	// Effects are further consequences of the same cause.
	Effects  []Effect `json:"effects,omitempty"`
	Services []string `json:"services,omitempty"`
	Page     string   `json:"-"` // the console's page with the details

	state State // what Services become, unless the finding is a notice
	// beyondSample is the number of tokens that this finding counts without naming them.
	beyondSample int
	others       string // the line about the similar findings that Shorten has left out
}

// Effect is a consequence of a finding's cause. It has the code that it would have as a separate finding.
type Effect struct {
	Code string `json:"code"`
	Text string `json:"text"`
}

// MarshalJSON writes the remedy with its command, because the remedy alone is not a whole sentence.
func (f Finding) MarshalJSON() ([]byte, error) {
	type plain Finding
	f.Remedy = f.Advice()
	return json.Marshal(plain(f))
}

// Advice returns the remedy with its command.
func (f Finding) Advice() string { return join(": ", f.Remedy, f.Command) }

// Lines returns the texts below the title, some of which may be empty.
func (f Finding) Lines() []string {
	lines := []string{f.Cause, f.Advice()}
	for _, e := range f.Effects {
		lines = append(lines, e.Text)
	}
	return append(lines, f.Dismissal, f.others)
}

// Sentence returns the finding as one line. It leaves out the title, unless the cause refers to it.
func (f Finding) Sentence() string {
	if f.Code == nodeMissing {
		f.Cause = f.Title + ": " + f.Cause
	}
	return join("; ", f.Lines()...)
}

// List has findings, the most urgent first.
type List []Finding

// Urgent returns the findings that need attention.
func (l List) Urgent() List { return l.where(func(f Finding) bool { return f.Severity != Notice }) }

// Of returns the findings of one severity.
func (l List) Of(s Severity) List { return l.where(func(f Finding) bool { return f.Severity == s }) }

// About returns the findings that concern a service. A node that did not report concerns every service.
func (l List) About(service string) List {
	return l.where(func(f Finding) bool { return f.Code == nodeMissing || slices.Contains(f.Services, service) })
}

func (l List) where(keep func(Finding) bool) List {
	return slices.DeleteFunc(slices.Clone(l), func(f Finding) bool { return !keep(f) })
}

// Tally returns a phrase such as "1 critical problem and 2 warnings", or "" if nothing needs attention.
func (l List) Tally() string {
	var parts []string
	if n := len(l.Of(Critical)); n > 0 {
		parts = append(parts, count(n, "critical problem", "critical problems"))
	}
	if n := len(l.Of(Warning)); n > 0 {
		parts = append(parts, count(n, "warning", "warnings"))
	}
	return strings.Join(parts, " and ")
}

func join(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

func count(n int, singular, plural string) string {
	if n == 1 {
		return "1 " + singular
	}
	return fmt.Sprint(n, " ", plural)
}

// SomeOf lists the first of the names in order, each once.
func SomeOf(names []string) string {
	const shown = 20
	if names = slices.Compact(slices.Sorted(slices.Values(names))); len(names) > shown {
		return fmt.Sprintf("%s, and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}
	return strings.Join(names, ", ")
}
