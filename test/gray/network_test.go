//go:build linux

package gray

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"jeton/internal/testing/programtest"
)

// network is a switch between TUN devices. Unlike a bridge, it can delay packets on a kernel without netem,
// and no segmentation offload hides the real size of a packet.
type network struct {
	subnet int32
	mtu    int
	links  [256]atomic.Pointer[link] // by the last byte of the address
}

// subnets gives each row its own addresses, because the clients of all rows share one namespace.
var subnets atomic.Int32

// link connects a machine to the switch. Loss and delay apply in each direction.
type link struct {
	address     string
	device      *os.File
	lossPercent atomic.Int64
	delay       atomic.Int64 // in nanoseconds
	maxSent     atomic.Int64 // larger packets from the machine are dropped
}

// connect adds a link to the network namespace of the calling thread.
func (n *network) connect(t *testing.T, host int) *link {
	name := fmt.Sprint("gray", n.subnet)
	l := &link{address: fmt.Sprintf("10.77.%d.%d", n.subnet, host), device: openTUN(t, name)}
	l.maxSent.Store(int64(n.mtu))
	programtest.RunIn(t, "", "ip", "address", "add", l.address+"/24", "dev", name)
	programtest.RunIn(t, "", "ip", "link", "set", name, "mtu", fmt.Sprint(n.mtu), "up")
	programtest.RunIn(t, "", "ip", "link", "set", "lo", "up")
	n.links[host].Store(l)
	go n.forward(l)
	return l
}

func openTUN(t *testing.T, name string) *os.File {
	request, err := unix.NewIfreq(name)
	must(t, err)
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	must(t, os.NewSyscallError("open /dev/net/tun", err))
	must(t, unix.IoctlIfreq(fd, unix.TUNSETIFF, request))
	device := os.NewFile(uintptr(fd), name)
	t.Cleanup(func() { _ = device.Close() })
	return device
}

// forward delivers a machine's IPv4 packets until its device is closed.
func (n *network) forward(from *link) {
	const destinationHost = 19 // the offset in the IPv4 header
	data := make([]byte, n.mtu)
	for {
		size, err := from.device.Read(data)
		if err != nil {
			return
		}
		to := n.links[data[destinationHost]].Load()
		if version := data[0] >> 4; version != 4 || to == nil || int64(size) > from.maxSent.Load() || from.loses() || to.loses() {
			continue
		}
		packet := slices.Clone(data[:size])
		deliver := func() { _, _ = to.device.Write(packet) } // the row may have ended
		if delay := time.Duration(from.delay.Load() + to.delay.Load()); delay > 0 {
			time.AfterFunc(delay, deliver)
		} else {
			deliver()
		}
	}
}

func (l *link) loses() bool { return rand.Int64N(100) < l.lossPercent.Load() }
