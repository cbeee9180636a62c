package localfile

import (
	"sync/atomic"

	"golang.org/x/sys/windows"
)

// actingFor is the SID of the account that new files admit beside this process's user, or nil.
var actingFor atomic.Pointer[string]

// ActAsOwner is for a tool that an administrator runs on a server's directory: the files that the process creates
// from now on also admit the directory's owner. Otherwise the server could not read them. ActAsOwner does nothing
// for other users, or if the directory has no known owner.
func ActAsOwner(dir string) error {
	descriptor, err := windows.GetNamedSecurityInfo(dir, windows.SE_FILE_OBJECT, windows.OWNER_SECURITY_INFORMATION)
	if err != nil || descriptor == nil || !windows.GetCurrentProcessToken().IsElevated() {
		return nil // the caller's next step reports a missing directory
	}
	owner, _, err := descriptor.Owner()
	if owner != nil {
		actingFor.Store(new(owner.String()))
	}
	return err
}
