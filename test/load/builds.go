//go:build linux

package main

import (
	"path/filepath"
	"syscall"
)

// build is one version of Jeton.
type build struct {
	name  string
	jeton string // the program
	herd  string // the command herd, with this version's client
}

// current returns the version that is measured.
func current() build { return build{"this tree", *program, *herdProgram} }

// released returns the version that `make load` has built into a directory.
func released(dir string) build {
	return build{filepath.Base(dir), filepath.Join(dir, "jeton"), filepath.Join(dir, "herd")}
}

// besideLatest returns the latest release, if there is one, and then the current version.
func besideLatest() []build {
	if *latest == "" {
		return []build{current()}
	}
	return []build{released(*latest), current()}
}

// openShop starts a cluster of one version, with a bare handler as the upstream of its services. The shop must be
// closed, also with an error.
func openShop(b build, dir string, settings ...string) (*shop, error) {
	e, err := startEmptyEstate(b.jeton, dir, settings...)
	s := &shop{estate: e, build: b, bench: &bench{dir: dir}, caFile: e.authorizer().caFile, clients: (*connections)[0]}
	if err == nil {
		s.bench.service, _, err = s.serve(bareHandler)
	}
	return s, err
}

func (s *shop) close() {
	s.running.stop()
	s.stop(syscall.SIGKILL)
}

// inShop runs f with a cluster that has accounts, but no tokens or services yet.
func inShop(b build, dir string, f func(*shop) error) error {
	s, err := openShop(b, dir)
	defer s.close()
	if err != nil {
		return err
	}
	return f(s)
}

// addOrders creates the service orders, and the tokens of its callers.
func (s *shop) addOrders() (err error) {
	if err := s.addTokens(min(*fill, credentialsInUse)); err != nil {
		return err
	}
	s.callers = s.bearers
	s.tokenFile, err = s.addService(orders)
	return err
}
