//go:build linux

package gray

import (
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"jeton/internal/testing/disktest"
)

// disk delays the fsync and fdatasync calls of a machine.
type disk struct {
	delay atomic.Int64 // in nanoseconds
}

func (d *disk) sync(disktest.Call) unix.Errno {
	time.Sleep(time.Duration(d.delay.Load()))
	return 0
}
