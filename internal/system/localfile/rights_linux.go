package localfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// A POSIX ACL is stored as a header of 4 bytes, and entries of 8 bytes: a tag, permissions and an id.
const (
	posixACL     = "system.posix_acl_access"
	selinuxLabel = "security.selinux"

	tagOwner, tagGroup, tagOthers = 0x01, 0x04, 0x20
)

// modeOf returns what the file's owner, its group and others may do. That differs from the mode of a
// file with a POSIX ACL, whose group bits are the ACL's mask.
func modeOf(path string, info fs.FileInfo) fs.FileMode {
	mode := info.Mode().Perm()
	acl, _ := attribute(path, posixACL) // setRights reports an error
	for entry := range slices.Chunk(acl[min(4, len(acl)):], 8) {
		if binary.LittleEndian.Uint16(entry) == tagGroup {
			mode &= 0o707 | fs.FileMode(entry[2])<<3
		}
	}
	return mode
}

// setRights gives f the ACL and the security label of the model, and a mode in the sense of modeOf. Other
// extended attributes are not copied, because they describe the previous content or grant privileges.
func setRights(f *os.File, model string, mode fs.FileMode) error {
	for _, name := range []string{selinuxLabel, "security.SMACK64", "system.nfs4_acl", posixACL} {
		if err := copyAttribute(f, model, name, mode); err != nil {
			return fmt.Errorf("%w (%s: %w): run the command as root, or remove that attribute from the file", errRights, name, err)
		}
	}
	if info, err := f.Stat(); err != nil || modeOf(f.Name(), info) == mode {
		return err // chmod would change an ACL
	}
	return f.Chmod(mode)
}

func copyAttribute(f *os.File, model, name string, mode fs.FileMode) error {
	want, err := attribute(model, name)
	if err != nil {
		return err
	}
	if name == posixACL {
		for entry := range slices.Chunk(want[min(4, len(want)):], 8) {
			if shift, ok := map[uint16]int{tagOwner: 6, tagGroup: 3, tagOthers: 0}[binary.LittleEndian.Uint16(entry)]; ok {
				entry[2] = byte(mode >> shift & 7)
			}
		}
	}
	got, err := attribute(f.Name(), name)
	switch {
	case err != nil || bytes.Equal(got, want):
		return err
	case want == nil: // f has inherited it from the directory
		return unix.Fremovexattr(int(f.Fd()), name)
	}
	err = unix.Fsetxattr(int(f.Fd()), name, want, 0)
	// A confined process may not change the SELinux user, which only records who created the file.
	if _, rest, ok := bytes.Cut(want, []byte(":")); name == selinuxLabel && ok && bytes.HasSuffix(got, append([]byte(":"), rest...)) {
		return nil
	}
	return err
}

// attribute returns nil if the file or its file system does not have the extended attribute.
func attribute(path, name string) ([]byte, error) {
	value := make([]byte, 64<<10) // the kernel's limit
	n, err := unix.Getxattr(path, name, value)
	switch {
	case err == nil:
		return value[:n], nil
	case errors.Is(err, unix.ENODATA) || errors.Is(err, errors.ErrUnsupported):
		return nil, nil
	}
	return nil, err
}
