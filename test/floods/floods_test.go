//go:build linux

package floods

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"text/tabwriter"
	"time"
)

var timeFlag = flag.Duration("floods.time", 500*time.Millisecond, "how long each flood lasts, and the quiet before it")

// flood is what strangers send to a node until the context ends.
type flood struct {
	name string
	run  func(context.Context, *target)
	// How many connections or streams run opens, and how many of them the node may keep
	// open. 0 and 0: they are not counted.
	opened, most int64
}

// places is how many connections a node allows with the memory and open files that startNode
// gives it.
const places = 800

var floods = []flood{
	{"40 connections with 250 HTTP/2 streams that take no answer", unreadStreams(40), 40 * 250, 40 * 32},
	{"290 connections with 250 HTTP/2 streams that take no answer", unreadStreams(290), 290 * 250, 4 * places},
	{"1000 idle connections", connections(1000, tlsWith("http/1.1"), ""), 1000, places},
	{"1000 unfinished TLS handshakes", connections(1000, (*target).dial, "\x16"), 1000, places},
	{"1000 unfinished headers", connections(1000, tlsWith("http/1.1"), "GET /livez HTTP/1.1\r\nHost: "), 1000, places},
	{"1000 unfinished bodies", connections(1000, tlsWith("http/1.1"), unfinishedBody), 1000, places},
}

// What strangers have opened, and what of it the node holds. Both are counted in the
// process of the flood.
var opened, held atomic.Int64

func TestFloods(t *testing.T) {
	var table strings.Builder
	w := tabwriter.NewWriter(&table, 0, 0, 3, ' ', 0)
	fmt.Fprintln(w, "flood\theld\tmemory (MiB)\tp99 of a user\t")
	for _, f := range floods {
		t.Run(f.name, func(t *testing.T) {
			n := startNode(t)
			quiet := n.measure(*timeFlag)
			before := n.memory("VmRSS")
			flooding := n.flood(f)
			flooded := n.measure(*timeFlag)
			held := flooding.settle()
			n.measure(0) // a new client gets a connection
			if err := n.user().createToken(t.Context()); err != nil {
				t.Error("a flood must not count as a full memory:", err)
			}
			fmt.Fprintf(w, "%s\t%d\t%d → %d\t%s → %s\t\n", f.name, held, before, n.memory("VmHWM"), p99(quiet), p99(flooded))
		})
	}
	_ = w.Flush()
	t.Log("\n" + table.String())
}

// measure authenticates a user again and again, and returns how long each request took.
func (n *node) measure(long time.Duration) (took []time.Duration) {
	n.t.Helper()
	u := n.user()
	defer u.client.CloseIdleConnections()
	for began := time.Now(); time.Since(began) < long || took == nil; time.Sleep(2 * time.Millisecond) {
		start := time.Now()
		if err := u.authenticate(n.t.Context()); err != nil {
			n.t.Fatal("a user with the right password:", err)
		}
		took = append(took, time.Since(start))
	}
	return took
}

func p99(took []time.Duration) time.Duration {
	slices.Sort(took)
	return took[len(took)*99/100].Round(100 * time.Microsecond)
}

// flooding is a process with a flood. It has a low priority, because real strangers would not
// use the node's CPU.
type flooding struct {
	flood
	t      testing.TB
	report *bufio.Scanner
}

const floodVariable = "JETON_FLOOD" // name, address and CA, in lines

func (n *node) flood(f flood) *flooding {
	n.t.Helper()
	cmd := exec.Command("nice", "-n", "19", os.Args[0])
	cmd.Env = append(os.Environ(), floodVariable+"="+strings.Join([]string{f.name, n.address, n.ca}, "\n"))
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return &flooding{f, n.t, bufio.NewScanner(out)}
}

// runFlood runs the flood that the variable names, in a process of its own.
func runFlood(variable string) {
	of := strings.Split(variable, "\n")
	i := slices.IndexFunc(floods, func(f flood) bool { return f.name == of[0] })
	n := &target{address: of[1], ca: of[2]}
	go floods[i].run(context.Background(), n)
	for {
		fmt.Println(opened.Load(), held.Load())
		time.Sleep(100 * time.Millisecond)
	}
}

// settle waits until the flood has opened everything and the node keeps no more of it open than
// allowed.
func (f *flooding) settle() (held int64) {
	f.t.Helper()
	var opened int64
	for began := time.Now(); time.Since(began) < time.Minute && f.report.Scan(); {
		_, _ = fmt.Sscan(f.report.Text(), &opened, &held)
		if opened >= f.opened && held <= f.most {
			return held
		}
	}
	f.t.Errorf("strangers have opened %d and hold %d, want at most %d", opened, held, f.most)
	return held
}
