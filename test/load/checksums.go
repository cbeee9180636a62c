//go:build linux

package main

import (
	"fmt"
	"path/filepath"
)

// withoutChecksums is the last release whose nodes neither add checksums nor check their files.
const withoutChecksums = "66b49c23"

// measureChecksums compares the rate of new tokens with that of a release without checksums, turn by turn.
func measureChecksums(dir string) error {
	if filepath.Base(*latest) != withoutChecksums {
		fmt.Printf("\nthe cost of checksums needs RELEASE=%s, and is left out\n", withoutChecksums)
		return nil
	}
	var writers [2]*subject
	for i, b := range [2]build{released(*latest), current()} {
		s, err := openShop(b, filepath.Join(dir, b.name))
		defer s.close()
		if err != nil {
			return err
		}
		leader, _, err := s.roles()
		if err != nil {
			return err
		}
		writers[i] = newSubject(b.name, nil, nil, creates(leader.url))
	}
	before, now := writers[0], writers[1]
	fmt.Printf("\n%-22s %7s %12s %12s %9s\n", "new tokens each second", "clients", before.name, now.name, "speed")
	for _, n := range *clients {
		if err := alternate(before, now, n, 2**turns); err != nil {
			return err
		}
		fmt.Printf("%30d %12.0f %12.0f %9.3f\n", n, before.rows[n].rate(), now.rows[n].rate(), now.ratio(before, n))
		atLeast(0.97, now.ratio(before, n), "new tokens with checksums / without, clients: %d", n)
	}
	return nil
}
