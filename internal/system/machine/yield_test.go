package machine

import (
	"net"
	"runtime"
	"sync/atomic"
	"testing"
)

func TestYieldWaitsForGoroutinesWhoseSocketsHaveData(t *testing.T) {
	if runtime.GOOS == "windows" {
		return // it only yields to runnable goroutines there
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	yield, release, err := Machine{}.Yielder()
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	var received atomic.Int64
	go func() {
		for {
			if _, _, err := socket.ReadFrom(make([]byte, 1)); err != nil {
				return
			}
			received.Add(1)
		}
	}()
	// The scheduler sometimes takes a goroutine out of order, and the kernel may deliver a packet late. With
	// runtime.Gosched in place of yield, almost no packet is received in time.
	const packets = 1000
	inTime := 0
	for sent := range int64(packets) {
		if _, err := socket.WriteTo([]byte{0}, socket.LocalAddr()); err != nil {
			t.Fatal(err)
		}
		if yield(); received.Load() > sent {
			inTime++
		}
	}
	if inTime < packets/2 {
		t.Errorf("yield has waited for %d of %d packets", inTime, packets)
	}
}
