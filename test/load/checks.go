//go:build linux

package main

import (
	"fmt"
	"path/filepath"
)

// busyConnections is how many clients ask a node directly when two versions are compared.
const busyConnections = 64

// measureChecks compares a node's checks over TLS with those of the latest release.
func measureChecks(dir string) error {
	var auth, authenticate []*subject
	for _, b := range besideLatest() {
		s, err := openShop(b, filepath.Join(dir, b.name))
		defer s.close()
		if err == nil {
			err = s.addUsedTokens()
		}
		if err != nil {
			return err
		}
		auth, authenticate = append(auth, s.checksAt(checkPath)), append(authenticate, s.checksAt(authenticatePath))
	}
	for _, route := range [][]*subject{auth, authenticate} {
		before, now := route[0], route[len(route)-1]
		now.limit = before
		fmt.Printf("\none node over TLS, %d tokens in turn:", *fill)
		if err := compareAt([]int{busyConnections}, route...); err != nil {
			return err
		}
		if before != now {
			atLeast(tolerated, now.ratio(before, busyConnections), "%s / the latest release", now.name)
		}
	}
	return nil
}

// addUsedTokens returns once the nodes have recorded the first use of each token.
func (s *shop) addUsedTokens() error {
	if err := s.addTokens(*fill); err != nil {
		return err
	}
	if err := inParallel(busyConnections, func(i int) error { return useFor(s.bearers, 0, s.nodes[0], i, busyConnections) }); err != nil {
		return err
	}
	return s.recordUses()
}

func (s *shop) checksAt(path string) *subject {
	return newSubject(s.build.name+", "+filepath.Base(path), nil, s.pids(), checks(s.nodes[0].url, path, s.bearers))
}
