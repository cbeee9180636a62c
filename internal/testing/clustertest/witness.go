package clustertest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"jeton/auth/audit"
)

// Witness is a node's audit log. Its events count as logged, so every test also searches
// them for secrets.
type Witness struct {
	world *World

	mu     sync.Mutex
	events []audit.Event
	// awaited is the action after whose next grant then runs.
	awaited string
	then    func()
}

// AfterGranting runs f once, as soon as a caller has been granted the action. The caller's operation waits for f.
func (w *Witness) AfterGranting(action string, f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.awaited, w.then = action, f
}

// Wants implements auth.Auditor.
func (*Witness) Wants(audit.Kind) bool { return true }

// Latest implements auth.Auditor.
func (*Witness) Latest() ([]audit.Entry, error) { return nil, nil }

// Record implements auth.Auditor.
func (w *Witness) Record(e audit.Event) {
	text, err := json.Marshal(e)
	if err != nil {
		w.world.T.Error(err)
	}
	_, _ = w.world.Write(append(text, '\n'))
	if then := w.add(e); then != nil {
		then()
	}
}

// add stores the event, and returns the function that has waited for it, if any.
func (w *Witness) add(e audit.Event) (then func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.events = append(w.events, e)
	if e.Kind == audit.AccessGranted && e.Action == w.awaited {
		then, w.then = w.then, nil
	}
	return then
}

// Recorded returns the events since its last call, each in a few words.
func (w *Witness) Recorded() (events []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range w.events {
		events = append(events, inWords(e))
	}
	w.events = nil
	return events
}

func inWords(e audit.Event) string {
	words := []string{e.Kind.String(), e.User.Name}
	if e.Kind == audit.SecurityConfigChange {
		words = []string{e.User.Name, e.Change.Name, strings.Join(e.Change.Path, ".")}
		for _, f := range e.Change.Fields {
			words = append(words, fmt.Sprintf("%s=%v", f.Name, f.Value))
		}
		if e.Change.Outcome != audit.Success {
			words = append(words, string(e.Change.Outcome))
		}
	}
	if e.RunAs.Name != "" {
		words = append(words, "as "+e.RunAs.Name)
	}
	if e.RunBy.Name != "" {
		words = append(words, "run by "+e.RunBy.Name)
	}
	if e.Authentication.TokenName != "" {
		words = append(words, "token "+e.Authentication.TokenName)
	}
	if e.Realm != "" {
		words = append(words, "at "+e.Realm)
	}
	if e.Action != "" {
		words = append(words, strings.TrimPrefix(e.Action, "cluster:admin/xpack/"))
	}
	return strings.Join(words, " ")
}

// Expect checks the events since the last call of Recorded or Expect.
func (w *Witness) Expect(want ...string) {
	w.world.T.Helper()
	if got := w.Recorded(); !slices.Equal(got, want) {
		w.world.T.Errorf("events\n  %s\nwant\n  %s", strings.Join(got, "\n  "), strings.Join(want, "\n  "))
	}
}
