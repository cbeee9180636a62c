package integrity

import (
	"io/fs"
	"syscall"
	"testing"
)

func TestAFileThatTheDiskCannotReturnIsDamaged(t *testing.T) {
	// Nothing is mapped at address 0, so this read fails with EIO, like that of a bad sector.
	if _, err := ReadJSON[struct{}]("/proc/self/mem"); !IsDamage(err) {
		t.Errorf("the error is %v", err)
	}
}

func TestAFileWithADamagedInodeIsUnreadable(t *testing.T) {
	if err := (&fs.PathError{Op: "open", Path: "raft.db", Err: syscall.EUCLEAN}); !IsUnreadable(err) {
		t.Errorf("%v does not count as damage", err)
	}
}
