package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"jeton/auth"
	"jeton/model/clustersettings"
	"jeton/ops"
)

// probeCheck is one named check of a probe.
type probeCheck struct {
	name string
	why  string // why it failed; "" if it passed
	note string // shown if it passed
	// warns: it passed, but needs attention.
	warns bool
}

// live reports that the process answers. It says nothing about the cluster.
func (s *server) live(_ context.Context, r *request) (answer, error) {
	return r.probe("livez", probeCheck{name: "http"}), nil
}

// ready reports whether this node can decide. It needs no credentials, so it must not reveal the
// text of an unexpected error.
func (s *server) ready(ctx context.Context, r *request) (answer, error) {
	cluster := probeCheck{name: "cluster"}
	if err := s.auth.Ready(ctx); err != nil {
		f, known := describe(r, err)
		s.logFailure(ctx, r, err, known)
		cluster.why = f.reason
		if notReady, ok := errors.AsType[*auth.NotReadyError](err); ok {
			cluster.why = notReady.Reason
		} else if r.flag("verbose") && errors.Is(err, auth.ErrNoLeader) {
			cluster.why = whyNoLeader(s.ops.VoterStatus(ctx))
		}
	}
	answers := probeCheck{name: "http"}
	if s.stopping() {
		answers.why = "this node is stopping"
	}
	checks := []probeCheck{answers, cluster}
	if r.flag("verbose") {
		checks = append(checks, freshnessChecks(s.ops.Freshness())...)
		checks = append(checks, resilienceCheck(s.ops.Resilience()))
	}
	return r.probe("readyz", checks...), nil
}

// lostMajority is the one procedure for a cluster without a leader.
const lostMajority = "docs/operate/recovery.md#recover-from-a-lost-majority"

// whyNoLeader explains why there is no leader, as far as this node sees, and what to do.
func whyNoLeader(r ops.VoterStatus) string {
	switch {
	case r.Voters == 0:
		return "no leader: this node is still starting: try again in a moment"
	case r.Answering() >= r.Needed():
		return fmt.Sprintf("no leader has confirmed in time that this node is up to date, although %d of %d voters answer and %d are needed: try again in a moment; if it persists, check the logs, and that other nodes can connect to this one at its transport.publish_host",
			r.Answering(), r.Voters, r.Needed())
	case len(r.WithoutData) > 0:
		return fmt.Sprintf("no leader: the data of %s is damaged or empty; %d of %d voters are needed, but only %d can be reached: start every voter that is stopped, and see %s",
			listed(r.WithoutData), r.Needed(), r.Voters, r.Answering(), lostMajority)
	}
	verb := "does"
	if len(r.Unreachable) > 1 {
		verb = "do"
	}
	return fmt.Sprintf("no leader: %s %s not answer this node; %d of %d voters are needed, but only %d can be reached: start the missing ones, or fix the network; if their addresses have changed, set discovery.seed_hosts to the new ones and restart this node; only if their disks are lost for good, use `jeton node recover`; before you stop any node, read %s; but if the other nodes still accept your tokens, and `jeton node list` there does not show this node, it was removed: delete its path.data instead",
		listed(r.Unreachable), verb, r.Needed(), r.Voters, r.Answering(), lostMajority)
}

// listed joins names; of more than ten it shows the first ones.
func listed(names []string) string {
	const most = 10
	if more := len(names) - most; more > 0 {
		return strings.Join(names[:most], ", ") + " and " + strconv.Itoa(more) + " more"
	}
	return strings.Join(names, ", ")
}

// freshnessChecks show what a node bases its decisions on. They never fail: without a lease a
// node is slower, but it still decides.
func freshnessChecks(f ops.Freshness) []probeCheck {
	const asks = "each decision costs a round trip to the leader"
	lease := probeCheck{name: "lease", note: f.Lease.Round(100*time.Millisecond).String() + " left"}
	if f.Lease <= 0 {
		lease = probeCheck{name: "lease", note: "none: " + asks, warns: true}
	}
	mode := probeCheck{name: "consistency", warns: true}
	switch f.Consistency {
	case clustersettings.Quorum:
		mode.note = "quorum: " + asks
		return []probeCheck{mode}
	case clustersettings.Available:
		mode.note = "available: without a leader, answers may be as old as " + f.MaxAge.String()
		return []probeCheck{lease, mode}
	}
	return []probeCheck{lease}
}

// resilienceCheck shows how many voters the cluster can lose. It never fails: a node can decide
// until a majority is lost.
func resilienceCheck(r ops.Resilience) probeCheck {
	const name = "failure_tolerance"
	switch {
	case !r.Known:
		return probeCheck{name: name, note: "unknown: no recent report from a leader", warns: true}
	case r.MeantToVote < 3:
		return probeCheck{name: name, note: "0: a cluster needs three voters to survive the loss of one"}
	case r.FailureTolerance == 0:
		return probeCheck{name: name, note: "0: one more failure stops the cluster; `jeton node list` shows what is missing", warns: true}
	}
	return probeCheck{name: name, note: strconv.Itoa(r.FailureTolerance)}
}

// line is the check's line in a verbose response.
func (c probeCheck) line() string {
	switch {
	case c.why != "":
		return "[-]" + c.name + " failed: " + c.why + "\n"
	case c.warns:
		return "[!]" + c.name + " " + c.note + "\n"
	case c.note != "":
		return "[+]" + c.name + " ok: " + c.note + "\n"
	default:
		return "[+]" + c.name + " ok\n"
	}
}

func (r *request) probe(name string, checks ...probeCheck) answer {
	var list strings.Builder
	status, verdict := http.StatusOK, "ok\n"
	for _, c := range checks {
		list.WriteString(c.line())
		if c.why != "" {
			status, verdict = http.StatusServiceUnavailable, "not ready: "+c.why+"\n"
		}
	}
	if !r.flag("verbose") {
		return plain(status, verdict)
	}
	if status == http.StatusOK {
		return plain(status, list.String()+name+" check passed\n")
	}
	return plain(status, list.String()+name+" check failed\n")
}
