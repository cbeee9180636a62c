package cli

import (
	"slices"
	"sync"
)

// nodeWarnings prints the warnings and notes that nodes send with their responses. A command can make many changes at
// the same time, and each may get the same warning.
type nodeWarnings struct {
	p *Program

	mu      sync.Mutex
	printed []string
}

func (w *nodeWarnings) print(label, warning string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if warning != "" && !slices.Contains(w.printed, warning) {
		w.printed = append(w.printed, warning)
		w.p.Notef("%s: %s", label, warning)
	}
}

// WarnIncomplete prints a node's reasons why a list may lack something.
func (p *Program) WarnIncomplete(reasons []string) {
	for _, reason := range reasons {
		p.Notef("warning: the list may be incomplete: %s", Visible(reason))
		p.MarkLimited()
	}
}
