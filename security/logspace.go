package security

import (
	"context"
	"sync"

	"golang.org/x/sync/semaphore"

	"jeton/fsm"
	"jeton/internal/budget"
	"jeton/internal/diskspace"
)

const (
	// largeEntry is the size above which a team's log entry counts as large, in bytes.
	largeEntry = 8000
	// maxUrgentService is the size up to which a service can always be narrowed, in bytes. Each edit logs the whole
	// service, so a team could fill the log by narrowing a larger service one path at a time.
	maxUrgentService = 64_000
	// These limits bound the bytes of large entries that a node proposes at a time. An entry counts toward a snapshot
	// only once it is applied, so without them any number of concurrent entries would pass the checks.
	maxInFlightOfTeam = fsm.MaxEntry
	maxInFlight       = 4 * maxInFlightOfTeam
)

// logSpace refuses the changes that can wait, so that the log has room for the others. It lists what it refuses:
// refusing a new kind of login or revocation by mistake would do more harm than admitting a new kind of record.
type logSpace struct {
	disk      *diskspace.Reserve
	overdue   func() bool // see Config.SnapshotOverdue
	state     *fsm.Machine
	peers     Peers
	directory *directory

	inFlight *semaphore.Weighted
	teams    sync.Map // name of a budget → *semaphore.Weighted, its share of inFlight
}

func newLogSpace(c Config, d *directory) *logSpace {
	return &logSpace{disk: c.Disk, overdue: c.SnapshotOverdue, state: c.State, peers: c.Peers, directory: d, inFlight: semaphore.NewWeighted(maxInFlight)}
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

// endsAccess reports whether a reduction disables an account or shortens a service. A reduction may also change
// nothing, and a team could repeat such a change forever.
func endsAccess(state *fsm.State, c fsm.Command) bool {
	switch c := c.(type) {
	case *fsm.PutServiceAccount:
		known, exists := state.ServiceAccount(c.Account.Name)
		return exists && !known.Disabled && c.Account.Disabled
	case *fsm.PutRecord:
		known, exists := state.Record(c.Record.Kind, c.Record.Name)
		return exists && len(c.Record.Fields.JSON) < min(len(known.Fields.JSON), maxUrgentService)
	}
	return false
}

// takeTurn waits until a large entry may be in flight. A team first queues behind its own entries, so that its
// flood does not make other teams wait.
func (l *logSpace) takeTurn(ctx context.Context, change budget.Change, size int64) (done func(), err error) {
	name := l.directory.budgets(l.state.Current()).Of(change.Owners[0]).Name
	share, _ := l.teams.LoadOrStore(name, semaphore.NewWeighted(maxInFlightOfTeam))
	team := share.(*semaphore.Weighted)
	if team.Acquire(ctx, size) != nil {
		return nil, ErrOverloaded
	}
	if l.inFlight.Acquire(ctx, size) != nil {
		team.Release(size)
		return nil, ErrOverloaded
	}
	return func() {
		l.inFlight.Release(size)
		team.Release(size)
	}, nil
}

// check returns a *diskspace.Error if this node must not propose the command now. large is the result of isLarge.
func (l *logSpace) check(c fsm.Command, change budget.Change, large bool) error {
	if large {
		return l.checkBulk()
	}
	switch c.(type) {
	case *fsm.RecordCalls:
		return l.checkBulk()
	case *fsm.StageRestore, *fsm.ImportServiceTokens:
		return l.disk.Check(diskspace.Changes)
	}
	if storedByTeam(c, change) {
		return l.checkCreation(c)
	}
	return nil
}

// checkCreation refuses a command that adds a record to a nearly full disk.
func (l *logSpace) checkCreation(c fsm.Command) error {
	if err := l.disk.Check(diskspace.Changes); err != nil {
		if _, code := l.state.Current().Try(c); code == fsm.OK { // an edit has the code Replaced
			return err
		}
	}
	return nil
}

// checkBulk refuses an entry of a kind that could fill the log faster than snapshots empty it.
func (l *logSpace) checkBulk() error {
	if err := l.disk.Check(diskspace.Changes); err != nil || l.overdue == nil || !l.overdue() {
		return err
	}
	return &diskspace.Error{
		Cause:  "the disk of path.data at " + l.peers.Self().Name + " holds too many changes that await a snapshot",
		Remedy: "retry in a moment, and if this persists, look for failed snapshots in that node's log",
	}
}
