//go:build linux

package gray

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/testkit"
)

const never = time.Duration(math.MaxInt64)

// judge logs the row's figures, and reports every unmet expectation.
func (r row) judge(tr *traffic) {
	t, faulty := tr.t, tr.nodes[r.at]
	replaced, found := tr.firstHandover(), never
	if replaced != never {
		r.codes = slices.Concat(r.codes, r.deposed)
	}
	for _, s := range tr.samples {
		if s.names(faulty, r.codes) {
			found = min(found, s.began+s.took)
		}
	}
	creates, revocations := filter(tr.creates, operation.judged), filter(tr.revocations, operation.judged)
	changes := slices.Concat(tr.creates, tr.revocations)
	unknown := filter(changes, func(o operation) bool { return errors.Is(o.err, client.ErrOutcomeUnknown) })
	t.Logf("figures of %s: handover %s; finding %s; create %s; revocation %s; unknown outcomes %d/%d; failed checks %d/%d",
		r.name, seconds(replaced), seconds(found), summary(creates), summary(revocations),
		len(unknown), len(changes), len(filter(tr.checks, operation.failed)), len(tr.checks))
	if late := filter(tr.samples, func(s sample) bool { return s.late }); len(late) > 0 {
		t.Logf("%d of %d samples have node_late; if %s fails, repeat it on an idle computer", len(late), len(tr.samples), r.name)
	}

	if r.handover == required && replaced > promise {
		t.Errorf("the leader is not replaced within %s", promise)
	}
	if r.handover == forbidden && replaced != never {
		t.Errorf("the leader is replaced at %s, but should stay", seconds(replaced))
	}
	if r.recovers {
		slow := func(o operation) bool { return o.failed() || o.took >= time.Second }
		if r.stopped {
			elsewhere := func(o operation) bool { return !strings.HasPrefix(o.via, faulty.Name) }
			wantNone(t, "revocations fail or outlast a lease", filter(revocations, elsewhere), func(o operation) bool { return o.failed() || o.took > lease })
			creates, revocations = filter(creates, elsewhere), filter(tr.revocations, func(o operation) bool { return o.began > stoppedAt+lease })
			t.Logf("figures of %s once the node is stopped: revocation %s", r.name, summary(revocations))
		}
		wantNone(t, "creates fail or take a second", creates, slow)
		wantNone(t, "revocations fail or take too long", revocations, func(o operation) bool { return o.failed() || o.took >= time.Second+r.growth })
	}
	if r.recovers || r.control {
		wantNone(t, "checks fail", tr.checks, operation.failed)
	}
	r.judgeSamples(t, tr.samples, faulty)
	for _, n := range tr.nodes {
		if n.HasEnded() && (!r.stopped || n != faulty) {
			t.Errorf("%s has exited", n.Name)
		} else if t.Failed() {
			n.showWarnings(tr.faultAt)
		}
	}
}

func (r row) judgeSamples(t *testing.T, all []sample, faulty *node) {
	judged := filter(all, sample.judged)
	unnamed := func(s sample) bool { return !s.names(faulty, r.codes) }
	if len(r.codes) > 0 {
		wantNone(t, fmt.Sprintf("samples lack %s at %s", strings.Join(r.codes, " or "), faulty.Name), judged, unnamed)
	} else {
		wantNone(t, "samples fail", judged, sample.failed)
	}
	wantNone(t, "samples blame a healthy node", all, func(s sample) bool {
		if r.ambiguous && s.began < promise {
			return false
		}
		return slices.ContainsFunc(s.Findings, func(f finding) bool { return r.control || f.Node != faulty.Name })
	})
	if r.handover == required {
		wantNone(t, "samples show the faulty node as the leader", judged, func(s sample) bool { return s.Leader == faulty.Name })
	}
	if r.cure != nil {
		early := filter(all, func(s sample) bool { return s.began >= faultEnd && s.began < clearsAfter })
		wantNone(t, "samples lack the finding soon after the cure", early, unnamed)
		late := filter(all, func(s sample) bool { return s.began >= clearsBefore })
		wantNone(t, "samples still have a finding long after the cure", late, func(s sample) bool { return s.failed() || len(s.Findings) > 0 })
	}
}

// firstHandover returns when a different node first led. It reads the logs, because samples can hang or miss a term.
func (tr *traffic) firstHandover() time.Duration {
	first := never
	for _, n := range tr.nodes[follower:] {
		for _, line := range n.logSince(tr.faultAt) {
			if line.Msg == electedMessage {
				first = min(first, line.Time.Sub(tr.faultAt))
			}
		}
	}
	return first
}

// showWarnings stops the node, and prints the first warning of each kind in place of the end of its log.
func (n *node) showWarnings(faultAt time.Time) {
	var warnings strings.Builder
	seen := map[string]bool{}
	for _, line := range n.logSince(faultAt) {
		if (line.Level == "WARN" || line.Level == "ERROR" || line.Msg == electedMessage) && !seen[line.Msg] {
			seen[line.Msg] = true
			fmt.Fprintf(&warnings, "at %s: %s\n", seconds(line.Time.Sub(faultAt)), line.raw)
		}
	}
	testkit.ShowLog(n.T, n.Name, warnings.String())
	n.Kill()
	n.ForgetLog()
}

func (o operation) judged() bool { return o.began >= promise && o.began < faultEnd }
func (o operation) failed() bool { return o.err != nil }

// wantNone reports the offending items. An empty list fails too, because it proves nothing.
func wantNone[T fmt.Stringer](t *testing.T, what string, list []T, offends func(T) bool) {
	t.Helper()
	const shown = 8
	if len(list) == 0 {
		t.Errorf("cannot tell whether %s: there are none", what)
	}
	if bad := filter(list, offends); len(bad) > 0 {
		var lines strings.Builder
		for _, item := range bad[:min(len(bad), shown)] {
			fmt.Fprint(&lines, "\n", item)
		}
		t.Errorf("%d of %d %s:%s", len(bad), len(list), what, &lines)
	}
}

func filter[T fmt.Stringer](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(item T) bool { return !keep(item) })
}

func summary(list []operation) string {
	if len(list) == 0 {
		return "none"
	}
	sorted := slices.SortedFunc(slices.Values(list), func(a, b operation) int { return cmp.Compare(a.took, b.took) })
	return fmt.Sprintf("median %s, worst %s, failed %d/%d",
		seconds(sorted[len(list)/2].took), seconds(sorted[len(list)-1].took), len(filter(list, operation.failed)), len(list))
}

func seconds(d time.Duration) string {
	if d == never {
		return "never"
	}
	return fmt.Sprintf("%.2fs", d.Seconds())
}
