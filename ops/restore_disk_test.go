package ops

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"jeton/fsm"
	"jeton/internal/capacity"
	"jeton/internal/system/machine"
	"jeton/internal/testing/testkit"
)

// withDisk gives the node a disk of 1 GiB, of which that many MiB are free.
func (n *node) withDisk(free func() uint64) {
	n.disk = &capacity.DiskReserve{Node: n.Member.Name, Machine: machine.Machine{MeasureDisk: func(string) machine.Disk {
		return machine.Disk{Bytes: 1 << 30, FreeBytes: free() << 20}
	}}}
}

func (n *node) stagedChunks() int {
	staging, _ := n.state.Current().Staging()
	return staging.Chunks
}

// backupOf12MiB is large enough for a restore to ask about the disks twice.
func (n *node) backupOf12MiB() string {
	for i := range 48 {
		n.propose(&fsm.PutUser{User: fsm.User{Name: fmt.Sprint("u", i), Password: "h", Metadata: metadataOf(256 << 10)}})
	}
	return n.backup("")
}

func TestABackupThatDoesNotFitAVotersDiskIsRefusedBeforeAnythingIsStaged(t *testing.T) {
	n := oneNode(t)
	voter, text := n.world.node(), n.backupOf12MiB()
	voter.withDisk(func() uint64 {
		if n.stagedChunks() > 0 {
			t.Error("the voter was asked too late")
		}
		return 60
	})
	_, err := n.restoreFrom(RestoreRequest{DryRun: true, Size: int64(len(text)), Body: strings.NewReader(text)})
	testkit.WantError(t, err, voter.Member.Name+" has too little room for this restore: 60mb of 1gb is free", "nothing was changed")
}

func TestARestoreOfUnknownSizeStopsWhenAVotersDiskFills(t *testing.T) {
	n := oneNode(t)
	n.tempDir = t.TempDir()
	voter, text := n.world.node(), n.backupOf12MiB()
	voter.withDisk(func() uint64 {
		if n.stagedChunks() > 0 {
			return 20
		}
		return 500
	})
	_, err := n.restoreFrom(RestoreRequest{Body: strings.NewReader(text)})
	testkit.WantError(t, err, voter.Member.Name+" is nearly full")
	n.expectNothingStaged()
}

func TestAVoterThatCannotReportItsDiskRefusesNoRestore(t *testing.T) {
	n := oneNode(t)
	older := n.world.node()
	older.withDisk(func() uint64 { return 0 })
	older.Answers[topicDisk] = func(context.Context, []byte) ([]byte, error) { return nil, errors.New("unknown topic") }
	n.mustRestore(RestoreRequest{Body: strings.NewReader(n.backup(""))})
}
