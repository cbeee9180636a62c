package outage

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"math"
	"strings"
	"time"

	"jeton/fsm"
	"jeton/protect/lending"
)

// Lender is the part of a lending.Lender that a Keeper needs.
type Lender interface {
	Renew(ctx context.Context, service string, r lending.Request) lending.Response
	Recall(ctx context.Context) uint64
	Knows(session string) bool
	// Informed reports whether the session's guard has dropped every loan that ended at or before an index.
	Informed(session string, index uint64) bool
}

const (
	// maxGuards bounds the rows of the guards of one budget, including vanished ones. Further guards
	// are strict.
	maxGuards = 10_000
	// maxForgotten bounds the sessions that one request releases, and maxNoted the rows in one entry.
	maxForgotten, maxNoted = 16, 1000
	// recallPatience is more than a connected guard needs to confirm a recall.
	recallPatience = 200 * time.Millisecond
)

var errSetBack = errors.New("a snapshot has replaced the state of this node by an older one")

// session is a guard's session at this node that has a row.
type session struct {
	id string
	// leased is set before the guard first gets an outage time. From then on, only the guard can say that
	// it no longer relies on the session.
	leased bool
}

// keyOf returns the key of a session's row. The id itself is a secret.
func keyOf(service, session string) string {
	digest := sha256.Sum256([]byte(session))
	return service + "/" + base64.RawURLEncoding.EncodeToString(digest[:15])
}

// SessionDigest returns the digest that identifies the row of a session.
func SessionDigest(session string) string { return DigestOf(keyOf("", session)) }

// DigestOf returns the end of a row's key, which alone identifies the row. It leaves a digest as it is.
func DigestOf(key string) string { return key[strings.LastIndexByte(key, '/')+1:] }

// Admits reports whether a new session of the guard may have an outage time.
func Admits(state *fsm.State, guard lending.Guard) bool {
	if row, exists := state.Outages().Service(guard.Service); !exists || row.Outage == 0 || guard.Outdated {
		return false
	}
	rows := 0
	for row := range state.Outages().Guards() {
		if row.Budget == guard.Budget {
			rows++
		}
	}
	return rows < maxGuards
}

// Register writes the row of a session that Admits has admitted, and whose terms come from that state. It
// returns the outage time for the terms. The guard must not learn of the session unless it succeeds.
func (k *Keeper) Register(ctx context.Context, state *fsm.State, guard lending.Guard, id string) (outage int64, err error) {
	service, _ := state.Outages().Service(guard.Service)
	c, key := k.command(), keyOf(guard.Service, id)
	c.Guard = &fsm.OutageGuard{
		Key: key, Service: guard.Service, Budget: guard.Budget, Node: c.Node.ID, Outage: service.Outage, Index: state.Index(),
		Instance: guard.Instance, Host: guard.Host,
	}
	k.mu.Lock()
	k.sessions[key] = &session{id: id}
	k.mu.Unlock()
	return usable(service.Outage).Milliseconds(), k.propose(ctx, c)
}

// Renew is the Lender's Renew. It adds the outage time to a lease, and releases the rows that the guard no
// longer needs.
func (k *Keeper) Renew(ctx context.Context, service string, r lending.Request) lending.Response {
	// The lease will come with the recalls of this state or a later one, so the time may count from them.
	permit, before := k.cfg.Permit(), k.cfg.State.Current()
	forgotten := k.release(before, service, r.Forget) // before End drops the session, or it would count as vanished
	response := k.cfg.Lender.Renew(ctx, service, r)
	if r.End && len(r.Forget) > 0 && !forgotten && k.stopped.Load() { // Run has ended, and the guard may not ask again
		_ = k.note(ctx, false) // without a majority, the rows stay until they expire
	}
	if response.Ended {
		return response
	}
	after := k.cfg.State.Current()
	response.Forgotten, response.Revocation = forgotten, after.LastRevocation()
	if after.Epoch() != before.Epoch() {
		response.Revocation = math.MaxInt64 // the lease may cover a newer state than either
	}
	if response.Lease == 0 || r.Leaving {
		return response
	}
	key := k.noteLease(before, service, r.Session)
	if key == "" {
		return response
	}
	row, exists := before.Outages().Guard(key)
	// This node was partitioned for longer than the row lasted, or somebody has taken the guard for dead.
	if !exists || row.Vanished != 0 || row.Forgotten != nil {
		return lending.Response{Ended: true}
	}
	response.Outage = k.left(permit, before, row.Outage).Milliseconds()
	return response
}

