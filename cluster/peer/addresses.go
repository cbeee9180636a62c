package peer

import (
	"cmp"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"jeton/internal/integrity"
)

// AddressBook holds the last known addresses of the other nodes. It is on disk because a
// node that starts must reach the others before it can learn anything from them. It is
// only a hint: certificates prove who answers.
type AddressBook struct {
	path string
	mu   sync.Mutex
	book
	// names maps node ids to names, also of nodes that were removed since the start. mu
	// does not guard it: mu is held while the book is written, and Raft's log lines need
	// the names.
	names sync.Map
}

type book struct {
	Nodes map[string]peerAddress `json:"nodes"` // by node id
	// Index is where the registry stood at the last sync. After a start the registry is
	// that of a snapshot until a leader calls. If the node took over its old addresses, a
	// leader might never be able to call.
	Index uint64 `json:"index"`
}

type peerAddress struct {
	Address string `json:"address"` // host:port, the latest known
	// Registered is the registry's address at the last sync. It tells a change in the
	// registry from what a member has announced since.
	Registered string `json:"registered,omitempty"`
	// Name is the member's node.name, for people.
	Name string `json:"name,omitempty"`
}

func OpenAddressBook(dir string) (*AddressBook, error) {
	b := &AddressBook{path: filepath.Join(dir, "peers.json")}
	var err error
	if b.book, err = readCache[book](b.path); err != nil {
		return nil, err
	}
	if b.Nodes == nil {
		b.book = book{Nodes: map[string]peerAddress{}}
	}
	for id, w := range b.Nodes {
		b.names.Store(id, w.Name)
	}
	return b, nil
}

// Name returns the node's name, or the id where no name is known.
func (b *AddressBook) Name(id string) string {
	if name, ok := b.names.Load(id); ok && name != "" {
		return name.(string)
	}
	return id
}

// WithNames replaces the ids in a text by names.
func (b *AddressBook) WithNames(text string) string {
	b.names.Range(func(id, _ any) bool {
		text = strings.ReplaceAll(text, id.(string), b.Name(id.(string)))
		return true
	})
	return text
}

// put stores an entry, and reports whether that changed anything. The caller holds b.mu.
func (b *AddressBook) put(id string, w peerAddress) (changed bool) {
	if b.Nodes[id] == w {
		return false
	}
	b.Nodes[id] = w
	if w.Name != "" {
		b.names.Store(id, w.Name)
	}
	return true
}

// Lookup returns the node's possible addresses, the most likely first.
func (b *AddressBook) Lookup(id string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	var found []string
	for _, a := range []string{b.Nodes[id].Address, b.Nodes[id].Registered} {
		if a != "" && !slices.Contains(found, a) {
			found = append(found, a)
		}
	}
	return found
}

// Learn records what members say of themselves.
func (b *AddressBook) Learn(nodes ...Node) error {
	return b.change(func() (changed bool) {
		for _, n := range nodes {
			if n.TransportAddress == "" {
				continue
			}
			w := b.Nodes[n.ID]
			w.Address, w.Name = n.TransportAddress, cmp.Or(n.Name, w.Name)
			changed = b.put(n.ID, w) || changed
		}
		return changed
	})
}

// Sync records what is new in the registry, which stands at index, and drops the nodes
// that were removed. An unchanged entry of the registry does not overrule what a member
// has announced since.
func (b *AddressBook) Sync(nodes []Node, index uint64, removed func(id string) bool) error {
	return b.change(func() (changed bool) {
		if index < b.Index {
			return false
		}
		for _, n := range nodes {
			w := b.Nodes[n.ID]
			if w.Registered != n.TransportAddress {
				w.Address, w.Registered = n.TransportAddress, n.TransportAddress
			}
			w.Name = cmp.Or(n.Name, w.Name)
			changed = b.put(n.ID, w) || changed
		}
		before := len(b.Nodes)
		maps.DeleteFunc(b.Nodes, func(id string, _ peerAddress) bool { return removed(id) })
		changed = changed || len(b.Nodes) != before
		if changed {
			b.Index = index
		}
		return changed
	})
}

func (b *AddressBook) change(edit func() bool) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !edit() {
		return nil
	}
	return integrity.WriteJSON(b.path, b.book)
}

// readCache treats a damaged file like a missing one: the node learns its content again from the cluster.
func readCache[T any](path string) (T, error) {
	cached, err := integrity.ReadJSON[T](path)
	if errors.Is(err, os.ErrNotExist) || integrity.IsDamage(err) {
		err = nil
	}
	return cached, err
}

// IDs are all nodes in the book.
func (b *AddressBook) IDs() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Sorted(maps.Keys(b.Nodes))
}
