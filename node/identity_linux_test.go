package node

import (
	"testing"

	"golang.org/x/sys/unix"

	"jeton/internal/testing/disktest"
)

func TestANodeKeepsItsIDUntilTheNewIDIsDurable(t *testing.T) {
	for _, failing := range []disktest.Op{disktest.Rename, disktest.Fsync} {
		id, err := openIdentity(t.TempDir())
		if err == nil {
			err = id.setPhase(phaseMember)
		}
		if err != nil {
			t.Fatal(err)
		}
		previous := id.ID
		disktest.InterceptCall(t, id.dir, func(c disktest.Call) unix.Errno {
			if c.Op == failing && (c.Op == disktest.Rename || c.Path == id.dir) {
				return unix.EIO
			}
			return 0
		}, func() { err = id.become("successor") })
		if err == nil || id.ID != previous {
			t.Errorf("%s: the node is %s, %v", failing, id.ID, err)
		}
		if err := id.become("successor"); err != nil {
			t.Errorf("%s: the next attempt: %v", failing, err)
		}
	}
}

// The previous process may have renamed a file, and then failed to sync the directory.
func TestAStartAndARecoveryRelyOnlyOnDurableFiles(t *testing.T) {
	id := &identity{dir: t.TempDir()}
	disktest.FailDirSync(t, id.dir, func() {
		if _, err := openIdentity(id.dir); err == nil {
			t.Error("a start continues")
		}
		_ = RecoverOptions{Step: func(step string) error {
			t.Errorf("a recovery continues with the step %s", step)
			return unix.ECANCELED
		}}.resume(id, &recovery{})
	})
}