// noteLease records that a session has been granted a lease, and returns the key of its row. It returns ""
// if the lease must have no outage time.
func (k *Keeper) noteLease(state *fsm.State, service, id string) (key string) {
	if _, chosen := state.Outages().Service(service); !chosen {
		return ""
	}
	key = keyOf(service, id)
	k.mu.Lock()
	defer k.mu.Unlock()
	s := k.sessions[key]
	if s == nil {
		return ""
	}
	// Uninformed skips sessions without a lease, so the first lease must cover every applied revocation.
	if index, epoch := k.cfg.State.Position(); !s.leased && (epoch != state.Epoch() || !k.cfg.Lender.Informed(id, index)) {
		return ""
	}
	s.leased = true
	return key
}

// RowsOf returns the rows of the sessions that a guard asks to forget, as far as one request releases them.
func RowsOf(state *fsm.State, service string, sessions []string) (rows []*fsm.OutageGuard) {
	for _, id := range sessions[:min(len(sessions), maxForgotten)] {
		if row, exists := state.Outages().Guard(keyOf(service, id)); exists {
			rows = append(rows, row)
		}
	}
	return rows
}

// release has the rows of sessions deleted. It reports whether they all are already.
func (k *Keeper) release(state *fsm.State, service string, sessions []string) (deleted bool) {
	deleted = len(sessions) > 0
	for _, row := range RowsOf(state, service, sessions) {
		deleted = false
		k.mu.Lock()
		k.released[row.Key] = struct{}{}
		k.mu.Unlock()
		select {
		case k.wake <- struct{}{}:
		default:
		}
	}
	return deleted
}

// departures returns the rows of this node's guards that have vanished, and the rows that no guard needs.
func (k *Keeper) departures() (vanished, released []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for key, s := range k.sessions {
		if k.cfg.Lender.Knows(s.id) {
			continue
		}
		if delete(k.sessions, key); !s.leased {
			k.released[key] = struct{}{}
		}
	}
	for key := range k.released {
		released = append(released, key)
	}
	node := k.cfg.Node()
	for row := range k.cfg.State.Current().Outages().Guards() {
		if row.Node == node && row.Vanished == 0 && k.sessions[row.Key] == nil {
			vanished = append(vanished, row.Key)
		}
	}
	return vanished[:min(len(vanished), maxNoted)], released[:min(len(released), maxNoted)]
}

// Uninformed returns the keys or digests of this node's guards that may admit what a revocation at an index
// refuses. It fails unless the node has applied that index when ctx ends.
func (k *Keeper) Uninformed(ctx context.Context, index uint64) ([]string, error) {
	if err := k.cfg.State.Wait(ctx, index); err != nil {
		return nil, err
	}
	keys, recalling, err := k.uninformed(index)
	if recalling { // no barrier has waited for a revocation that found nothing
		ctx, cancel := context.WithTimeout(ctx, recallPatience)
		defer cancel()
		k.cfg.Lender.Recall(ctx)
		keys, _, err = k.uninformed(index)
	}
	// Every revocation waits for this list, which one team can fill with vanished guards of long names.
	for i, key := range keys {
		keys[i] = DigestOf(key)
	}
	return keys, err
}

// uninformed also reports whether one of the guards has a session, and may be about to confirm a recall.
func (k *Keeper) uninformed(index uint64) (keys []string, recalling bool, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	// Under the lock, a released row is either in k.released or deleted from this state.
	state, node := k.cfg.State.Current(), k.cfg.Node()
	if state.Index() < index {
		return nil, false, errSetBack
	}
	for row := range state.Outages().Guards() {
		if _, released := k.released[row.Key]; released || row.Node != node {
			continue
		}
		if s := k.sessions[row.Key]; s == nil || s.leased && !k.cfg.Lender.Informed(s.id, index) {
			keys = append(keys, row.Key)
			recalling = recalling || s != nil && k.cfg.Lender.Knows(s.id)
		}
	}
	return keys, recalling, nil
}
