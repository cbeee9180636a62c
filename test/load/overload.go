//go:build linux

package main

import (
	"cmp"
	"errors"
	"fmt"
	"log"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// rowLifetime bounds a row whatever hangs. All processes die with this program.
	rowLifetime  = 5 * time.Minute
	pauseLasts   = 4 * time.Second
	throttleTime = 30 * time.Second
)

// overloadRow is one way to overload a cluster.
type overloadRow struct {
	name    string
	rate    int // calls a second at each guard
	measure func(*overload) error
}

var overloadRows = []overloadRow{
	{"pause", 10, recoversFrom((*overload).pause, 10)},
	{"restart", 10, recoversFrom((*overload).restart, 10)},
	{"throttle", 10, recoversFrom((*overload).throttle, 10)},
	{"pause-10x", 100, recoversFrom((*overload).pause, 20)},
	{"restart-10x", 100, recoversFrom((*overload).restart, 20)},
	{"throttle-10x", 100, recoversFrom((*overload).throttle, 20)},
	{"cold-10x", 100, (*overload).measureColdStart},
	{"protect", 10, (*overload).measureProtect},
	{"gateway", 1, (*overload).measureGatewayFlood}, // few calls, because the gateway needs the guards' core
	{"idle", 0, (*overload).measureIdleGuards},
}

func wantedOverloadRows() (rows []overloadRow, err error) {
	if *overloadOnly == "" {
		return overloadRows, nil
	}
	var names []string
	for _, row := range overloadRows {
		names = append(names, row.name)
	}
	for name := range strings.SplitSeq(*overloadOnly, ",") {
		if !slices.Contains(names, name) {
			return nil, fmt.Errorf("-overload-rows: there is no row %q; choose from %s", name, strings.Join(names, ","))
		}
		rows = append(rows, overloadRows[slices.Index(names, name)])
	}
	return rows, nil
}

// measureOverload measures whether an overload ends with its cause. Each row has a new cluster and new guards,
// so a row that never recovers cannot affect the next row.
func measureOverload(dir string) (err error) {
	var allowed unix.CPUSet
	rows, err := wantedOverloadRows()
	if err := errors.Join(err, unix.SchedGetaffinity(0, &allowed)); err != nil {
		return err
	}
	var cores []int
	for core := 0; len(cores) < allowed.Count(); core++ {
		if allowed.IsSet(core) {
			cores = append(cores, core)
		}
	}
	if len(cores) < 2 {
		return errors.New("this part needs two cores; use -only to leave it out")
	}
	defer func() { err = errors.Join(err, pin(cores...)) }()
	fmt.Printf("\n%-14s %7s %8s %12s %9s %11s %11s %12s %14s\n", "overload", "guards", "calls/s", "recovered in", "% leased", "most files", "failed", "revocations", "revoked calls")
	for i, row := range rows {
		o := &overload{overloadRow: row, nodeCore: cores[0], guardCore: cores[1]}
		if err := o.run(filepath.Join(dir, strconv.Itoa(i))); err != nil {
			return fmt.Errorf("%s: %w", row.name, err)
		}
	}
	return nil
}

// pin moves all threads of this program to the cores. The processes that it starts afterwards inherit the cores.
func pin(cores ...int) error {
	var set unix.CPUSet
	for _, core := range cores {
		set.Set(core)
	}
	for range 2 { // the second pass finds the threads that started during the first pass
		threads, err := os.ReadDir("/proc/self/task")
		if err != nil {
			return err
		}
		for _, thread := range threads {
			id, _ := strconv.Atoi(thread.Name())
			if err := unix.SchedSetaffinity(id, &set); err != nil && !errors.Is(err, unix.ESRCH) {
				return fmt.Errorf("pin to the cores %v: %w", cores, err)
			}
		}
	}
	runtime.SetDefaultGOMAXPROCS()
	return nil
}

func (o *overload) run(dir string) error {
	defer time.AfterFunc(rowLifetime, func() { log.Fatalf("overload: the row %s hangs; see the logs in %s", o.name, dir) }).Stop()
	cores := []int{o.nodeCore}
	if o.rate == 0 { // idle guards share both cores with the nodes
		cores = append(cores, o.guardCore)
	}
	if err := pin(cores...); err != nil {
		return err
	}
	return inShop(current(), dir, func(s *shop) error {
		o.herd = &herd{shop: s}
		err := o.measure(o)
		if errors.Is(err, errUnsteady) {
			o.recovery, o.note, err = math.Inf(1), err.Error(), nil
			atMost(giveUpAfter.Seconds(), o.recovery, "overload, %s: seconds until the guards are healthy without a fault", o.name)
		}
		o.noteBlame("overload, " + o.name)
		return errors.Join(err, o.finish())
	})
}

func (o *overload) pause() error {
	err := o.signal(syscall.SIGSTOP)
	time.Sleep(pauseLasts)
	return errors.Join(err, o.signal(syscall.SIGCONT))
}

