//go:build linux

package main

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"path/filepath"
	"time"
)

// tolerated is how a figure may compare with that of the latest release: a tenth worse.
const tolerated = 0.9

// measureHeadlines compares the figures that users notice first with those of the latest release, and marks
// each that is over a tenth worse. Each version has its own nodes, guards and proxies.
func measureHeadlines(dir string) error {
	if *latest == "" {
		fmt.Println("\nwithout -latest, the latest release is left out")
		return nil
	}
	builds := [2]build{released(*latest), current()}
	fmt.Printf("\n%-44s %12s %12s %9s\n", "headline figures", builds[0].name, builds[1].name, "speed")
	if err := compareRunning(builds, dir); err != nil {
		return err
	}
	var seconds [2]float64
	for i, b := range builds {
		err := inShop(b, filepath.Join(dir, b.name+"-stampede"), func(s *shop) error {
			took, err := (&herd{shop: s}).stampede(stampedeSize)
			if seconds[i] = took.Seconds(); errors.Is(err, errNoLease) { // that must not hide the other figures
				seconds[i], err = math.Inf(1), nil
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	printHeadline(fmt.Sprint(stampedeSize, " guards start together, seconds"), seconds, seconds[0]/seconds[1])
	return nil
}

// compareRunning compares the rates of two versions turn by turn, and the time of an upload.
func compareRunning(builds [2]build, dir string) error {
	var rates [2][]*subject
	var uploads [2]float64
	for i, b := range builds {
		s, err := openShop(b, filepath.Join(dir, b.name))
		defer s.close()
		if err != nil {
			return err
		}
		pair, err := writeCertificate(s.bench.dir)
		if err != nil {
			return err
		}
		if rates[i], err = s.startHeadlines(pair); err != nil {
			return err
		}
		if uploads[i], err = s.timeUpload(pair); err != nil {
			return err
		}
	}
	n := (*connections)[0]
	for i, before := range rates[0] {
		now := rates[1][i]
		err := alternate(before, now, n, 2**turns)
		if err == nil && now.ratio(before, n) < tolerated { // a shared machine is noisy, so make sure
			err = alternate(before, now, n, 4**turns)
		}
		if err != nil {
			return err
		}
		printHeadline(now.name+", each second", [2]float64{before.rows[n].rate(), now.rows[n].rate()}, now.ratio(before, n))
	}
	printHeadline(fmt.Sprintf("%d MiB to a guard %v away, seconds", transferSize>>20, regionsApart), uploads, uploads[0]/uploads[1])
	return nil
}

// alternate gives two subjects short turns, and lets each be first in half of them.
func alternate(a, b *subject, clients, turns int) error {
	for range turns {
		if err := errors.Join(a.turn(clients, *lasts/4), b.turn(clients, *lasts/4)); err != nil {
			return err
		}
		a, b = b, a
	}
	return nil
}

// printHeadline takes a speed of 1 for no change.
func printHeadline(name string, figures [2]float64, speed float64) {
	mark := ""
	if speed < tolerated || math.IsNaN(speed) { // neither version has finished
		mark = "   WORSE"
	}
	decimals := 0
	if figures[0] < 100 {
		decimals = 2
	}
	fmt.Printf("%-44s %12.*f %12.*f %9.2f%s\n", name, decimals, figures[0], decimals, figures[1], speed, mark)
	atLeast(tolerated, speed, "%s: speed / the latest release", name)
}

// startHeadlines returns the subjects in the order in which they should be measured: changes grow the state.
func (s *shop) startHeadlines(pair string) ([]*subject, error) {
	if err := errors.Join(s.addOrders(), s.newUser()); err != nil {
		return nil, err
	}
	leader, _, err := s.roles()
	if err != nil {
		return nil, err
	}
	middleware := &herd{shop: s}
	if err := middleware.add(orders, s.tokenFile, 1, 0); err != nil {
		return nil, err
	}
	sidecar, _, err1 := s.startSidecar(nil)
	hops, _, err2 := s.startTwoHops(pair)
	if err := errors.Join(err1, err2, middleware.waitForLeases()); err != nil {
		return nil, err
	}
	return []*subject{
		newSubject("checks at "+checkPath, nil, nil, checks(leader.url, checkPath, s.callers)),
		newSubject("checks at _authenticate", nil, nil, checks(leader.url, authenticatePath, s.callers)),
		newSubject("requests through client.Guard", nil, nil, ordering(middleware.urls[0], s.callers)),
		newSubject("requests through jeton guard", nil, nil, sidecar.dial),
		newSubject("through a proxy and a guard", nil, nil, hops.dial),
		newSubject("revocations", nil, nil, revocations(leader.url)),
		newSubject("new tokens", nil, nil, creates(leader.url)),
	}, errors.Join(introduce(middleware.urls[0], s.callers), s.introduceTo(sidecar))
}

// timeUpload returns the seconds that an upload takes through a proxy and a distant guard.
func (s *shop) timeUpload(pair string) (float64, error) {
	_, proxy, stop, err := s.startDistantGuard(pair)
	if err != nil {
		return 0, err
	}
	defer stop()
	t := transfer{url: proxy, client: newClient((*http.Protocols).SetHTTP1), upload: true}
	for began := time.Now(); err == nil && time.Since(began) < time.Second; {
		err = t.turn(s.callers[0])
	}
	if err != nil {
		return 0, err
	}
	return percentile(t.measured, 50) / 1000, nil
}
