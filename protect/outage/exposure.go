package outage

import (
	"time"

	"jeton/fsm"
)

// Exposure says until when a service may admit callers that a revocation has refused.
type Exposure struct {
	Service string
	Until   int64 // Unix milliseconds
	// Current is set if that happens only by the service's present rules.
	Current bool
	// Index is that of the oldest state by which it may happen.
	Index uint64
	// Guard is set for a guard, and unset for a node that decides for gateways.
	Guard bool
	// Row is the key of the guard's row, or the id of the node.
	Row string
}

// Answers has the result of Keeper.Uninformed for each node that has answered, by its id.
type Answers map[string][]string

// Exposures returns the guards and nodes that may lack a revocation, given a state that has it. It repeats a
// service that has several, and leaves out those that were declared dead.
func Exposures(state *fsm.State, answers Answers, now time.Time) []Exposure {
	return exposuresOf(state, answers, now, false)
}

// Declared returns the exposures that Exposures leaves out.
func Declared(state *fsm.State, now time.Time) []Exposure { return exposuresOf(state, nil, now, true) }

func exposuresOf(state *fsm.State, answers Answers, now time.Time, declared bool) (exposures []Exposure) {
	rows, uninformed := state.Outages(), map[string]bool{}
	for _, keys := range answers {
		for _, key := range keys {
			uninformed[DigestOf(key)] = true
		}
	}
	// A lease that is granted from now on covers the revocation.
	add := func(e Exposure, horizon, outage int64) {
		if e.Until = min(now.UnixMilli(), horizon) + outage; outage > 0 && e.Until > now.UnixMilli() {
			exposures = append(exposures, e)
		}
	}
	for guard := range rows.Guards() {
		if _, answered := answers[guard.Node]; answered && !uninformed[DigestOf(guard.Key)] || (guard.Forgotten != nil) != declared {
			continue
		}
		service, exists := rows.Service(guard.Service)
		add(Exposure{Service: guard.Service, Current: exists && service.Changed <= guard.Index, Index: guard.Index, Guard: true, Row: guard.Key}, rows.Horizon(guard), guard.Outage)
	}
	for node := range rows.Nodes() {
		if _, answered := answers[node.ID]; answered || node.Stopped || (node.Forgotten != nil) != declared {
			continue
		}
		for service := range rows.Services() {
			if service.Changed <= node.Index {
				add(Exposure{Service: service.Name, Current: true, Index: node.Index, Row: node.ID}, node.Horizon, service.Outage)
			} else {
				add(Exposure{Service: service.Name, Index: node.Index, Row: node.ID}, node.Horizon, max(service.Outage, service.Earlier))
			}
		}
	}
	return exposures
}

// Vanished returns the exposures of the guards that their nodes have reported as lost, or whose nodes were removed.
func Vanished(state *fsm.State, now time.Time) []Exposure {
	answers := Answers{}
	for node := range state.Outages().Nodes() {
		answers[node.ID] = nil
	}
	for guard := range state.Outages().Guards() {
		if _, isMember := state.Member(guard.Node); guard.Vanished != 0 || !isMember {
			answers[guard.Node] = append(answers[guard.Node], guard.Key)
		}
	}
	return Exposures(state, answers, now)
}
