//go:build linux

package gray

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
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

// clientHost is the last byte of the clients' address.
const clientHost = 100

// subnets gives each row its own addresses, because the clients of all rows share one namespace.
var subnets atomic.Int32

// link connects a machine to the switch. Loss and delay apply in each direction.
type link struct {
	address     string
	device      *os.File
	lossPercent atomic.Int64
	delay       atomic.Int64 // in nanoseconds
	maxSent     atomic.Int64 // larger packets from the machine are dropped
	partitioned atomic.Bool  // the machine reaches only the clients

	bitsPerSecond atomic.Int64 // limits the packets to the machine; 0 is no limit
	queue         chan queuedPacket

	mu       sync.Mutex
	received map[connection]int // bytes
	dead     connection         // its packets are dropped
}

// queueLength is how many packets can wait for a slow link. At 2 Mbit/s, that is 0.2 s.
const queueLength = 32

type queuedPacket struct {
	data    []byte
	arrived time.Time
}

// connection identifies a TCP connection of a link's machine.
type connection struct {
	peer                *link
	localPort, peerPort uint16
}

// connect adds a link to the network namespace of the calling thread.
func (n *network) connect(t *testing.T, host int) *link {
	name := fmt.Sprint("gray", n.subnet)
	l := &link{address: fmt.Sprintf("10.77.%d.%d", n.subnet, host), device: openTUN(t, name)}
	l.queue, l.received = make(chan queuedPacket, queueLength), map[connection]int{}
	l.maxSent.Store(int64(n.mtu))
	programtest.RunIn(t, "", "ip", "address", "add", l.address+"/24", "dev", name)
	programtest.RunIn(t, "", "ip", "link", "set", name, "mtu", fmt.Sprint(n.mtu), "up")
	programtest.RunIn(t, "", "ip", "link", "set", "lo", "up")
	n.links[host].Store(l)
	go n.forward(l)
	go l.drain(t.Context())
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
	const destinationHost, sourcePort, destinationPort = 19, 20, 22 // offsets in a packet without IP options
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
		if clients := n.links[clientHost].Load(); from != clients && to != clients && (from.partitioned.Load() || to.partitioned.Load()) {
			continue
		}
		source, destination := binary.BigEndian.Uint16(data[sourcePort:]), binary.BigEndian.Uint16(data[destinationPort:])
		if !from.carries(connection{to, source, destination}, 0) || !to.carries(connection{from, destination, source}, size) {
			continue
		}
		packet := slices.Clone(data[:size])
		deliver := func() { to.deliver(packet) }
		if delay := time.Duration(from.delay.Load() + to.delay.Load()); delay > 0 {
			time.AfterFunc(delay, deliver)
		} else {
			deliver()
		}
	}
}

func (l *link) loses() bool { return rand.Int64N(100) < l.lossPercent.Load() }

// carries counts the bytes that a connection receives, and reports whether the connection is alive.
func (l *link) carries(c connection, received int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.received[c] += received
	return c != l.dead
}

func (l *link) forgetConnections() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.received)
}

// dropBusiestConnection drops all further packets of the connection that has received the most bytes, as a firewall
// does that has lost its state. Neither end sees a reset.
func (l *link) dropBusiestConnection() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for c, bytes := range l.received {
		if bytes > l.received[l.dead] {
			l.dead = c
		}
	}
}

// deliver passes a packet to the machine. A slow link queues the packet, or drops it if the queue is full.
func (l *link) deliver(packet []byte) {
	if l.bitsPerSecond.Load() == 0 {
		_, _ = l.device.Write(packet) // the test may have ended
		return
	}
	select {
	case l.queue <- queuedPacket{packet, time.Now()}:
	default:
	}
}

// drain delivers the queued packets at the link's rate. A late wakeup does not delay the later packets.
func (l *link) drain(ctx context.Context) {
	var busyUntil time.Time
	for {
		select {
		case packet := <-l.queue:
			if packet.arrived.After(busyUntil) {
				busyUntil = packet.arrived
			}
			if rate := l.bitsPerSecond.Load(); rate > 0 {
				busyUntil = busyUntil.Add(time.Duration(8*len(packet.data)) * time.Second / time.Duration(rate))
			}
			time.Sleep(time.Until(busyUntil))
			_, _ = l.device.Write(packet.data) // the test may have ended
		case <-ctx.Done():
			return
		}
	}
}
