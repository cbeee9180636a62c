//go:build linux

package faults

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	"jeton/internal/testing/history"
)

// restorer is the client that restores backups.
const restorer = "restorer"

// eras count restores. A new era begins when a restore starts, and another when it ends. What a
// client knows about the records that it created only holds within one era.
type eras struct {
	mu  sync.RWMutex
	now int // odd while a restore is under way
}

func (e *eras) current() int {
	e.mu.RLock()
	defer e.mu.RUnlock()
	return e.now
}

// within calls does if the era has not ended. The era cannot end meanwhile.
func (e *eras) within(era int, does func()) bool {
	e.mu.RLock()
	defer e.mu.RUnlock()
	if era == e.now {
		does()
	}
	return era == e.now
}

// sure reports whether what was created in the era must still exist.
func (e *eras) sure(era int) bool { return era%2 == 0 && era == e.current() }

// change calls does and begins the next era.
func (e *eras) change(does func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.now++
	does()
}

// saved is a backup.
type saved struct {
	id   string
	data []byte
}

// save saves a backup at a node.
func (t *traffic) save(at *process) (saved, history.Outcome) {
	b := saved{id: fmt.Sprintf("backup%d", t.keys.Add(1))}
	call := t.recorder.Begin(history.Op{Kind: history.Save, Key: b.id, Client: restorer, Node: at.name})
	r := request{node: at, path: "/_jeton/backup"}
	a := r.send(context.Background())
	b.data = a.body
	outcome := t.outcomeOf(r, a)
	call.Finish(outcome)
	return b, outcome
}

// restore restores a backup. If the outcome is unknown, it repeats the request at any of the
// nodes, as the response says.
func (t *traffic) restore(b saved, at ...*process) history.Outcome {
	var call *history.Call
	t.eras.change(func() {
		call = t.recorder.Begin(history.Op{Kind: history.Restore, Key: b.id, Client: restorer})
	})
	id := fmt.Sprintf("restore%d", t.keys.Add(1))
	outcome := history.CannotKnow
	for range 20 {
		r := request{node: at[rand.IntN(len(at))], method: http.MethodPost, path: "/_jeton/backup/_restore?id=" + id, raw: b.data, confirmed: true}
		a := r.send(context.Background())
		now := t.outcomeOf(r, a)
		if now == history.OK {
			outcome = now
			break
		}
		if now == history.Unknown {
			outcome = now // the outcome if no later attempt succeeds
		} else if outcome != history.Unknown {
			break
		}
		pause(context.Background(), 200*time.Millisecond)
	}
	t.eras.change(func() { call.Finish(outcome) })
	return outcome
}

// inBackups says what a backup holds of each kind: a service token with all its secrets, a user
// with the password, each pair of OAuth tokens. A user keeps a permission only if the backup
// has it too.
var inBackups = history.Records{
	Of: func(op history.Op) string {
		if op.Scope != "" {
			return op.Scope + "/" + op.Name
		}
		user, _, _ := strings.Cut(op.Key, ":")
		return cmp.Or(user, op.Name)
	},
}
