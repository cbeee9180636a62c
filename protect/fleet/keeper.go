// Package fleet knows the guards and proxies of a cluster. Each node keeps in memory what they report to it, and a
// list merges that with the replicated rows of outages and the markers of guarded services. docs/operate/fleet.md
// describes what users see.
package fleet

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"jeton/fsm"
)

const (
	// A guard renews its lease every second or two, and a proxy reports every two minutes. They count as lost
	// after these times.
	guardSilence, proxySilence = 5 * time.Second, 135 * time.Second
	// warmUp is how long a node needs to hear from every proxy.
	warmUp = proxySilence
	// remembered is how long a node keeps a process that is lost or has shut down.
	remembered = time.Hour
	// maxOfBudget and maxListed bound the instances that a node keeps for one budget, and those in its response.
	maxOfBudget, maxListed = 5000, 20_000
)

// Config is what New needs.
type Config struct {
	State    func() *fsm.State
	BudgetOf func(state *fsm.State, account string) string
	// ServiceURL returns a service's url, or "" unless the service may admit the account.
	ServiceURL func(state *fsm.State, service, account string) string
	// Ask has every member call Keeper.Respond, and returns the names of those that did not respond.
	Ask func(context.Context, Request) (responses []Response, missing []string)
	// Ready fails while this node reaches no majority.
	Ready   func(context.Context) error
	Propose func(context.Context, fsm.Command) (fsm.Code, error)
	Now     func() time.Time // dates what a list shows; silence is measured on the monotonic clock
}

// Keeper has the processes that report to one node.
type Keeper struct {
	cfg  Config
	wake chan struct{} // a guard has arrived or left

	mu        sync.Mutex
	processes map[string]*Process  // by their ids
	used      map[string]int       // instances, by budget
	refused   map[string]time.Time // when a process last found no room, by namespace
	// since is when this node last missed reports, or saw a member leave that had some. removed counts those members.
	since   time.Time
	removed int
}

// New returns a Keeper that knows no process yet.
func New(cfg Config) *Keeper {
	return &Keeper{
		cfg: cfg, wake: make(chan struct{}, 1), since: time.Now(),
		processes: map[string]*Process{}, used: map[string]int{}, refused: map[string]time.Time{},
	}
}

// Process is what a node knows about a guard or a proxy.
type Process struct {
	ID, Kind, Account      string
	Host, Address, Version string
	// Ports has a problem or "" for each of its services, and Problem concerns all of them.
	Ports   map[string]string
	Problem string
	// NodeAddresses is as in an Instance.
	NodeAddresses string
	// CAs are those of the cluster that it trusts. They are all that it trusts only if it has a CA file.
	CAs                 []string
	Described, NoCAFile bool
	Session             string        // the digest of a guard's latest session
	Left                bool          // it has shut down gracefully, or is about to
	Silence             time.Duration // since its last contact; only a Response has it

	Failures map[string]Failure `json:",omitempty"` // by service
	// Port and Loopback say where a guard listens.
	Port     int  `json:",omitempty"`
	Loopback bool `json:",omitempty"`

	heard  time.Time
	budget string
}

func (p *Process) connected() bool {
	return !p.Left && (p.Silence < guardSilence || p.Kind == Proxy && p.Silence < proxySilence)
}

func namespaceOf(name string) string {
	namespace, _, _ := strings.Cut(name, "/")
	return namespace
}

// note records a contact. change gets a copy of the process, and must not modify its map or slice. Unless the
// request is authenticated, it can only change a known process.
func (k *Keeper) note(contact Process, authenticated bool, change func(*Process)) {
	budget := k.cfg.BudgetOf(k.cfg.State(), contact.Account)
	k.mu.Lock()
	defer k.mu.Unlock()
	known := k.processes[contact.ID]
	if known == nil && !authenticated || known != nil && known.Left { // an earlier report must not undo a shutdown
		return
	}
	next := *cmp.Or(known, &contact)
	next.Address, next.heard, next.budget = contact.Address, time.Now(), cmp.Or(next.budget, budget)
	change(&next)
	growth := len(next.Ports)
	if known != nil {
		growth -= len(known.Ports)
	}
	if k.used[next.budget]+growth > maxOfBudget {
		k.refused[namespaceOf(next.Account)] = next.heard
		return
	}
	k.used[next.budget] += growth
	k.processes[next.ID] = &next
}

