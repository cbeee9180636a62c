package jwt

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/internal/text/safetext"
	"jeton/model/token"
	"jeton/model/trust"
	"jeton/model/workload"
)

// This file, with keys_*.go, keeps the keys of issuers up to date, and says when they are too old to be used.

const (
	// keyRefresh is the time between regular fetches, and so how long a withdrawn key can go unnoticed.
	keyRefresh = 5 * time.Minute
	// unknownKeyPause separates the fetches that JWTs with unknown keys cause, which anybody can send.
	unknownKeyPause = time.Minute
	// keyTick is how often the leader looks for due fetches, and how often a node may report
	// unknown keys of one issuer. It is also the first pause after a failure.
	keyTick      = 5 * time.Second
	fetchTimeout = 10 * time.Second
	// keyCommitTimeout is above the longest wait of a revocation for an unreachable member.
	keyCommitTimeout = 2 * time.Minute
	maxFetchError    = 1000 // bytes
)

// KeySource is what KeepKeys needs from the node.
type KeySource struct {
	Fetch func(context.Context, trust.Issuer) ([]byte, error)
	Leads func() bool
	Log   *slog.Logger
}

// KeyKeeper keeps the keys of issuers up to date. The leader fetches and proposes them, each
// issuer in its own goroutine; the other nodes only send it requests.
type KeyKeeper struct {
	state     *fsm.Machine
	propose   func(context.Context, fsm.Command) (fsm.Code, error)
	broadcast func(ctx context.Context, body []byte)
	now       func() time.Time
	requests  chan fetchRequest // to be sent to the leader
	wake      chan struct{}
	started   atomic.Bool // KeepKeys was called

	mu      sync.Mutex
	plans   map[string]*fetchPlan // by issuer; empty unless this node leads
	reports map[string]keyReport  // by issuer
}

// fetchRequest asks the leader for a fetch.
type fetchRequest struct {
	Issuer string `json:"issuer"`
	AtOnce bool   `json:"at_once,omitempty"` // an administrator asks, not a JWT
}

// fetchPlan says when the leader fetches an issuer's keys.
type fetchPlan struct {
	// id and version are those of the record that the last fetch left. Any other record was put or
	// restored since, and is due at once.
	id      string
	version uint64
	running bool
	next    time.Time
	pause   time.Duration // after the last failure; 0 after a success

	unknownKey  bool      // one was reported since the last fetch began
	nextUnknown time.Time // the earliest fetch for that reason
}

// keyReport is what this node has told the leader about unknown keys of an issuer.
type keyReport struct {
	sent    time.Time
	first   time.Time // of the reports that one fetch serves
	version uint64    // of the issuer at that time
}

// NewKeyKeeper returns a KeyKeeper. broadcast must call Receive on all nodes.
func NewKeyKeeper(state *fsm.Machine, propose func(context.Context, fsm.Command) (fsm.Code, error), broadcast func(context.Context, []byte), now func() time.Time) *KeyKeeper {
	return &KeyKeeper{
		state: state, propose: propose, broadcast: broadcast, now: now,
		requests: make(chan fetchRequest, trust.MaxIssuers), wake: make(chan struct{}, 1),
		plans: map[string]*fetchPlan{}, reports: map[string]keyReport{},
	}
}

// UnknownKey reports a JWT whose key the issuer does not have. It never blocks. refreshing is true
// while a fetch may be about to bring the key.
func (k *KeyKeeper) UnknownKey(name string) (refreshing bool) {
	issuer, there := k.state.Current().Issuer(name)
	if !there || issuer.Pasted {
		return false
	}
	now := k.now()
	k.mu.Lock()
	defer k.mu.Unlock()
	r := k.reports[name]
	if now.Sub(r.first) >= unknownKeyPause {
		r = keyReport{first: now, version: issuer.Version}
	}
	if now.Sub(r.sent) >= keyTick {
		r.sent = now
		k.reports[name] = r
		k.request(fetchRequest{Issuer: name})
	}
	return issuer.Version == r.version && now.Sub(r.first) < fetchTimeout
}

// FetchNow asks the leader to fetch an issuer's keys at once. It never blocks.
func (k *KeyKeeper) FetchNow(issuer string) { k.request(fetchRequest{Issuer: issuer, AtOnce: true}) }

// request never blocks. A lost request only delays a fetch.
func (k *KeyKeeper) request(r fetchRequest) {
	select {
	case k.requests <- r:
	default:
	}
}

// send gives a request to all nodes, of which only the leader has a plan to change.
func (k *KeyKeeper) send(ctx context.Context, r fetchRequest) {
	body, _ := json.Marshal(r) // a string and a bool
	k.broadcast(ctx, body)
}

// Receive handles the request of another node.
func (k *KeyKeeper) Receive(_ context.Context, body []byte) ([]byte, error) {
	var r fetchRequest
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	switch plan := k.plans[r.Issuer]; {
	case plan == nil: // a new plan is due at once
	case r.AtOnce:
		plan.next = time.Time{}
	default:
		plan.unknownKey = true
	}
	k.wakeUp()
	return nil, nil
}

