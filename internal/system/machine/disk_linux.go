package machine

import "golang.org/x/sys/unix"

func measureDisk(dir string) Disk {
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) != nil {
		return Disk{}
	}
	block := uint64(s.Frsize) // Bsize is only the preferred size of a write
	return Disk{Bytes: s.Blocks * block, FreeBytes: s.Bavail * block, Inodes: s.Files, FreeInodes: s.Ffree}
}
