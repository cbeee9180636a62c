//go:build linux

package main

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// subject is something whose speed is measured.
type subject struct {
	name   string
	pids   []int                         // its servers
	dial   func() (client, error)        // prepares one client
	limit  *subject                      // what it is compared with; nil for a limit
	beside func(over *atomic.Bool) int64 // sends other requests until over, and counts them; may be nil
	rows   map[int]*row                  // by number of clients
}

// row adds up the turns of one subject with one number of clients.
type row struct {
	took      []time.Duration // of each operation
	rates     []float64       // operations per second, of each turn
	processor time.Duration   // that the servers used
	others    int64           // requests of beside
}

func (r *row) rate() float64 { return median(r.rates) }

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

// cpu is the servers' processor time for one operation, in microseconds.
func (r *row) cpu() float64 { return float64(r.processor.Microseconds()) / float64(len(r.took)) }

// ratio divides the subject's rate by the other's, turn by turn, and returns the median. The speed
// of a shared machine drifts, so only neighbouring turns are comparable.
func (s *subject) ratio(other *subject, clients int) float64 {
	ratios := slices.Clone(s.rows[clients].rates)
	for i, rate := range other.rows[clients].rates {
		ratios[i] /= rate
	}
	return median(ratios)
}

// percentile sorts the times, and returns the one at that percentage, in milliseconds.
func percentile(took []time.Duration, percent int) float64 {
	slices.Sort(took)
	return took[(len(took)-1)*percent/100].Seconds() * 1000
}

// turn lets the clients send their requests for a while, each the next one when the last one
// is answered.
func (s *subject) turn(clients int, lasts time.Duration) error {
	busy := make([]client, clients)
	for i := range busy {
		var err error
		if busy[i], err = s.dial(); err == nil {
			defer busy[i].close()
			err = busy[i].do()
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	var (
		over              atomic.Bool
		others            int64
		working, flooding sync.WaitGroup
		took              = make([][]time.Duration, clients)
		errs              = make([]error, clients)
	)
	if s.beside != nil {
		flooding.Go(func() { others = s.beside(&over) })
	}
	before, began := processorTime(s.pids), time.Now()
	time.AfterFunc(lasts, func() { over.Store(true) })
	for i, c := range busy {
		working.Go(func() {
			for !over.Load() && errs[i] == nil {
				sent := time.Now()
				errs[i] = c.do()
				took[i] = append(took[i], time.Since(sent))
			}
		})
	}
	working.Wait()
	elapsed := time.Since(began)
	flooding.Wait() // its last responses may come late
	r := s.rows[clients]
	if r == nil {
		r = new(row)
		s.rows[clients] = r
	}
	r.others += others
	r.processor += processorTime(s.pids) - before
	all := slices.Concat(took...)
	r.took = append(r.took, all...)
	r.rates = append(r.rates, float64(len(all))/elapsed.Seconds())
	if err := cmp.Or(errs...); err != nil {
		return fmt.Errorf("%s: %w", s.name, err)
	}
	return nil
}

// processorTime is what the processes have used so far.
func processorTime(pids []int) (total time.Duration) {
	for _, pid := range pids {
		var used unix.Timespec
		if err := unix.ClockGettime(int32(^pid<<3|2), &used); err != nil { // as clock_getcpuclockid(3)
			panic(fmt.Sprintf("process %d has ended: %v", pid, err))
		}
		total += time.Duration(used.Nano())
	}
	return total
}

// compare gives the subjects turns one after the other, so that what else happens on the
// machine meets all of them, and prints a table. The order is random, because a turn leaves work
// to the next one, such as a snapshot.
func compare(subjects ...*subject) error { return compareAt(*clients, subjects...) }

// compareAt is compare with these numbers of clients.
func compareAt(counts []int, subjects ...*subject) error {
	for range *turns {
		for _, n := range counts {
			for _, i := range rand.Perm(len(subjects)) {
				if err := subjects[i].turn(n, *lasts); err != nil {
					return err
				}
			}
		}
	}
	fmt.Printf("\n%-34s %8s %12s %8s %8s %10s %9s\n", "", "clients", "operations/s", "p50 ms", "p99 ms", "CPU µs/op", "of row 1")
	for _, s := range subjects {
		for _, n := range counts {
			r := s.rows[n]
			fmt.Printf("%-34s %8d %12.0f %8.2f %8.2f %10.0f", s.name, n, r.rate(), percentile(r.took, 50), percentile(r.took, 99), r.cpu())
			if s.limit != nil {
				fmt.Printf(" %9.2f", s.ratio(s.limit, n))
			}
			fmt.Println()
		}
	}
	return nil
}
