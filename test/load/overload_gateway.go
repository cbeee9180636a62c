//go:build linux

package main

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// gatewayBatch is how many checks the gateway pipelines in one write. A lone check costs the gateway half as
	// much as it costs the node, and a new connection costs more, so one core could not offer three times the peak.
	gatewayBatch = 16
	// gatewayPatience is the timeout in the nginx configuration that `jeton gateway` prints.
	gatewayPatience = time.Second
	// gatewayLag bounds a burst. A late gateway skips older checks, and does not count them as offered.
	gatewayLag = 50 * time.Millisecond
	// peakConnections keep a node busy without overloading it. mostConnections stay below a node's limit.
	peakConnections, mostConnections = 8, 8192
	// manyConnections show how much of the peak a node loses to more connections alone, without any flood.
	manyConnections = 128
)

// cheapTLS omits the post-quantum key exchange, because the gateway's core must keep up with its handshakes.
var cheapTLS = &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}}

// openGateway sends batches of checks at a fixed rate, and opens a connection whenever no connection is idle.
type openGateway struct {
	address  string
	batch    []byte
	arrivals chan time.Time // unbuffered, so only an idle connection receives a batch

	offered, dialed int
	open, served    atomic.Int64
	hungUp          atomic.Int64 // checks whose connection the node has closed
	mu              sync.Mutex
	refusals        []time.Duration // with a 503, or by closing the connection
}

// measureGatewayFlood offers the leader three times the checks that it can serve. The guards know no other node,
// so they cannot avoid the flood.
func (o *overload) measureGatewayFlood() error {
	leader, _, err := o.roles()
	if err == nil {
		err = o.startWarm("-nodes", leader.url)
	}
	if err != nil {
		return err
	}
	var batch []byte
	for _, bearer := range o.callers.bearers[:gatewayBatch] {
		batch = append(batch, request(http.MethodGet, "/_jeton/check/shop/api-0/", bearer)...)
	}
	const unreachableRate = 1e6 // every connection gets its next batch at once
	duration := time.Duration(*turns) * *lasts
	rateWith := func(connections int64) float64 {
		return float64(offer(leader, batch, unreachableRate, connections, duration).served.Load()) / duration.Seconds()
	}
	peak, withMany := rateWith(peakConnections), rateWith(manyConnections)
	o.update(func(s *observations) { s.fewestLeases = s.counts.Leases })
	g, seconds := offer(leader, batch, 3*peak, mostConnections, 2*duration), 2*duration.Seconds()
	offered, served, refused := float64(g.offered)/seconds, float64(g.served.Load())/seconds, float64(len(g.refusals))/seconds
	leased, p99 := o.leasedPercent(o.observed().fewestLeases), math.NaN()
	if len(g.refusals) > 0 {
		p99 = percentile(g.refusals, 99)
	}
	o.recovery = o.awaitHealth(time.Now())
	o.note = fmt.Sprintf("checks a second: peak %.0f, with %d connections %.0f; offered %.0f, served %.0f, refused %.0f, of those by closing %.0f; %d connections opened",
		peak, manyConnections, withMany, offered, served, refused, float64(g.hungUp.Load())/seconds, g.dialed)
	atLeast(2.9, offered/peak, "overload, gateway: checks actually offered / the node's peak")
	atLeast(80, 100*served/peak, "  checks served, in %% of the peak")
	atMost(1, 100*(offered-served-refused)/offered, "  %% of the checks that were neither served nor refused in time")
	atMost(100, p99, "  p99 of the refusals, in ms")
	atLeast(99, leased, "  lowest %% of the node's guards with a lease")
	return nil
}

// offer sends a node that many checks a second, and returns the gateway once all checks have ended.
func offer(node *process, batch []byte, rate float64, connections int64, duration time.Duration) *openGateway {
	g := &openGateway{address: strings.TrimPrefix(node.url, "https://"), batch: batch, arrivals: make(chan time.Time)}
	batchesIn := func(d time.Duration) int { return int(d.Seconds() * rate / gatewayBatch) }
	var working sync.WaitGroup
	for began, handled := time.Now(), 0; time.Since(began) < duration; time.Sleep(time.Millisecond) {
		due := batchesIn(time.Since(began))
		for handled = max(handled, due-batchesIn(gatewayLag)); handled < due; handled++ {
			now := time.Now()
			select {
			case g.arrivals <- now:
			default:
				if g.open.Load() >= connections {
					continue
				}
				g.open.Add(1)
				g.dialed++
				working.Go(func() { g.connect(now) })
			}
			g.offered += gatewayBatch
			runtime.Gosched() // sends the batch now, so that the gateway's own queue does not count as the node's latency
		}
	}
	close(g.arrivals)
	working.Wait()
	return g
}

// connect sends a batch over a new connection, and then further batches until a check fails or takes too long.
func (g *openGateway) connect(arrived time.Time) {
	defer g.open.Add(-1)
	tcp, err := (&net.Dialer{Deadline: arrived.Add(gatewayPatience), KeepAlive: -1}).Dial("tcp", g.address)
	if err != nil {
		return
	}
	defer tcp.Close()
	conn := tls.Client(tcp, cheapTLS)
	responses := bufio.NewReader(conn)
	for more := true; more; arrived, more = <-g.arrivals {
		_ = conn.SetDeadline(arrived.Add(gatewayPatience))
		if _, err := conn.Write(g.batch); err != nil {
			if !errors.Is(err, os.ErrDeadlineExceeded) { // the node has shed the handshake
				g.hungUp.Add(gatewayBatch)
				g.noteRefusals(gatewayBatch, arrived)
			}
			return
		}
		for range gatewayBatch {
			status, closes, err := skimResponse(responses)
			switch status {
			case http.StatusOK:
				g.served.Add(1)
			case http.StatusServiceUnavailable:
				g.noteRefusals(1, arrived)
			}
			if err != nil || closes {
				return
			}
		}
	}
}

func (g *openGateway) noteRefusals(checks int, arrived time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.refusals = append(g.refusals, slices.Repeat([]time.Duration{time.Since(arrived)}, checks)...)
}

// skimResponse reads a response that has a Content-Length. Unlike http.ReadResponse, it builds no map of headers.
func skimResponse(r *bufio.Reader) (status int, closes bool, err error) {
	for length := 0; ; {
		line, err := r.ReadSlice('\n')
		if err != nil {
			return 0, false, err
		}
		switch name, value, _ := bytes.Cut(bytes.TrimSpace(line), []byte(" ")); string(name) {
		case "HTTP/1.1":
			status, _ = strconv.Atoi(string(value[:min(3, len(value))]))
		case "Content-Length:":
			length, _ = strconv.Atoi(string(value))
		case "Connection:":
			closes = string(value) == "close"
		case "":
			_, err = r.Discard(length)
			return status, closes, err
		}
	}
}