func (k *KeyKeeper) wakeUp() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// KeepKeys keeps the keys of issuers up to date until ctx ends. Every node runs it.
func (k *KeyKeeper) KeepKeys(ctx context.Context, source KeySource) {
	k.started.Store(true)
	var running sync.WaitGroup
	defer running.Wait()
	tick := time.NewTicker(keyTick)
	defer tick.Stop()
	for {
		for _, issuer := range k.due(source.Leads()) {
			running.Go(func() { k.refresh(ctx, source, issuer) })
		}
		select {
		case r := <-k.requests:
			running.Go(func() { k.send(ctx, r) })
		case <-k.wake:
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// due returns the issuers to refresh now. A new leader has no plans, so it fetches all keys.
func (k *KeyKeeper) due(leads bool) (due []*fsm.Issuer) {
	state, now := k.state.Current(), k.now()
	k.mu.Lock()
	defer k.mu.Unlock()
	maps.DeleteFunc(k.reports, func(_ string, r keyReport) bool { return now.Sub(r.first) >= unknownKeyPause })
	maps.DeleteFunc(k.plans, func(name string, plan *fetchPlan) bool {
		issuer, there := state.Issuer(name)
		return !plan.running && (!leads || !there || issuer.Pasted)
	})
	if !leads {
		return nil
	}
	for issuer := range state.Issuers() {
		if issuer.Pasted {
			continue
		}
		if k.plans[issuer.Name] == nil {
			k.plans[issuer.Name] = &fetchPlan{}
		}
		if k.plans[issuer.Name].begin(issuer, now) {
			due = append(due, issuer)
		}
	}
	return due
}

// begin reports whether a fetch is due, and if so notes that it runs.
func (p *fetchPlan) begin(issuer *fsm.Issuer, now time.Time) bool {
	forUnknownKey := p.unknownKey && !now.Before(p.nextUnknown)
	if p.running || issuer.ID == p.id && issuer.Version == p.version && now.Before(p.next) && !forUnknownKey {
		return false
	}
	if forUnknownKey {
		p.nextUnknown = now.Add(unknownKeyPause)
	}
	p.id, p.version = issuer.ID, issuer.Version
	p.running, p.unknownKey, p.next = true, false, now.Add(keyRefresh)
	return true
}

// end plans the retry of a failed fetch, unless another fetch is due earlier.
func (p *fetchPlan) end(fetched, recorded bool, now time.Time) {
	if p.running = false; recorded {
		p.version++
	}
	if fetched && recorded {
		p.pause = 0
		return
	}
	p.pause = min(max(2*p.pause, keyTick), keyRefresh)
	if retry := now.Add(p.pause); retry.Before(p.next) {
		p.next = retry
	}
}

// refresh fetches an issuer's keys and replicates them, or the reason why there are none.
func (k *KeyKeeper) refresh(ctx context.Context, source KeySource, issuer *fsm.Issuer) {
	keys, err := fetchKeys(ctx, source, issuer)
	if ctx.Err() != nil {
		return // the node stops, which says nothing about the issuer
	}
	note := &fsm.NoteIssuerFetch{Name: issuer.Name, ID: issuer.ID, Version: issuer.Version, Error: fetchErrorText(err), Now: k.now().UnixMilli()}
	switch {
	case note.Error == issuer.FetchError:
	case err != nil:
		source.Log.Warn("cannot get the keys of an issuer; retrying", "issuer", issuer.Name, "error", note.Error)
	default:
		source.Log.Info("the keys of an issuer can be fetched again", "issuer", issuer.Name)
	}
	var c fsm.Command = note
	// A well-formed set without a usable key withdraws all keys; the retry then notes the error.
	if (err == nil || errors.Is(err, workload.ErrNoKeys)) && !issuer.HasKeys(keys) {
		c = &fsm.SetIssuerKeys{Name: note.Name, ID: note.ID, Version: note.Version, Keys: keys, Now: note.Now}
	}
	recorded := k.record(ctx, source.Log, c)
	k.mu.Lock()
	defer k.mu.Unlock()
	k.plans[issuer.Name].end(err == nil, recorded, k.now())
	k.wakeUp()
}

func fetchKeys(ctx context.Context, source KeySource, issuer *fsm.Issuer) ([]fsm.IssuerKey, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	set, err := source.Fetch(ctx, stored.IssuerSource(issuer))
	if err != nil {
		return nil, err
	}
	keys, _, err := workload.ParseKeySet(set)
	if err != nil {
		return nil, fmt.Errorf("the issuer's response cannot be used: %w", err)
	}
	return stored.KeyRecords(keys), nil
}

// record reports whether the command was applied to the issuer for which it was made.
func (k *KeyKeeper) record(ctx context.Context, log *slog.Logger, c fsm.Command) bool {
	ctx, cancel := context.WithTimeout(ctx, keyCommitTimeout)
	defer cancel()
	code, err := k.propose(ctx, c)
	if err != nil {
		log.Debug("cannot record the result of fetching keys; trying again later", "error", err)
	}
	return err == nil && code == fsm.OK
}

// fetchErrorText returns an error, which may quote the issuer, in a form that is safe to store and show.
func fetchErrorText(err error) string {
	if err == nil {
		return ""
	}
	text := safetext.Line(token.Redact(err.Error()))
	return strings.ToValidUTF8(text[:min(len(text), maxFetchError)], "")
}
