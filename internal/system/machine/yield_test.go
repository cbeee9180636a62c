package machine

import (
	"net"
	"runtime"
	"testing"
	"time"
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
	received := make(chan struct{}, 1)
	go func() {
		for {
			if _, _, err := socket.ReadFrom(make([]byte, 1)); err != nil {
				return
			}
			received <- struct{}{}
		}
	}()
	// The scheduler sometimes takes a goroutine out of order, and the kernel may deliver a packet late. With
	// runtime.Gosched in place of yield, almost no packet is received in time.
	const packets = 1000
	inTime := 0
	for range packets {
		if _, err := socket.WriteTo([]byte{0}, socket.LocalAddr()); err != nil {
			t.Fatal(err)
		}
		if yield(); len(received) > 0 {
			inTime++
		}
		// A busy machine can hold up the reader for hundreds of rounds, and a full socket would drop packets.
		select {
		case <-received:
		case <-time.After(time.Minute):
			t.Fatal("a packet has not arrived")
		}
	}
	if inTime < packets/2 {
		t.Errorf("yield has waited for %d of %d packets", inTime, packets)
	}
}
