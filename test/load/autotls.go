//go:build linux

package main

import (
	"errors"
	"fmt"
	"path/filepath"

	"jeton/model/service"
)

// measureAutoTLS compares --tls auto with a team's own certificate. Both certificates have P-256 keys.
func measureAutoTLS(dir string) error {
	if err := inShop(current(), filepath.Join(dir, "calls"), (*shop).compareCertificates); err != nil {
		return err
	}
	return compareStarts(dir)
}

func (s *shop) compareCertificates() error {
	pair, err := writeCertificate(s.bench.dir)
	if err := errors.Join(err, s.addTokens(1)); err != nil {
		return err
	}
	s.callers = s.bearers
	plain, plainGuard, err1 := s.startService("limit: plain HTTP", "plain", "http://", service.Service{})
	own, ownGuard, err2 := s.startService("--tls-cert", "own", "https://", service.Service{}, "--tls-cert", pair, "--tls-key", pair)
	auto, autoGuard, err3 := s.startService("--tls auto", "auto", "https://", service.Service{TLS: service.AutoTLS}, "--tls", "auto")
	bareURL, barePID, err4 := s.serveTLS(pair, bareProxy, s.bench.service)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return err
	}
	own.limit, auto.limit = plain, plain
	if err := s.compare("jeton proxy and jeton guard", []*guard{plainGuard, ownGuard, autoGuard}, plain, own, auto); err != nil {
		return err
	}
	atLeast(0.95, auto.ratio(own, s.clients), "calls with --tls auto / with --tls-cert")

	bare := newSubject("limit: a bare ReverseProxy", nil, append(s.pids(), barePID), s.reconnecting(bareURL))
	own = newSubject(own.name, bare, ownGuard.pids, s.reconnecting("https://"+ownGuard.url))
	auto = newSubject(auto.name, bare, autoGuard.pids, s.reconnecting("https://"+autoGuard.url))
	if err := s.compare("jeton guard, a full TLS handshake for each call", nil, bare, own, auto); err != nil {
		return err
	}
	atLeast(0.95, auto.ratio(own, s.clients), "new connections with --tls auto / with --tls-cert")
	return nil
}

// startService creates a service in the namespace shop, and starts its guard and a caller's proxy.
func (s *shop) startService(title, name, scheme string, record service.Service, guardFlags ...string) (*subject, *guard, error) {
	record.URL = scheme + name + ".example"
	name = "shop/" + name
	tokenFile, err := s.addRecord(name, record)
	if err != nil {
		return nil, nil, err
	}
	g, guardPID, err := s.startSidecarOf(title, s.build.jeton, name, tokenFile, guardFlags...)
	if err != nil {
		return nil, nil, err
	}
	address, proxyPID, err := s.startCallersProxyOf(name, scheme+g.url)
	return s.subject(title, nil, address, s.callers, proxyPID, guardPID), g, err
}

// reconnecting prepares clients that open a connection for each request.
func (s *shop) reconnecting(url string) func() (client, error) {
	call := func() error { return introduce(url, s.callers[:1]) }
	return func() (client, error) { return client{do: call, close: func() {}}, nil }
}

// compareStarts starts guards all at once, with and without AutoTLS. Each start gets a new cluster, so that no
// earlier start has used up the namespace's signing quota.
func compareStarts(dir string) error {
	guards := min(*herdSize, stampedeSize)
	fmt.Printf("\n%-34s %16s %16s %8s\n", fmt.Sprint(guards, " guards start together"), "seconds without", "with AutoTLS", "ratio")
	var ratios []float64
	for turn := range *turns {
		seconds := map[bool]float64{}
		autoFirst := turn%2 == 1
		for _, auto := range []bool{autoFirst, !autoFirst} {
			err := inShop(current(), filepath.Join(dir, fmt.Sprint(turn, "-", auto)), func(s *shop) error {
				took, err := (&herd{shop: s}).stampede(guards, fmt.Sprint("-auto-tls=", auto))
				seconds[auto] = took.Seconds()
				return err
			})
			if err != nil {
				return err
			}
		}
		ratios = append(ratios, seconds[true]/seconds[false])
		fmt.Printf("%-34s %16.2f %16.2f %8.2f\n", fmt.Sprint("turn ", turn+1), seconds[false], seconds[true], ratios[turn])
	}
	atMost(1.2, median(ratios), "%d guards start together: seconds with AutoTLS / without", guards)
	return nil
}
