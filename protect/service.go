package protect

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/internal/capacity"
	"jeton/protect/calls"
	jetonfleet "jeton/protect/fleet"
	"jeton/protect/lending"
	"jeton/protect/outage"
)

// Config is what a Service needs beside the Core.
type Config struct {
	// Lending lets guards borrow from the node's lease.
	Lending lending.Node
	// Memory keeps the counts of calls from growing while the state is too large for the node; nil: they always may.
	Memory *capacity.MemoryWatch
}

// Service has the operations for gateways, guards and the owners of services.
type Service struct {
	core *auth.Core
	// asNode writes the counts of calls, the outage rows, the fleet's markers and the first root secret.
	asNode     auth.Permission
	policies   policyCache
	calls      *calls.Counter
	lender     guardLender
	outages    *outage.Keeper
	fleet      *jetonfleet.Keeper
	guardUses  *useLog
	openTokens openTokens
	signatures signatureLimiter
	// creatingRoots lets one request at a time propose the first root secret.
	creatingRoots *semaphore.Weighted
	started       time.Time
}

// Local adds to a Service what needs no caller: the node's background jobs, its metrics, and the
// responses to the store and to other nodes. Handlers do not get it.
type Local struct{ *Service }

// New returns the protection of a node, and connects it to the core's proposer.
func New(core *auth.Core, c Config) *Local {
	s := &Service{
		core:          core,
		asNode:        core.AsNode(),
		policies:      policyCache{state: core.State, known: map[string]*policy{}},
		calls:         calls.NewCounter(core.State.Current, core.Directory.Budgets, c.Memory),
		guardUses:     newGuardUses(core.Audit, c.Lending.HasLent, core.Now()),
		creatingRoots: semaphore.NewWeighted(1),
		started:       core.Now(),
	}
	s.lender = lending.New(lending.Config[guardState]{
		Node:       c.Lending,
		State:      func() guardState { return guardState{core.State.Current(), core.Directory.FileRoles()} },
		Changes:    guardChanges,
		Unreported: s.noteUnreported,
	})
	s.outages = outage.New(outage.Config{
		Node: sync.OnceValue(func() string { return core.Peers.Self().ID }), State: core.State, Permit: core.Replica.Permit,
		Propose: s.proposeOutages, CheckMember: s.checkMember, Lender: s.lender, Now: core.Now, Reached: core.Bounds.Reached, Logger: core.Logger,
	})
	s.fleet = jetonfleet.New(jetonfleet.Config{
		State: core.State.Current, BudgetOf: core.BudgetOf, Ask: s.askAboutFleet, Ready: core.Replica.Ready, Propose: s.asNode.Outcome, Now: core.Now,
		ServiceURL: s.serviceURLFor,
	})
	local := &Local{s}
	core.SetWarner(local) // here, so that no node can have guards without the warnings about them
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
func (s *Local) Topics() map[string]func(ctx context.Context, body []byte) ([]byte, error) {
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
