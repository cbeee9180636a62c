//go:build linux

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// cyclingScript makes wrk send the requests of a file in turn.
const cyclingScript = `
local requests, i = {}, 0
function init(args)
	for request in io.open(args[1]):read("*a"):gmatch(".-\r\n\r\n") do requests[#requests + 1] = request end
end
function request()
	i = i % #requests + 1
	return requests[i]
end
`

// wrkTarget is a server, and the credentials that it admits.
type wrkTarget struct {
	name, address string
	callers       []string
}

// compareByWrk returns the rate of the second target divided by that of the first. wrk needs less of the shared
// processors than this program, which leaves more to the faster server.
func (s *shop) compareByWrk(targets [2]wrkTarget) (ratio float64, err error) {
	script := filepath.Join(s.bench.dir, "cycle.lua")
	if err := os.WriteFile(script, []byte(cyclingScript), 0o600); err != nil {
		return 0, err
	}
	var rates [2][]float64
	var ratios []float64
	for turn := range *turns {
		for i, t := range targets {
			rate, err := s.runWrk(script, t)
			if err != nil {
				return 0, fmt.Errorf("wrk, %s: %w", t.name, err)
			}
			rates[i] = append(rates[i], rate)
		}
		ratios = append(ratios, rates[1][turn]/rates[0][turn])
	}
	fmt.Printf("\n%-34s %8s %12s\n", "by wrk", "clients", "operations/s")
	for i, t := range targets {
		fmt.Printf("%-34s %8d %12.0f\n", t.name, s.clients, median(rates[i]))
	}
	return median(ratios), nil
}

func (s *shop) runWrk(script string, t wrkTarget) (rate float64, err error) {
	var requests []byte
	for i, caller := range t.callers {
		requests = append(requests, order(i, caller)...)
	}
	file := filepath.Join(s.bench.dir, "requests")
	if err := os.WriteFile(file, requests, 0o600); err != nil {
		return 0, err
	}
	seconds := int(max(time.Second, *lasts).Seconds())
	output, err := exec.Command("wrk", "-t1", fmt.Sprint("-c", s.clients), fmt.Sprint("-d", seconds), "-s", script, "http://"+t.address, "--", file).CombinedOutput()
	_, figure, _ := strings.Cut(string(output), "Requests/sec:")
	if _, scanErr := fmt.Sscan(figure, &rate); err != nil || scanErr != nil || strings.Contains(string(output), "Non-2xx") || strings.Contains(string(output), "Socket errors") {
		return 0, fmt.Errorf("not all requests have succeeded: %s", output)
	}
	return rate, nil
}
