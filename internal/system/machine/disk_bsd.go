//go:build darwin || freebsd

package machine

import "golang.org/x/sys/unix"

func measureDisk(dir string) Disk {
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) != nil {
		return Disk{}
	}
	// On FreeBSD, Bavail is negative once root uses the reserved blocks.
	block, free := uint64(s.Bsize), uint64(max(s.Bavail, 0))
	return Disk{Bytes: s.Blocks * block, FreeBytes: free * block, Inodes: s.Files, FreeInodes: uint64(s.Ffree)}
}
