//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// herdSettles is how long guards get to even out, and nodes to collect the garbage of their arrival.
	herdSettles = 20 * time.Second
	// nodesApart is the time between the returns of two nodes.
	nodesApart = 2 * time.Second
	// comparedHerd is how many guards each version gets when two versions are compared.
	comparedHerd = 600
	// guardsApart is the time between the starts of two guards that do not start together.
	guardsApart = 5 * time.Millisecond
)

// herdServices are in two namespaces, because a node takes only 2,000 guards of one.
var herdServices = [2]string{"east/depot", "west/store"}

var errNoLease = errors.New("some guards get no lease")

// herd is a cluster with idle guards.
type herd struct {
	*shop
	size int
	// The addresses and the ids of the processes with the guards.
	urls      []string
	processes []int
}

// idleCost is what one guard costs its node.
type idleCost struct {
	processor float64 // milliseconds each second
	memory    float64 // KiB
}

// measureHerds compares what idle guards cost the nodes of this program and of the latest release. The guards
// are the same. It then measures a whole herd at the nodes of this program.
func measureHerds(dir string) error {
	fmt.Printf("\n%-34s %12s %8s   %s\n", "one idle guard", "CPU ms/s", "KiB", "% at the busiest node")
	if *latest != "" {
		oldNodes := current()
		oldNodes.jeton = released(*latest).jeton
		old, err1 := costOfGuards(oldNodes, filepath.Join(dir, "released"), "the latest release")
		now, err2 := costOfGuards(current(), filepath.Join(dir, "compared"), "these nodes")
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		atMost(1/tolerated, now.processor/old.processor, "an idle guard's CPU time at its node / at one of the latest release")
		atMost(1/tolerated, now.memory/old.memory, "  its memory")
	}
	return inShop(current(), filepath.Join(dir, "herd"), func(s *shop) error {
		h := &herd{shop: s}
		_, share, err := h.settle(*herdSize, "these nodes")
		if err != nil {
			return err
		}
		atMost(40, share, "%d guards: %% at the busiest node", h.size)
		return h.measureReturn()
	})
}

func costOfGuards(b build, dir, name string) (cost idleCost, err error) {
	err = inShop(b, dir, func(s *shop) error {
		cost, _, err = (&herd{shop: s}).settle(min(*herdSize, comparedHerd), name)
		return err
	})
	return cost, err
}

// add starts one more process with guards of a service.
func (h *herd) add(service, tokenFile string, guards int, pause time.Duration, flags ...string) error {
	address := freeAddress()
	pid, err := h.start(address, h.build.herd, append([]string{"-listen", address, "-nodes", strings.Join(h.authorizer().urls, ","), "-cacert", h.caFile,
		"-service", service, "-token-file", tokenFile, "-guards", strconv.Itoa(guards), "-pause", pause.String()}, flags...)...)
	h.urls, h.processes, h.size = append(h.urls, "http://"+address), append(h.processes, pid), h.size+guards
	return err
}

// settle starts the guards, half of them with an outage time, and measures them once they have settled.
func (h *herd) settle(size int, name string) (cost idleCost, share float64, err error) {
	strictToken, err1 := h.addService(herdServices[0])
	lastingToken, err2 := h.addServiceWith(herdServices[1], "1h")
	if err := errors.Join(err1, err2); err != nil {
		return cost, 0, err
	}
	processorWithout, memoryWithout := h.idleUse(*idle / 4)
	for i, tokenFile := range []string{strictToken, lastingToken} {
		if err := h.add(herdServices[i], tokenFile, (size+i)/2, guardsApart); err != nil {
			return cost, 0, err
		}
	}
	if err := h.waitForLeases(); err != nil {
		return cost, 0, err
	}
	time.Sleep(herdSettles)
	processor, memory := h.idleUse(*idle / 2)
	cost = idleCost{(processor - processorWithout) / float64(h.size), (memory - memoryWithout) / float64(h.size)}
	share, err = h.busiestShare()
	fmt.Printf("%-34s %12.3f %8.0f   %.0f\n", fmt.Sprint(h.size, " at ", name), cost.processor, cost.memory, share)
	return cost, share, err
}

// idleUse watches the nodes for a while. It returns their milliseconds of processor time each second, and their
// average memory in KiB.
func (h *herd) idleUse(lasts time.Duration) (processor, memory float64) {
	const samples = 10
	before, began := processorTime(h.pids()), time.Now()
	for range samples {
		time.Sleep(lasts / samples)
		for _, p := range h.nodes {
			memory += float64(p.memory()<<10) / samples
		}
	}
	return 1000 * (processorTime(h.pids()) - before).Seconds() / time.Since(began).Seconds(), memory
}

// measureReturn kills all nodes, and starts them again one after another.
func (h *herd) measureReturn() error {
	h.stop(syscall.SIGKILL)
	time.Sleep(5 * time.Second) // every guard has tried every node
	for i := range h.nodes {
		if i > 0 {
			time.Sleep(nodesApart)
		}
		if err := (&cluster{program: h.program, nodes: h.nodes[i : i+1]}).launch(); err != nil {
			return err
		}
	}
	if err := h.waitReady(); err != nil {
		return err
	}
	returned := time.Now()
	if err := h.waitForLeases(); err != nil {
		return err
	}
	leased := time.Since(returned)
	fmt.Printf("\n%-34s %12s   %s\n", "after the last node is ready", "seconds", "% at the busiest node")
	var share float64
	for _, moment := range []struct {
		name  string
		after time.Duration
	}{{"each guard has had a lease", leased}, {"later", max(leased, 10*time.Second)}, {"settled", max(leased, herdSettles)}} {
		time.Sleep(time.Until(returned.Add(moment.after)))
		var err error
		if share, err = h.busiestShare(); err != nil {
			return err
		}
		fmt.Printf("%-34s %12.1f   %.0f\n", moment.name, moment.after.Seconds(), share)
	}
	atMost(10, leased.Seconds(), "  after all nodes return: seconds until each has had a lease")
	atMost(40, share, "  %% at the busiest node once they have settled")
	return nil
}

// lenders returns the node of each guard, or "" if it has no lease.
func (h *herd) lenders() (all []string, err error) {
	for _, url := range h.urls {
		var some []string
		body, err := h.do(http.MethodGet, url+"/lenders", "")
		if err == nil {
			err = json.Unmarshal(body, &some)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, nil
}

// waitForLeases returns when each guard was seen with a lease. Some may be moving to another node by then.
func (h *herd) waitForLeases() error {
	seen := make([]bool, h.size)
	return eventually(func() error {
		lenders, err := h.lenders()
		for i, node := range lenders {
			seen[i] = seen[i] || node != ""
		}
		if err == nil && slices.Contains(seen, false) {
			err = errNoLease
		}
		return err
	})
}

// busiestShare returns the percentage of the leases that come from the node with the most.
func (h *herd) busiestShare() (float64, error) {
	lenders, err := h.lenders()
	lenders = slices.DeleteFunc(lenders, func(node string) bool { return node == "" })
	guards, most := map[string]int{}, 0
	for _, node := range lenders {
		guards[node]++
		most = max(most, guards[node])
	}
	return 100 * float64(most) / float64(len(lenders)), err
}
