package security

import (
	"golang.org/x/sync/semaphore"

	"jeton/fsm"
	"jeton/internal/budget"
	"jeton/internal/diskspace"
)

const (
	// largeEntry is the size above which a team's log entry counts as large, in bytes.
	largeEntry = 8000
	// maxLargeInFlight bounds the bytes of teams' large entries that a node proposes at a time. An entry counts
	// toward a snapshot only once it is applied, so any number of concurrent entries would pass the checks.
	maxLargeInFlight = 2 * fsm.MaxEntry
)

// logSpace refuses the changes that can wait, so that the log has room for the others. It lists what it refuses:
// refusing a new kind of login or revocation by mistake would do more harm than admitting a new kind of record.
type logSpace struct {
	disk     *diskspace.Reserve
	overdue  func() bool // see Config.SnapshotOverdue
	state    *fsm.Machine
	peers    Peers
	inFlight *semaphore.Weighted
}

func newLogSpace(c Config) *logSpace {
	return &logSpace{c.Disk, c.SnapshotOverdue, c.State, c.Peers, semaphore.NewWeighted(maxLargeInFlight)}
}

// check returns a *diskspace.Error if this node must not propose the command now. large says that the command
// is a team's, and has a large entry.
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

// storedByTeam reports whether the command stores a team's record, and does more than take access away.
func storedByTeam(c fsm.Command, change budget.Change) bool {
	switch c.(type) {
	case *fsm.CreateServiceToken, *fsm.ImportServiceTokens:
		return change.Owners != nil
	case *fsm.PutServiceAccount, *fsm.PutTrust, *fsm.PutRecord:
		return change.Owners != nil && !change.Reduces
	}
	return false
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
