//go:build linux

package main

import (
	"os"
	"regexp"
)

var blamed = regexp.MustCompile(`this leader steps down|\b(disk_slow|node_slow|leader_slow|commits_stalled|descriptors_low)\b`)

// noteBlame checks that load has made no leader step down, and no member count as slow.
func (c *cluster) noteBlame(load string) {
	lines := 0
	for _, p := range c.nodes {
		text, _ := os.ReadFile(p.log)
		lines += len(blamed.FindAll(text, -1))
	}
	atMost(0, float64(lines), "%s: step-downs and findings about slow members", load)
}
