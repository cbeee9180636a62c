//go:build linux

package main

import (
	"fmt"
	"os"
	"path/filepath"
)

// measureChecksums compares the rate of new tokens with that of a release without checksums. Two clusters of one
// version differ by several percent, so each turn has a new pair of clusters.
func measureChecksums(dir string) error {
	if *oldBuild == "" {
		fmt.Println("\nwithout -old, the cost of checksums is left out")
		return nil
	}
	builds := [2]build{released(*oldBuild), current()}
	before, now := newSubject(builds[0].name, nil, nil, nil), newSubject(builds[1].name, nil, nil, nil)
	writers := [2]*subject{before, now}
	for range *turns {
		if err := writeToNewClusters(builds, writers, dir); err != nil {
			return err
		}
		// Each version starts first in half of the turns.
		builds[0], builds[1], writers[0], writers[1] = builds[1], builds[0], writers[1], writers[0]
	}
	fmt.Printf("\n%-22s %7s %12s %12s %9s\n", "new tokens each second", "clients", before.name, now.name, "speed")
	for _, n := range *clients {
		fmt.Printf("%30d %12.0f %12.0f %9.3f\n", n, before.rows[n].rate(), now.rows[n].rate(), now.ratio(before, n))
		atLeast(0.97, now.ratio(before, n), "new tokens with checksums / without, clients: %d", n)
	}
	return nil
}

// writeToNewClusters starts a cluster of each version, and lets its writer create tokens there.
func writeToNewClusters(builds [2]build, writers [2]*subject, dir string) error {
	defer os.RemoveAll(dir)
	for i, b := range builds {
		s, err := openShop(b, filepath.Join(dir, b.name))
		defer s.close()
		if err != nil {
			return err
		}
		leader, _, err := s.roles()
		if err != nil {
			return err
		}
		writers[i].dial = creates(leader.url)
	}
	for _, n := range *clients {
		if err := alternate(writers[0], writers[1], n, 10); err != nil {
			return err
		}
	}
	return nil
}