// restart does not wait until the nodes are ready, because that time is a part of the recovery.
func (o *overload) restart() error {
	o.stop(syscall.SIGKILL)
	return errors.Join(pin(o.nodeCore), o.launch(), pin(o.guardCore))
}

// throttle lets the nodes run for a tenth of the time, like a container's CPU limit.
func (o *overload) throttle() (err error) {
	for end := time.Now().Add(throttleTime); time.Now().Before(end) && err == nil; {
		resumed := time.Now()
		time.Sleep(10 * time.Millisecond)
		err = o.signal(syscall.SIGSTOP)
		time.Sleep(9 * time.Since(resumed)) // the first sleep takes longer on a busy core
		err = errors.Join(err, o.signal(syscall.SIGCONT))
	}
	return err
}

func recoversFrom(cause func(*overload) error, aim float64) func(*overload) error {
	return func(o *overload) error {
		if err := o.startWarm(); err != nil {
			return err
		}
		if err := cause(o); err != nil {
			return err
		}
		o.noteRecovery(time.Now(), aim)
		return nil
	}
}

func (o *overload) measureColdStart() error {
	if err := o.startCalls(); err != nil {
		return err
	}
	o.noteRecovery(o.launched, 20)
	return nil
}

func (o *overload) noteRecovery(since time.Time, aim float64) {
	o.recovery = o.awaitHealth(since)
	atMost(aim, o.recovery, "overload, %s: seconds until 99 %% have a lease and no call fails", o.name)
	atMost(0, o.suspendedServices(since), "  suspended services")
}

func (o *overload) measureProtect() error {
	o.withoutLeases = true
	return o.measureLeadership("-protect", "account=batch/*")
}

// measureLeadership pauses the nodes under clients that may never back off. A pause of all nodes can cost one
// election. Every other election counts, as does any election after a leader has completed a revocation.
func (o *overload) measureLeadership(flags ...string) error {
	if err := o.startWarm(flags...); err != nil {
		return err
	}
	before := o.elections()
	if before == 0 {
		return fmt.Errorf("no node has logged %q, so elections cannot be counted", electionWon)
	}
	if err := o.pause(); err != nil {
		return err
	}
	resumed := time.Now()
	o.recovery = o.awaitHealth(resumed)
	excused, longest := before+1, time.Duration(0)
	for _, r := range o.observed().revocations {
		if r.acknowledged.After(resumed) {
			excused = min(excused, r.elections)
		}
		end := cmp.Or(r.acknowledged, time.Now())
		longest = max(longest, min(end.Sub(r.began), end.Sub(resumed)))
	}
	atMost(0, float64(max(0, o.elections()-excused)), "overload, %s: elections once a leader stands after the pause", o.name)
	atMost(10, longest.Seconds(), "  seconds of the slowest revocation, without the pause")
	return nil
}

const electionWon = "this node leads the cluster"

// elections reads the logs, because overloaded nodes may respond too late to show each leader.
func (c *cluster) elections() (won int) {
	for _, p := range c.nodes {
		text, _ := os.ReadFile(p.log)
		won += strings.Count(string(text), electionWon)
	}
	return won
}

// measureIdleGuards starts more idle guards than two cores can serve, and then kills a third of them.
func (o *overload) measureIdleGuards() error {
	const processes, remaining = 6, 4
	each := 30 * *overloadGuards / processes
	// The services come first, because an overloaded cluster may refuse to create them.
	services, tokenFiles, err := o.addServices(processes, "site-%d/depot-%[1]d")
	for i := 0; i < processes && err == nil; i++ {
		err = o.add(services[i], tokenFiles[i], each, guardsApart, "-lifetime", rowLifetime.String())
	}
	if err != nil {
		return err
	}
	time.Sleep(herdSettles)
	o.poll()
	o.countFiles()
	o.note = fmt.Sprintf("%.0f %% of %d guards had a lease before a third of them stopped", o.leasedPercent(o.observed().counts.Leases), o.size)
	terminate(o.processes[remaining:])
	o.urls, o.processes, o.size = o.urls[:remaining], o.processes[:remaining], remaining*each
	stopped := time.Now()
	o.observe()
	o.recovery = o.awaitHealth(stopped)
	atMost(30, o.recovery, "overload, idle: seconds until 99 %% of the other %d have a lease", o.size)
	return nil
}

func (s *shop) addServices(n int, format string) (names, tokenFiles []string, err error) {
	names, tokenFiles = make([]string, n), make([]string, n)
	for i := 0; i < n && err == nil; i++ {
		names[i] = fmt.Sprintf(format, i)
		tokenFiles[i], err = s.addService(names[i])
	}
	return names, tokenFiles, err
}

// terminate waits for the processes to exit, so that they take no CPU time from what is measured next.
func terminate(pids []int) {
	(&processes{pids: pids}).stop()
	for _, pid := range pids {
		_ = unix.Waitid(unix.P_PID, pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil)
	}
}
