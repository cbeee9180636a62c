package localfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/windows"
)

// share gives f, which will replace target, its ACL. If target is new, f stays private.
func share(f *os.File, target string) (warnings []string, err error) {
	acl, err := windows.GetNamedSecurityInfo(target, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err == nil && acl != nil {
		err = setACL(f.Name(), acl)
	}
	if err == nil || errors.Is(err, fs.ErrNotExist) || errors.Is(err, errors.ErrUnsupported) {
		return nil, nil
	}
	return nil, fmt.Errorf("%w (%w): run the command as the file's owner, or as an administrator", errRights, err)
}

// syncDir does nothing: Windows cannot sync directories, and orders the rename itself.
func syncDir(string) error { return nil }

// keepOwner does nothing, because the ACL decides who can read a file.
func keepOwner(*os.File, os.FileInfo) error { return nil }
