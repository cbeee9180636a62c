package clustertest

import (
	"bytes"
	"fmt"
	"sync"

	"jeton/fsm"
)

// If the outcome of a proposal may have been dropped, the result is Forgotten. The
// command is then proposed again, and its outcome may be due to the first attempt.

// fillers are enough other proposals to drop the outcomes of all earlier ones.
var fillers = sync.OnceValues(func() ([][]byte, error) {
	var entries [][]byte
	for i := range fsm.Remembered + 1 {
		entry, err := fsm.Encode(fsm.Proposal{
			ID:      fmt.Sprint("another's ", i),
			Seen:    1 << 40,
			Command: &fsm.DeleteServiceToken{Account: "elastic/kibana", Name: "absent"},
		})
		if err != nil {
			return nil, err
		}
		entries = append(entries, entry)
	}
	return entries, nil
})

// ForgetNext delays the next proposal until its outcome would have been dropped. The
// entries in before are applied first: if the proposal itself is among them, it is
// applied twice.
func (w *World) ForgetNext(before func(entry []byte) [][]byte) {
	w.T.Helper()
	w.BeforeCommit = func(entry []byte) {
		w.BeforeCommit = nil
		for _, e := range before(entry) {
			w.add(e)
		}
		w.Forget()
	}
}

// Forget makes every state drop the outcomes of all earlier proposals.
func (w *World) Forget() {
	w.T.Helper()
	entries, err := fillers()
	if err != nil {
		w.T.Fatal(err)
	}
	for _, e := range entries {
		w.add(e)
	}
}

// NotYetCommitted is for ForgetNext: only the second attempt is applied.
func NotYetCommitted([]byte) [][]byte { return nil }

// AlreadyCommitted is for ForgetNext: the entry is applied twice.
func AlreadyCommitted(entry []byte) [][]byte { return [][]byte{bytes.Clone(entry)} }