// drop forgets a process. The caller holds k.mu.
func (k *Keeper) drop(p *Process) {
	delete(k.processes, p.ID)
	if k.used[p.budget] -= len(p.Ports); k.used[p.budget] == 0 {
		delete(k.used, p.budget)
	}
}

// expire drops the processes that are long gone, and sooner where they take the room of running ones.
func (k *Keeper) expire() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, p := range k.processes {
		if silence := time.Since(p.heard); silence > remembered || k.used[p.budget] > maxOfBudget/2 && (p.Left || silence > proxySilence) {
			k.drop(p)
		}
	}
	maps.DeleteFunc(k.refused, func(_ string, at time.Time) bool { return time.Since(at) > warmUp })
}

// noteGap restarts the warm-up if reports may have been missed, or if those of a removed member are gone.
func (k *Keeper) noteGap(missed bool) {
	removed := len(k.cfg.State().RemovedMembers())
	k.mu.Lock()
	defer k.mu.Unlock()
	if missed || removed != k.removed {
		k.since, k.removed = time.Now(), removed
	}
}

// Request is a request to every member. The zero value asks for all processes.
type Request struct {
	Namespaces []string `json:",omitzero"` // sorted
	// ForMarkers asks only for the guards that decide about their service's marker.
	ForMarkers bool `json:",omitempty"`
	// Drop is the id of a process that was declared dead.
	Drop string `json:",omitempty"`
}

// Response is one node's part of the fleet.
type Response struct {
	Processes []*Process
	Listening time.Duration // without a gap
	Truncated []string      // namespaces
}

// Respond returns what this node knows.
func (k *Keeper) Respond(r Request) (a Response) {
	k.noteGap(false)
	wanted := func(namespace string) bool {
		_, listed := slices.BinarySearch(r.Namespaces, namespace)
		return listed || r.Namespaces == nil
	}
	k.mu.Lock()
	if p := k.processes[r.Drop]; p != nil {
		k.drop(p)
	}
	all, used, truncated := slices.Collect(maps.Values(k.processes)), maps.Clone(k.used), maps.Clone(k.refused)
	a.Listening = time.Since(k.since)
	k.mu.Unlock()

	for i, p := range all { // note replaces a process instead of changing it, so this needs no lock
		all[i] = new(*p)
		all[i].Silence = time.Since(p.heard)
	}
	if r.ForMarkers {
		all = forMarkers(k.cfg.State(), all)
	}
	// One team's processes must not push those of others out of the response.
	slices.SortFunc(all, func(a, b *Process) int { return used[a.budget] - used[b.budget] })
	room := maxListed
	for _, p := range all {
		switch namespace := namespaceOf(p.Account); {
		case !wanted(namespace):
		case len(p.Ports) > room:
			truncated[namespace] = p.heard
		default:
			a.Processes, room = append(a.Processes, p), room-len(p.Ports)
		}
	}
	a.Processes = append(a.Processes, k.foreignCallers(all, wanted)...)
	for namespace := range truncated {
		if wanted(namespace) {
			a.Truncated = append(a.Truncated, namespace)
		}
	}
	return a
}

// merge returns the latest that any node knows about each process, by its id.
func merge(responses []Response) map[string]*Process {
	merged := map[string]*Process{}
	for _, a := range responses {
		for _, p := range a.Processes {
			if known := merged[p.ID]; known == nil || !known.Left && (p.Left || p.Silence < known.Silence) {
				merged[p.ID] = p
			}
		}
	}
	return merged
}
