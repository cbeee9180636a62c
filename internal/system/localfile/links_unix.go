//go:build unix

package localfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// maxLinks is how many symbolic links a path may lead through, as in Linux.
const maxLinks = 40

// resolve follows symbolic links to the file, which need not exist yet.
//
// Root follows only links that belong to root or to the owner of their target. The
// account that runs the server may be able to write to the config directory: its links
// must not have a tool that root runs create or change other files.
func resolve(path string) (string, error) {
	at, path, err := start(path)
	if err != nil {
		return "", err
	}
	rest := strings.Split(path, "/") // at has no links
	for links := 0; len(rest) > 0; {
		next := filepath.Join(at, rest[0])
		rest = rest[1:]
		info, err := os.Lstat(next)
		if errors.Is(err, fs.ErrNotExist) && len(rest) == 0 {
			return next, nil
		}
		if err != nil {
			return "", err
		}
		if info.Mode().Type() != fs.ModeSymlink {
			at = next
			continue
		}
		if links++; links > maxLinks {
			return "", &fs.PathError{Op: "open", Path: path, Err: syscall.ELOOP}
		}
		to, err := os.Readlink(next)
		if err != nil {
			return "", err
		}
		if filepath.IsAbs(to) {
			at = "/"
		}
		if err := checkLink(next, ownerOf(info).uid, filepath.Join(at, to)); err != nil {
			return "", err
		}
		rest = append(strings.Split(to, "/"), rest...)
	}
	return at, nil
}

// start returns the directory from which to follow the path. That is "/", so that messages have the full path, unless
// the process may not pass through the parents of its working directory.
func start(path string) (dir, rest string, err error) {
	absolute, err := filepath.Abs(path)
	if _, statErr := os.Lstat(absolute); errors.Is(statErr, fs.ErrPermission) && !filepath.IsAbs(path) {
		return ".", path, nil
	}
	return "/", absolute, err
}

// checkLink compares the owner of a link with that of its target, or of the directory
// where the target would be created.
func checkLink(link string, uid int, target string) error {
	if uid == 0 || os.Geteuid() != 0 {
		return nil
	}
	info, err := os.Stat(target)
	if errors.Is(err, fs.ErrNotExist) {
		info, err = os.Stat(filepath.Dir(target))
	}
	if err != nil {
		return err
	}
	if ownerOf(info).uid != uid {
		return fmt.Errorf("%s is a symbolic link of %s to %s, which belongs to %s: root does not follow it; edit %[3]s itself, or replace the link",
			link, userName(uid), target, userName(ownerOf(info).uid))
	}
	return nil
}
