package security

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"jeton/cluster/peer"
	"jeton/internal/capacity"
	"jeton/protect/calls"
	jetonfleet "jeton/protect/fleet"
	"jeton/protect/lending"
	"jeton/protect/outage"
	"jeton/security/internal/guarduses"
	"jeton/security/internal/serviceca"
)

// protectConfig is what a protectService needs beside the Core.
type protectConfig struct {
	// Lending lets guards borrow from the node's lease.
	Lending lending.Node
	// Memory keeps the counts of calls from growing while the state is too large for the node; nil: they always may.
	Memory *capacity.MemoryWatch
}

// protectService has the operations for gateways, guards and the owners of services.
type protectService struct {
	core *Core
	// asNode writes the counts of calls, the outage rows, the fleet's markers and the first root secret.
	asNode     Permission
	policies   policyCache
	calls      *calls.Counter
	lender     guardLender
	outages    *outage.Keeper
	fleet      *jetonfleet.Keeper
	guardUses  *guarduses.Log
	openTokens openTokens
	signatures serviceca.Limiter
	// creatingRoots lets one request at a time propose the first root secret.
	creatingRoots *semaphore.Weighted
	started       time.Time
}

// protectLocal adds to a protectService what needs no caller: the node's background jobs, its metrics, and the
// responses to the store and to other nodes. Handlers do not get it.
type protectLocal struct{ *protectService }

// newProtect returns the protection of a node, and connects it to the core's proposer.
func newProtect(core *Core, c protectConfig) *protectLocal {
	s := &protectService{
		core:          core,
		asNode:        core.AsNode(),
		policies:      policyCache{state: core.state, known: map[string]*policy{}},
		calls:         calls.NewCounter(core.state.Current, core.directory.budgets, c.Memory),
		guardUses:     newGuardUses(core.audit, c.Lending.HasLent),
		creatingRoots: semaphore.NewWeighted(1),
		started:       core.Now(),
	}
	s.lender = lending.New(lending.Config[guardState]{
		Node:       c.Lending,
		State:      func() guardState { return guardState{core.state.Current(), core.directory.FileRoles()} },
		Changes:    guardChanges,
		Unreported: s.noteUnreported,
	})
	s.outages = outage.New(outage.Config{
		Node: sync.OnceValue(func() string { return core.peers.Self().ID }), State: core.state, Permit: core.replica.Permit,
		Propose: s.proposeOutages, CheckMember: s.checkMember, Lender: s.lender, Now: core.Now, Reached: core.bounds.Reached, Logger: core.logger,
	})
	s.fleet = jetonfleet.New(jetonfleet.Config{
		State: core.state.Current, BudgetOf: core.budgetOf, Ask: s.askAboutFleet, Ready: core.replica.Ready, Propose: s.asNode.Outcome, Now: core.Now,
		ServiceURL: s.serviceURLFor,
	})
	local := &protectLocal{s}
	core.SetProtection(local)
	return local
}

// Topics of the requests between nodes.
const (
	topicNoteCalls  = "note_calls"
	topicOpenTokens = "open_tokens"
	topicGuards     = "guards"
	topicUninformed = "uninformed_guards"
	topicLeaving    = "leaving"
)

// Topics returns the handlers of requests from other nodes.
func (s *protectLocal) Topics() map[string]func(ctx context.Context, body []byte) ([]byte, error) {
	return map[string]func(context.Context, []byte) ([]byte, error){
		topicNoteCalls:  s.noteCallsNow,
		topicOpenTokens: s.listOpenTokens,
		topicGuards:     s.localGuards,
		topicFleet:      peer.BroadcastHandler(s.fleet.Respond),
		topicLastHour:   peer.BroadcastHandler(s.localHour),
		topicLastHours:  peer.BroadcastHandler(s.localHours),
		topicUninformed: s.uninformedGuards,
		topicLeaving:    s.prepareToLeave,
	}
}
