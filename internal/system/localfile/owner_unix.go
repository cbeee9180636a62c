//go:build unix

package localfile

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"runtime"
	"strconv"
	"syscall"
)

// ActAsOwner drops the rights of root, for a tool that root runs on a server's directory: the
// process continues as the directory's owner. Otherwise links in the directory could make
// root read or write any file, and the server could not read the files that root writes.
// ActAsOwner does nothing for other users, or if root owns the directory.
func ActAsOwner(dir string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	own := ownerOf(info)
	if own.uid == 0 {
		return nil
	}
	if err := errors.Join(syscall.Setgroups(groupsOf(own)), syscall.Setgid(own.gid), syscall.Setuid(own.uid)); err != nil {
		return fmt.Errorf("act as %s, who owns %s: %w", userName(own.uid), dir, err)
	}
	return nil
}

// groupsOf returns the directory's group, and the groups of its owner if the system knows that user.
func groupsOf(own owner) []int {
	groups := []int{own.gid}
	u, err := user.LookupId(strconv.Itoa(own.uid))
	if err != nil {
		return groups
	}
	ids, _ := u.GroupIds() // with fewer groups, the process only has fewer rights
	for _, id := range ids {
		if gid, err := strconv.Atoi(id); err == nil && gid != own.gid {
			groups = append(groups, gid)
		}
	}
	if runtime.GOOS == "darwin" {
		return groups[:min(len(groups), 16)] // its setgroups refuses more
	}
	return groups
}
