//go:build linux

package main

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"jeton/model/gateway"
)

// measureProxies compares `jeton guard` with other proxies before the same upstream.
func (s *shop) measureProxies() error {
	bare, err := s.handler("limit: a bare ReverseProxy", nil, s.callers, bareProxy, s.bench.service)
	if err != nil {
		return err
	}
	sidecar, _, err := s.startSidecar(bare)
	if err != nil {
		return err
	}
	logs, err := os.MkdirTemp(s.bench.dir, "logs") // a write in the nodes' config directory would wake them
	if err != nil {
		return err
	}
	logging, _, err := s.startSidecarOf("jeton guard --access-log", s.build.jeton, orders, s.tokenFile, "--access-log", filepath.Join(logs, "access.log"))
	if err != nil {
		return err
	}
	logging.limit = bare
	nginx, err1 := s.startNginx(bare)
	peer, err2 := s.startPeer(bare)
	haproxy, haproxyAddress, err3 := s.startHAProxy(bare)
	if err := errors.Join(err1, err2, err3, s.introduceTo(sidecar, logging)); err != nil {
		return err
	}
	installed := slices.DeleteFunc([]*subject{bare, sidecar.subject, logging.subject, haproxy, nginx, peer}, func(s *subject) bool { return s == nil })
	if err := s.compare("a proxy before the bare handler", []*guard{sidecar, logging}, installed...); err != nil {
		return err
	}
	atLeast(0.9, logging.ratio(bare, s.clients), "jeton guard --access-log / a bare ReverseProxy")
	atLeast(0.95, sidecar.ratio(bare, s.clients), "jeton guard / a bare ReverseProxy")
	if nginx != nil {
		atLeast(1, sidecar.ratio(nginx, s.clients), "  / nginx asking a node")
	}
	if peer != nil {
		atLeast(2, sidecar.ratio(peer, s.clients), "  / oauth2-proxy")
	}
	if _, err := exec.LookPath("wrk"); err != nil || haproxy == nil {
		fmt.Println("\nwrk or HAProxy is not installed, so their comparison is left out")
		return nil
	}
	ratio, err := s.compareByWrk([2]wrkTarget{{haproxy.name, haproxyAddress, s.jwts}, {sidecar.name, sidecar.url, s.callers}})
	if err == nil {
		atLeast(0.7, ratio, "  / HAProxy, by wrk")
	}
	return err
}

func (s *shop) startSidecar(limit *subject) (g *guard, pid int, err error) {
	if g, pid, err = s.startSidecarOf("jeton guard", s.build.jeton, orders, s.tokenFile); err == nil {
		g.limit = limit
	}
	return g, pid, err
}

func (s *shop) startSidecarOf(name, program, service, tokenFile string, flags ...string) (g *guard, pid int, err error) {
	address, admin := freeAddress(), freeAddress()
	pid, err = s.start(address, program, append([]string{
		"guard", service, "--listen", address, "--admin-listen", admin,
		"--url", strings.Join(s.authorizer().urls, ","), "--cacert", s.caFile, "--token-file", tokenFile,
	}, flags...)...)
	if err != nil {
		return nil, 0, err
	}
	g = &guard{subject: s.subject(name, nil, address, s.callers, pid), url: address}
	g.status = func() (guardStatus, error) {
		text, err := s.do(http.MethodGet, "http://"+admin+"/metrics", "")
		lease, err1 := metricIn(text, "jeton_guard_has_lease")
		local, err2 := metricIn(text, `jeton_guard_requests_total{result="local"}`)
		asked, err3 := metricIn(text, `jeton_guard_requests_total{result="asked"}`)
		ready, err4 := metricIn(text, "jeton_guard_ready")
		return guardStatus{Lease: lease == 1 && ready == 1, Local: uint64(local), Asked: uint64(asked)}, errors.Join(err, err1, err2, err3, err4)
	}
	return g, pid, g.waitForLease()
}

// startNginx returns nil if nginx is not installed.
func (s *shop) startNginx(limit *subject) (*subject, error) {
	if _, err := exec.LookPath("nginx"); err != nil {
		fmt.Println("\nnginx is not installed, so it is left out")
		return nil, nil
	}
	site := s.authorizer().askedBy(gateway.Options{Pattern: orders, Services: []gateway.Service{{Name: orders, URL: "http://" + ordersHost, Upstream: s.bench.service}}})
	if err := s.bench.startNginx(&s.running, site); err != nil {
		return nil, err
	}
	if err := introduce(site.Listen, s.callers); err != nil {
		return nil, err
	}
	children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", s.running.pids[len(s.running.pids)-1]))
	var workers []int
	for child := range strings.FieldsSeq(string(children)) {
		pid, _ := strconv.Atoi(child)
		workers = append(workers, pid)
	}
	return s.subject("nginx asking a node", limit, site.Listen, s.callers, workers...), err
}

// startPeer returns nil without -oauth2-proxy.
func (s *shop) startPeer(limit *subject) (*subject, error) {
	if *oauth2Proxy == "" {
		return nil, nil
	}
	args, err := s.bench.peerArgs()
	if err != nil {
		return nil, err
	}
	address := freeAddress()
	pid, err := s.start(address, *oauth2Proxy, append(args, "--http-address="+address, "--upstream="+s.bench.service)...)
	return s.subject("oauth2-proxy, the shortest JWTs", limit, address, s.jwts, pid), err
}

