// Package clustersettings has the settings that all nodes of a cluster share: their names,
// defaults and bounds, the commands that change them, and their values in a state.
package clustersettings

import (
	"cmp"
	"time"

	"jeton/fsm"
)

// The values of auth.consistency; see docs/security/guarantees.md.
const (
	Lease     = "lease"
	Quorum    = "quorum"
	Available = "available"
)

// Auth are the auth settings in force.
type Auth struct {
	Consistency string        // Lease, Quorum or Available
	Lease       time.Duration // how long a lease is valid
	MaxAge      time.Duration // of a state that may be used under Available
	// Outstanding is how long answers under earlier settings may remain valid; 0 once
	// that time has passed.
	Outstanding time.Duration
	Version     uint64 // changes with every change
}

// AuthOf returns the auth settings of a state.
func AuthOf(state *fsm.State) Auth { return authOf(state.Settings()) }

func authOf(k fsm.Settings) Auth {
	return Auth{
		Consistency: cmp.Or(k.Consistency, defaults.Consistency),
		Lease:       milliseconds(cmp.Or(k.Lease, defaults.Lease)),
		MaxAge:      milliseconds(cmp.Or(k.MaxAge, defaults.MaxAge)),
		Outstanding: milliseconds(k.Outstanding),
		Version:     k.Version,
	}
}

func milliseconds(n int64) time.Duration { return time.Duration(n) * time.Millisecond }

// outstanding is how long a node that has not received newer settings may still decide
// under these without asking the leader.
func (a Auth) outstanding() time.Duration {
	switch a.Consistency {
	case Quorum:
		return 0 // it asks the leader each time
	case Available:
		return max(a.Lease, a.MaxAge)
	default:
		return a.Lease
	}
}

// Autopilot are the autopilot settings in force; see package cluster.
type Autopilot struct {
	CleanupDeadServers   bool
	DeadServerThreshold  time.Duration
	LastContactThreshold time.Duration
	MaxTrailingLogs      uint64
	MinQuorum            uint64
	Repair               bool
	ReplaceSlowLeader    bool
	ServerStabilization  time.Duration
}

// AutopilotOf returns the autopilot settings of a state.
func AutopilotOf(state *fsm.State) Autopilot {
	k := state.Autopilot()
	return Autopilot{
		CleanupDeadServers:   k.CleanupDeadServers == "true",
		DeadServerThreshold:  milliseconds(cmp.Or(k.DeadServerThreshold, defaults.DeadServerThreshold)),
		LastContactThreshold: milliseconds(cmp.Or(k.LastContact, defaults.LastContact)),
		MaxTrailingLogs:      uint64(cmp.Or(k.MaxTrailingLogs, defaults.MaxTrailingLogs)),
		MinQuorum:            uint64(cmp.Or(k.MinQuorum, defaults.MinQuorum)),
		Repair:               k.Repair != "false",
		ReplaceSlowLeader:    k.ReplaceSlowLeader != "false",
		ServerStabilization:  milliseconds(cmp.Or(k.Stabilization, defaults.Stabilization)),
	}
}

// BudgetOf returns namespace.budget in bytes. An upgraded cluster only warns about it until it is set.
func BudgetOf(state *fsm.State) (bytes int64, enforced bool) {
	bytes, enforced = state.Budget()
	return cmp.Or(bytes, defaults.budget), enforced
}
