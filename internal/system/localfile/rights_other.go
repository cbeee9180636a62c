//go:build !linux

package localfile

import (
	"io/fs"
	"os"
)

func modeOf(_ string, info fs.FileInfo) fs.FileMode { return info.Mode().Perm() }

// setRights sets only the mode. On macOS, a new file has the ACL that its directory passes on.
func setRights(f *os.File, _ string, mode fs.FileMode) error { return f.Chmod(mode) }