// strangers are connections without a valid credential.
type strangers struct {
	name        string
	connections int
	send        func(*connection) // returns when the connection fails or its deadline passes
}

const floodLasts = 3 * time.Second

// measureSidecarMemory prints the peak memory of `jeton guard`, in use and during floods.
func (s *shop) measureSidecarMemory() error {
	guess := func(padding int) func(*connection) {
		header := "\r\nX-Padding: " + strings.Repeat("x", padding)
		return func(conn *connection) {
			for err := error(nil); err == nil; {
				_, _, err = conn.ask(order(0, "Bearer "+rand.Text()+header))
			}
		}
	}
	stall := func(sent []byte) func(*connection) {
		return func(conn *connection) {
			_, _ = conn.Write(sent)
			_, _ = io.Copy(io.Discard, conn)
		}
	}
	unfinished := bytes.TrimSpace(order(0, strings.Repeat("x", 15<<10)))
	fmt.Printf("\n%-34s %9s   %s\n", "jeton guard", "seconds", "peak MiB of memory")
	inUse, failed := s.sidecarPeak(fmt.Sprintf("%d credentials in use", len(s.callers)), func(g *guard) error { return g.turn(s.clients, floodLasts) })
	var peaks []float64
	for _, f := range []strangers{
		{"send random tokens", 1000, guess(0)},
		{"send headers of 15 KiB", 1000, guess(15 << 10)},
		{"send headers of 2 MiB", 100, guess(2 << 20)},
		{"fill HTTP/2's windows", 1000, fillWindows},
		{"stay idle", 8000, stall(nil)},
		{"never end a header", 2000, stall(unfinished)},
		{"never end a header", 8000, stall(unfinished)},
	} {
		peak, err := s.sidecarPeak(fmt.Sprint(f.connections, " ", f.name), f.flood)
		peaks, failed = append(peaks, peak), errors.Join(failed, err)
	}
	atMost(50, inUse, "jeton guard, %d credentials in use: peak MiB of memory", len(s.callers))
	atMost(1.2, peaks[len(peaks)-1]/peaks[len(peaks)-2], "  with 8000 / with 2000 strangers who never end a header")
	return failed
}

// fillWindows sends enough uploads over HTTP/2 to fill the window of their connection. The guard refuses them,
// but cannot finish its responses, because they are not read.
func fillWindows(conn *connection) {
	const streams, frameSize = 4, 16_000
	var block bytes.Buffer
	for name, value := range map[string]string{":method": http.MethodPost, ":scheme": "http", ":authority": ordersHost, ":path": "/"} {
		_ = hpack.NewEncoder(&block).WriteField(hpack.HeaderField{Name: name, Value: value, Sensitive: true})
	}
	// The guard may close the connection at any time, so errors are expected.
	frames := http2.NewFramer(conn, conn)
	_, _ = io.WriteString(conn, http2.ClientPreface)
	_ = frames.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize})
	_, _ = frames.ReadFrame() // the guard's settings
	for i := range uint32(streams) {
		_ = frames.WriteHeaders(http2.HeadersFrameParam{StreamID: 2*i + 1, BlockFragment: block.Bytes(), EndHeaders: true})
	}
	for window, i := 65535, uint32(0); ; i++ {
		for window < frameSize {
			f, err := frames.ReadFrame()
			if err != nil {
				return
			}
			if update, ok := f.(*http2.WindowUpdateFrame); ok && update.StreamID == 0 {
				window += int(update.Increment)
			}
		}
		if window -= frameSize; frames.WriteData(2*(i%streams)+1, false, payload[:frameSize]) != nil {
			return
		}
	}
}

// sidecarPeak starts another `jeton guard`, because a process keeps its memory for a while. When that has
// cached all callers, it returns the peak memory during f, in MiB.
func (s *shop) sidecarPeak(name string, f func(*guard) error) (float64, error) {
	g, pid, err := s.startSidecar(nil)
	if err != nil {
		return 0, err
	}
	defer func() { _ = syscall.Kill(pid, syscall.SIGTERM) }()
	if err := g.learn(s.callers); err != nil {
		return 0, err
	}
	watched := &cluster{nodes: []*process{{cmd: &exec.Cmd{Process: &os.Process{Pid: pid}}}}}
	if _, err = watched.watch(name, func() error { return f(g) }); err != nil {
		err = fmt.Errorf("jeton guard, %s: a known caller failed: %w", name, err)
	}
	return float64(watched.peakMemory), err
}

// flood keeps the strangers connected for floodLasts, beside one known caller who connected earlier.
// All requests of that caller must succeed.
func (f strangers) flood(g *guard) error {
	known, err := g.dial()
	if err != nil {
		return err
	}
	defer known.close()
	err = known.do()
	var flooding sync.WaitGroup
	defer flooding.Wait()
	dialer := net.Dialer{Deadline: time.Now().Add(floodLasts)}
	for range f.connections {
		flooding.Go(func() {
			for ; time.Now().Before(dialer.Deadline); time.Sleep(100 * time.Millisecond) {
				if conn, err := dialer.Dial("tcp", g.url); err == nil { // the guard may refuse strangers
					_ = conn.SetDeadline(dialer.Deadline)
					f.send(&connection{conn, bufio.NewReader(conn)})
					_ = conn.Close()
				}
			}
		})
	}
	for ; err == nil && time.Now().Before(dialer.Deadline); time.Sleep(10 * time.Millisecond) {
		err = known.do()
	}
	return err
}
