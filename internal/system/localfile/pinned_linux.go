package localfile

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// checkPinned returns an error if nothing can be renamed over the file. spare is an unused name beside it.
func checkPinned(path, spare string) error {
	var stat unix.Statx_t
	_ = unix.Statx(unix.AT_FDCWD, path, 0, 0, &stat) // after an error, it shows no attributes
	switch {
	case stat.Attributes&(unix.STATX_ATTR_IMMUTABLE|unix.STATX_ATTR_APPEND) != 0:
		return errors.New("it is immutable or append-only: allow changes with 'chattr -ia'")
	case stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0:
		return errMountPoint
	case stat.Attributes_mask&unix.STATX_ATTR_MOUNT_ROOT == 0: // before Linux 5.8; no link can cross mounts
		if errors.Is(os.Link(path, spare), unix.EXDEV) {
			return errMountPoint
		}
		_ = os.Remove(spare)
	}
	return nil
}
