//go:build linux

package gray

import (
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"jeton/internal/testing/disktest"
)

// disk delays or fails the fsync and fdatasync calls of a machine.
type disk struct {
	delay atomic.Int64 // in nanoseconds
	fault atomic.Pointer[func(disktest.Call) unix.Errno]
}

func (d *disk) sync(call disktest.Call) unix.Errno {
	time.Sleep(time.Duration(d.delay.Load()))
	if fault := d.fault.Load(); fault != nil {
		return (*fault)(call)
	}
	return 0
}
