//go:build linux

package main

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const (
	uploadSize      = 1 << 30
	proxyMemoryGoal = 30 // MiB
)

// measureCallersProxy compares `jeton proxy` with `jeton guard` before the same upstream.
func measureCallersProxy(dir string) error {
	return inShop(current(), dir, (*shop).compareProxyAndGuard)
}

func (s *shop) compareProxyAndGuard() error {
	if err := s.addOrders(); err != nil {
		return err
	}
	bare, err := s.handler("limit: a bare ReverseProxy", nil, s.callers, bareProxy, s.bench.service)
	if err != nil {
		return err
	}
	sidecar, _, err := s.startSidecar(bare)
	if err != nil {
		return err
	}
	address, pid, err := s.startCallersProxy(s.bench.service)
	if err := errors.Join(err, s.introduceTo(sidecar)); err != nil {
		return err
	}
	// The requests are those of the guard, so the proxy has an Authorization to replace.
	proxy := s.subject("jeton proxy", bare, address, s.callers, pid)
	if err := s.compare("a proxy before the bare handler", []*guard{sidecar}, bare, sidecar.subject, proxy); err != nil {
		return err
	}
	atLeast(1, proxy.ratio(sidecar.subject, s.clients), "jeton proxy / jeton guard")

	fmt.Printf("\n%-44s %9s   %s\n", "jeton proxy", "seconds", "peak MiB of memory")
	for _, n := range *connections {
		if err := watchProxy(pid, fmt.Sprint(n, " busy connections"), func() error { return proxy.turn(n, floodLasts) }); err != nil {
			return err
		}
	}
	sink, _, err := s.serve(countingHandler)
	if err == nil {
		address, pid, err = s.startCallersProxy(sink)
	}
	if err != nil {
		return err
	}
	return watchProxy(pid, "an upload of 1 GiB", func() error { return uploadTo(address) })
}

// startCallersProxy starts `jeton proxy` for the first account in apps.
func (s *shop) startCallersProxy(upstream string) (address string, pid int, err error) {
	return s.startCallersProxyOf(orders, upstream)
}

func (s *shop) startCallersProxyOf(service, upstream string) (address string, pid int, err error) {
	address, file := freeAddress(), filepath.Join(s.bench.dir, "caller.token")
	if err := os.WriteFile(file, []byte(strings.TrimPrefix(s.callers[0], "Bearer ")), 0o600); err != nil {
		return "", 0, err
	}
	pid, err = s.start(address, s.build.jeton, "proxy", service+"="+address, "--to", service+"="+upstream, "--allow-host", ordersHost,
		"--account", "apps/service-0", "--token-file", file, "--url", strings.Join(s.authorizer().urls, ","), "--cacert", s.caFile)
	return address, pid, err
}

func watchProxy(pid int, what string, f func() error) error {
	watched := &cluster{nodes: []*process{{cmd: &exec.Cmd{Process: &os.Process{Pid: pid}}}}}
	_, err := watched.watch(what, f)
	atMost(proxyMemoryGoal-1, float64(watched.peakMemory), "jeton proxy, %s: peak MiB, rounded down", what)
	return err
}

// uploadTo fails unless the whole body has arrived at a countingHandler.
func uploadTo(address string) error {
	conn, err := dial(address)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = fmt.Fprintf(conn, "PUT / HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n\r\n", address, uploadSize)
	piece := make([]byte, 1<<20)
	for sent := 0; sent < uploadSize && err == nil; sent += len(piece) {
		_, err = conn.Write(piece)
	}
	status, body, askErr := conn.ask(nil)
	if err = cmp.Or(err, askErr); err == nil && (status != http.StatusOK || string(body) != fmt.Sprint(uploadSize)) {
		err = fmt.Errorf("the upload gets %d: %s", status, body)
	}
	return err
}
