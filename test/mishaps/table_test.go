//go:build linux

package mishaps

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// An outcome is how a fault ends. A higher outcome is worse.
type outcome int

const (
	notRun  outcome = iota
	heals           // all nodes serve within a minute without a person, and survive a restart
	runbook         // an operator has followed the runbook, and nothing is lost
	lossy           // the runbook has lost changes, with a warning
	broken          // the runbook fails, or the program has destroyed something
	exposed         // a node has accepted a revoked token without a warning
)

func (o outcome) String() string {
	return [...]string{"-", "heals", "runbook", "lossy", "BROKEN", "EXPOSED"}[o]
}

type result struct {
	outcome outcome
	cause   error
	notes   []string
}

func (r *result) worsen(o outcome, cause error) {
	if cause != nil && o > r.outcome {
		r.outcome, r.cause = o, cause
	}
}

func (r *result) note(text string) { r.notes = append(r.notes, text) }

// A row is a fault that strikes the first nodes of a cluster.
type row struct {
	fault
	name           string
	nodes, victims int
	stopped        bool
	want           outcome
	now, before    result
}

func rows() (all []*row) {
	for _, f := range faults {
		for _, r := range []row{
			{name: "running-one", nodes: 3, victims: 1, want: f.running.one},
			{name: "running-all", nodes: 3, victims: 3, want: f.running.all},
			{name: "running-lone", nodes: 1, victims: 1, want: f.running.lone},
			{name: "stopped-one", nodes: 3, victims: 1, want: f.stopped.one, stopped: true},
			{name: "stopped-all", nodes: 3, victims: 3, want: f.stopped.all, stopped: true},
			{name: "stopped-lone", nodes: 1, victims: 1, want: f.stopped.lone, stopped: true},
		} {
			if r.fault, r.name = f, f.name+"-"+r.name; r.want != notRun {
				all = append(all, &r)
			}
		}
	}
	return all
}

func TestMishaps(t *testing.T) {
	testkit.OnlyIn(t, testkit.Mishaps)
	programtest.EnterNamespaces(t)
	if *programFlag == "" {
		*programFlag = programtest.MustBuild(t)
	}
	now, before, table := install(t, *programFlag), install(t, programtest.Release(t, *baseline)), rows()
	t.Cleanup(func() { compare(t, table) })
	for _, r := range table {
		t.Run(r.name+"-now", func(t *testing.T) {
			t.Parallel()
			if r.now = r.run(t, now); r.now.outcome > r.want {
				t.Errorf("the outcome is %q, want %q", r.now.outcome, r.want)
			}
		})
		t.Run(r.name+"-before", func(t *testing.T) {
			t.Parallel()
			r.before = r.run(t, before)
		})
	}
}

// compare prints the table, and fails the test for each row that the baseline survived better.
func compare(t *testing.T, table []*row) {
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "ROW\tTHIS BUILD\t\t%s\t\n", *baseline)
	for _, r := range table {
		if r.before.outcome != notRun && r.now.outcome > r.before.outcome {
			t.Errorf("%s is worse than with %s: %v", r.name, *baseline, r.now.cause)
		}
		if r.now.outcome != notRun || r.before.outcome != notRun {
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", r.name, r.now.outcome, strings.Join(r.now.notes, ", "), r.before.outcome, strings.Join(r.before.notes, ", "))
		}
	}
	must(t, w.Flush())
}

func (r *row) run(t *testing.T, program string) result {
	c, victims := r.prepare(t, program)
	r.happen(c, victims)
	if err := r.healsItself(c, victims); err != nil {
		c.worsen(runbook, err)
		c.worsen(broken, c.followRunbook())
	}
	if r.spares != "" {
		for _, n := range victims {
			c.worsen(broken, n.has(r.spares))
		}
	}
	if c.cause != nil {
		t.Logf("%s: %v", c.outcome, c.cause)
	}
	return c.result
}

// preparing limits how many rows set up their clusters at once, because that takes most of the processor time.
var preparing = make(chan struct{}, 6)

func (r *row) prepare(t *testing.T, program string) (c *cluster, victims []*node) {
	preparing <- struct{}{}
	defer func() { <-preparing }()
	c = startCluster(t, program, r.nodes)
	c.outcome, victims = heals, c.nodes[:r.victims]
	for range r.entries {
		must(c.t, c.nodes[0].write())
	}
	if r.disk != nil || r.entries > 0 {
		stop(victims...)
		r.disk.on(victims)
		start(victims...)
		must(c.t, c.await(c.healthy))
	}
	c.live()
	return c, victims
}

func (r *row) happen(c *cluster, victims []*node) {
	if r.story != nil {
		r.story(c)
		return
	}
	if r.stopped {
		stop(victims...)
	}
	r.strike.on(victims)
	if r.stopped {
		start(victims...)
		for _, n := range victims { // on a busy machine, a fault could pass before the node has met it
			testkit.Eventually(c.t, n.Name+" to exit or answer", func() bool { return n.HasEnded() || n.send(http.MethodGet, "/livez") == nil })
		}
	}
	var client sync.WaitGroup
	defer client.Wait()
	client.Go(func() { _ = c.nodes[0].write() }) // an idle node might never touch its log
	if r.undo == nil {
		c.pass(noticeTime)
		return
	}
	c.pass(passingTime)
	r.undo.on(victims)
}

// healsItself returns nil if the cluster needs no person. A node that runs on deleted files only seems well, so
// the victims must also survive a restart.
func (r *row) healsItself(c *cluster, victims []*node) error {
	began := time.Now()
	if err := c.await(c.healthy); err != nil {
		return err
	}
	took := time.Since(began)
	_ = c.saveBackup() // if this fails, the runbook has only the older backup
	stop(victims...)
	start(victims...)
	if err := c.await(c.healthy); err != nil {
		c.note("serves until restarted")
		return err
	}
	if r.undo != nil {
		c.note(fmt.Sprintf("%.0f s", took.Seconds()))
	}
	if len(c.logging("resumes under its id")) > 0 {
		c.note("resumed")
	}
	return nil
}
