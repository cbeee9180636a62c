package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
)

// simState is the simulation's replicated state: names, each with one secret. It is immutable.
type simState struct {
	Idx      uint64            `json:"idx"`
	Secrets  map[string]string `json:"secrets"` // by name
	Outcomes map[string]string `json:"outcomes"`
	Retired  map[string]bool   `json:"retired"`
	Replicas map[string]bool   `json:"replicas"`
	Fresh    Freshness         `json:"fresh"`
	Real     []byte            `json:"real,omitempty"` // only in a snapshot: that of simMachine.real
	epoch    uint64
	real     *fsm.State
}

func (s *simState) Index() uint64       { return s.Idx }
func (s *simState) Epoch() uint64       { return s.epoch }
func (s *simState) Mode() peer.ReadMode { return peer.ModeLease }

// simCommand is the simulation's log entry.
type simCommand struct {
	ID     string        `json:"id"`
	Op     string        `json:"op"`
	Name   string        `json:"name,omitempty"`
	Secret string        `json:"secret,omitempty"`
	Lease  time.Duration `json:"lease,omitempty"`
	Seen   uint64        `json:"seen,omitempty"` // version of the settings
	Names  []string      `json:"names,omitempty"`
	Real   []byte        `json:"real,omitempty"` // an entry for simMachine.real
}

const (
	simCreate   = "create"
	simDelete   = "delete"
	simRestore  = "restore" // keeps Names only
	simRetire   = "retire"
	simDemote   = "demote"
	simPromote  = "promote"
	simSettings = "settings"
	simSettle   = "settle"
)

const (
	simOK       = "ok"
	simConflict = "conflict"
	simNotFound = "not found"
)

func (c simCommand) entry() []byte {
	data, err := json.Marshal(c)
	if err != nil {
		panic(err)
	}
	return data
}

// do returns the state after the command.
func (s *simState) do(index uint64, c simCommand) *simState {
	next := *s
	next.Idx = index
	if _, again := s.Outcomes[c.ID]; again {
		return &next
	}
	outcome := simOK
	kept, there := s.Secrets[c.Name]
	switch c.Op {
	case simCreate:
		if there {
			outcome = simConflict
			break
		}
		next.Secrets = maps.Clone(s.Secrets)
		next.Secrets[c.Name] = c.Secret
	case simDelete:
		if !there || c.Secret != "" && c.Secret != kept {
			outcome = simNotFound
			break
		}
		next.Secrets = maps.Clone(s.Secrets)
		delete(next.Secrets, c.Name)
	case simRestore:
		next.Secrets = maps.Clone(s.Secrets)
		maps.DeleteFunc(next.Secrets, func(name, _ string) bool { return !slices.Contains(c.Names, name) })
	case simRetire:
		next.Retired = maps.Clone(s.Retired)
		next.Retired[c.Name] = true
	case simDemote, simPromote:
		next.Replicas = maps.Clone(s.Replicas)
		next.Replicas[c.Name] = c.Op == simDemote
	case simSettings:
		previous := max(s.Fresh.Previous, s.Fresh.Lease)
		next.Fresh = Freshness{Lease: c.Lease, Previous: previous, Version: index}
	case simSettle:
		if s.Fresh.Version == c.Seen {
			next.Fresh.Previous = 0
		}
	}
	next.Outcomes = maps.Clone(s.Outcomes)
	next.Outcomes[c.ID] = outcome
	return &next
}

// simMachine is the simulation's Machine.
type simMachine struct {
	current atomic.Pointer[simState]
	changed broadcast
	slow    func() // before each Apply
	apply   func(index uint64, id string)
	image   atomic.Pointer[[]byte]

	// real has the services and the rows of outages, in profiles with outages. It follows the same log.
	real *fsm.Machine
	// both is held while real and current differ in their index or epoch.
	both sync.Mutex
}

