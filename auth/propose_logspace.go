package auth

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"sync"

	"golang.org/x/sync/semaphore"

	"jeton/auth/budget"
	"jeton/fsm"
	"jeton/internal/capacity"
	"jeton/model/resource"
)

const (
	// largeEntry is the size above which a team's log entry counts as large, in bytes.
	largeEntry = 8000
	// tinyCommand is the size up to which a command takes about as much of the log as a login does, in bytes.
	tinyCommand = 1000
	// maxUrgentService is the size up to which a service can always be narrowed, in bytes. Each edit logs the whole
	// service, so a team could fill the log by narrowing a larger service one path at a time.
	maxUrgentService = 64_000
	// maxInFlight bounds the bytes of large entries that a node proposes at a time. An entry counts toward a snapshot
	// only once it is applied, so without this limit any number of concurrent entries would pass the checks.
	maxInFlight = 4 * fsm.MaxEntry
	// maxInFlightOfTeam bounds the bytes of one team's large records that a node works on. A larger record goes alone.
	maxInFlightOfTeam = 256 << 10
)

// logSpace refuses the changes that can wait, so that the log has room for the others. It lists what it refuses:
// refusing a new kind of login or revocation by mistake would do more harm than admitting a new kind of record.
type logSpace struct {
	disk    *capacity.DiskReserve
	overdue func() bool // see Config.SnapshotOverdue
	state   *fsm.Machine
	peers   Peers

	inFlight *semaphore.Weighted
	teams    sync.Map // name of a budget → *semaphore.Weighted; see TakeTurn
}

func newLogSpace(c Config) *logSpace {
	return &logSpace{disk: c.Disk, overdue: c.SnapshotOverdue, state: c.State, peers: c.Peers, inFlight: semaphore.NewWeighted(maxInFlight)}
}

// isLarge reports whether the command is a team's change that can wait, and whose entry is large.
func (l *logSpace) isLarge(c fsm.Command, change budget.Change, size int) bool {
	return size > largeEntry && storedByTeam(c, change) && (!change.Reduces || !endsAccess(l.state.Current(), c))
}

// storedByTeam reports whether the command stores a record under a delegation.
func storedByTeam(c fsm.Command, change budget.Change) bool {
	switch c.(type) {
	case *fsm.CreateServiceToken, *fsm.ImportServiceTokens, *fsm.PutServiceAccount, *fsm.PutTrust, *fsm.PutRecord:
		return change.Owners != nil
	}
	return false
}

// endsAccess reports whether a reduction disables an account, removes one of its roles, or shortens a service. A
// reduction may also change nothing, and a team could repeat such a change forever.
func endsAccess(state *fsm.State, c fsm.Command) bool {
	switch c := c.(type) {
	case *fsm.PutServiceAccount:
		known, exists := state.ServiceAccount(c.Account.Name)
		return exists && ((!known.Disabled && c.Account.Disabled) || len(c.Account.Roles) < len(known.Roles))
	case *fsm.PutRecord:
		known, exists := state.Record(c.Record.Kind, c.Record.Name)
		return exists && len(c.Record.Fields.JSON) < min(len(known.Fields.JSON), maxUrgentService)
	}
	return false
}

// TakeTurn makes a team's large record wait for the team's other large records at this node. Judging such a record
// takes a core for a while, so concurrent edits would delay everybody's checks, and would fill maxInFlight.
func (s *Core) TakeTurn(ctx context.Context, owner string, settings resource.Settings) (done func(), err error) {
	text, err := json.Marshal(settings)
	if err != nil || len(text) <= largeEntry {
		return func() {}, err
	}
	name := s.BudgetOf(s.State.Current(), owner)
	team, _ := s.proposer.space.teams.LoadOrStore(name, semaphore.NewWeighted(maxInFlightOfTeam))
	return acquire(ctx, team.(*semaphore.Weighted), min(len(text), maxInFlightOfTeam))
}

func acquire(ctx context.Context, limit *semaphore.Weighted, bytes int) (release func(), err error) {
	if limit.Acquire(ctx, int64(bytes)) != nil {
		return nil, ErrOverloaded
	}
	return func() { limit.Release(int64(bytes)) }, nil
}

// check returns a *capacity.DiskError if this node must not propose the command now. large is the result of isLarge.
func (l *logSpace) check(c fsm.Command, change budget.Change, large bool) error {
	if large {
		return l.checkBulk()
	}
	switch c.(type) {
	case *fsm.RecordCalls:
		return l.checkBulk()
	case *fsm.StageRestore, *fsm.ImportServiceTokens:
		return l.disk.Check(capacity.ForChanges)
	}
	if storedByTeam(c, change) {
		return cmp.Or(l.checkCreation(c), l.checkEdit(c, change))
	}
	return nil
}

// checkEdit refuses a team's edit while a nearly full disk cannot reuse its log's space, unless the edit ends access.
// A team could repeat any other reduction almost forever, for example by shortening an outage time, so such a reduction
// passes only if it is tiny. So does the retry of a role's removal, which no longer reduces anything.
func (l *logSpace) checkEdit(c fsm.Command, change budget.Change) error {
	refusal, state := l.disk.CheckEdit(), l.state.Current()
	if refusal == nil || (change.Reduces && endsAccess(state, c)) {
		return nil
	}
	if text, err := json.Marshal(c); err == nil && len(text) <= tinyCommand && (change.Reduces || keepsAccess(state, c)) {
		return nil
	}
	return refusal
}

// keepsAccess reports whether the command leaves an account's roles and its state as they are.
func keepsAccess(state *fsm.State, c fsm.Command) bool {
	put, isAccount := c.(*fsm.PutServiceAccount)
	if !isAccount {
		return false
	}
	known, exists := state.ServiceAccount(put.Account.Name)
	return exists && known.Disabled == put.Account.Disabled && slices.Equal(known.Roles, put.Account.Roles)
}

// checkCreation refuses a command that adds a record to a nearly full disk.
func (l *logSpace) checkCreation(c fsm.Command) error {
	if err := l.disk.Check(capacity.ForChanges); err != nil {
		if _, code := l.state.Current().Try(c); code == fsm.OK { // an edit has the code Replaced
			return err
		}
	}
	return nil
}

// checkBulk refuses an entry of a kind that could fill the log faster than snapshots empty it.
func (l *logSpace) checkBulk() error {
	if err := l.disk.Check(capacity.ForChanges); err != nil || l.overdue == nil || !l.overdue() {
		return err
	}
	return &capacity.DiskError{
		Cause:  "the disk of path.data at " + l.peers.Self().Name + " holds too many changes that await a snapshot",
		Remedy: "retry in a moment, and if this persists, look for failed snapshots in that node's log",
	}
}
