package comparison

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
)

// history remembers with whom this node has agreed, also across restarts. A node's lineage is a random name that
// lasts while its state changes only by entries, under one release. Two nodes that have agreed, and whose lineages
// are still the same, have applied the same entries with the same code since.
//
// Losing the file is safe: the node then cannot be found diverged, or be a witness, until it has agreed again.
type history struct {
	cfg Config

	// current repeats the lineage for Apply, which must not wait for the disk.
	current atomic.Pointer[lineage]

	mu    sync.Mutex
	saved storedHistory
}

// lineage names the states after an index.
type lineage struct {
	name  string
	after uint64
}

type storedHistory struct {
	Node    string            `json:"node"`
	Release string            `json:"release"`
	Lineage string            `json:"lineage"`
	Agreed  map[string]string `json:"agreed"` // lineages by node id
}

func loadHistory(cfg Config) *history {
	h := &history{cfg: cfg}
	var err error
	if h.saved, err = integrity.ReadJSON[storedHistory](cfg.File); err != nil || h.saved.Node != cfg.Self || h.saved.Release != cfg.Release {
		h.restart(0)
	}
	h.current.Store(&lineage{name: h.saved.Lineage})
	return h
}

// restart begins a new lineage after an index.
func (h *history) restart(index uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.saved = storedHistory{Node: h.cfg.Self, Release: h.cfg.Release, Lineage: rand.Text()}
	h.current.Store(&lineage{h.saved.Lineage, index})
	err := os.Remove(h.cfg.File)
	if err == nil {
		err = localfile.SyncDir(filepath.Dir(h.cfg.File))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		h.cfg.Logger.Warn("cannot delete the results of earlier comparisons of the nodes' states", "error", err)
	}
}

// lineageAt returns "" for a state that a snapshot is about to replace.
func (h *history) lineageAt(index uint64) string {
	if current := h.current.Load(); index > current.after {
		return current.name
	}
	return ""
}

// agreed reports whether this node, in its lineage, has agreed with a member in that member's present lineage.
func (h *history) agreed(own string, m member) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return own == h.saved.Lineage && m.result.Lineage != "" && h.saved.Agreed[m.ID] == m.result.Lineage
}

// record notes the members that have just agreed with this node, and forgets those that are no longer members.
func (h *history) record(own string, agreeing, members []member) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	next := h.saved
	next.Agreed = map[string]string{}
	for _, m := range members {
		next.Agreed[m.ID] = h.saved.Agreed[m.ID]
	}
	for _, m := range agreeing {
		next.Agreed[m.ID] = m.result.Lineage
	}
	if own != h.saved.Lineage || maps.Equal(next.Agreed, h.saved.Agreed) {
		return nil
	}
	h.saved = next
	return integrity.WriteJSON(h.cfg.File, next)
}
