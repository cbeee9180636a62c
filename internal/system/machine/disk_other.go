//go:build !linux && !darwin && !freebsd && !windows

package machine

func measureDisk(string) Disk { return Disk{} }