func newSimMachine(lease time.Duration, slow func(), apply func(index uint64, id string)) *simMachine {
	m := &simMachine{slow: slow, apply: apply}
	m.current.Store(&simState{Secrets: map[string]string{}, Outcomes: map[string]string{}, Retired: map[string]bool{}, Replicas: simReplicas(), Fresh: Freshness{Lease: lease}})
	return m
}

// simReplicas returns the members that are read replicas at first.
func simReplicas() map[string]bool {
	replicas := map[string]bool{}
	for i := range simNonVoters {
		replicas[fmt.Sprint("n", simVoters+i)] = true
	}
	return replicas
}

func (m *simMachine) Check(entry []byte) error {
	var c simCommand
	if json.Unmarshal(entry, &c) != nil || c.ID == "" {
		return errors.New("no command")
	}
	return nil
}

func (m *simMachine) Apply(index uint64, entries ...[]byte) error {
	m.slow()
	next, ids := m.current.Load(), ""
	var realEntries [][]byte
	for _, entry := range entries {
		var c simCommand
		if err := json.Unmarshal(entry, &c); err != nil {
			return err
		}
		next, ids = next.do(index, c), ids+c.ID+";"
		if c.Real != nil {
			realEntries = append(realEntries, c.Real)
		}
	}
	// The previous index reveals an entry that was skipped, or applied in place of a no-op.
	m.apply(index, fmt.Sprint(ids, " after index ", m.current.Load().Idx))
	return m.publish(next, func() error { return m.real.Apply(index, realEntries...) })
}

// publish makes a state the current one. If there is a real machine, follow changes it in the same step.
func (m *simMachine) publish(s *simState, follow func() error) error {
	m.both.Lock()
	defer m.both.Unlock()
	if m.real != nil {
		if err := follow(); err != nil {
			return err
		}
		s.real = m.real.Current()
		s.epoch = s.real.Epoch()
	}
	m.current.Store(s)
	m.changed.notify()
	return nil
}

// state returns the current state, which is not older than one that the real machine has shown.
func (m *simMachine) state() *simState {
	m.both.Lock()
	defer m.both.Unlock()
	return m.current.Load()
}

func (m *simMachine) Position() (index, epoch uint64) {
	s := m.state()
	return s.Idx, s.epoch
}

func (m *simMachine) Wait(ctx context.Context, index uint64) error {
	_, err := m.at(ctx, index)
	return err
}

func (m *simMachine) at(ctx context.Context, index uint64) (*simState, error) {
	for {
		changed := m.changed.wait()
		if s := m.current.Load(); s.Idx >= index {
			return s, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (m *simMachine) Snapshot() io.WriterTo {
	data, err := json.Marshal(m.saved())
	if err != nil {
		panic(err)
	}
	m.image.Store(&data)
	return image(data)
}

// saved returns the current state with a snapshot of the real machine.
func (m *simMachine) saved() simState {
	s := *m.current.Load()
	if m.real != nil {
		var snapshot bytes.Buffer
		if _, err := m.real.Snapshot().WriteTo(&snapshot); err != nil {
			panic(err)
		}
		s.Real = snapshot.Bytes()
	}
	return s
}

func (m *simMachine) restore(s simState, epoch uint64) error {
	snapshot := bytes.NewReader(s.Real)
	s.Real, s.epoch = nil, epoch
	return m.publish(&s, func() error { return m.real.Restore(snapshot) })
}

func (m *simMachine) Restore(r io.Reader) error {
	var s simState
	if err := json.NewDecoder(r).Decode(&s); err != nil {
		return err
	}
	return m.restore(s, m.current.Load().epoch+1)
}

// travel replaces the state by that of the latest snapshot for a while, as after the
// installation of an old snapshot. Raft's own goroutine must call it, so that a new leader is
// not ready before its end.
func (m *simMachine) travel(d time.Duration) {
	data := m.image.Load()
	var old simState
	if data == nil || json.Unmarshal(*data, &old) != nil {
		return
	}
	now := m.saved()
	err := m.restore(old, now.epoch+1)
	time.Sleep(d)
	if err := errors.Join(err, m.restore(now, now.epoch+1)); err != nil {
		panic(err)
	}
}
