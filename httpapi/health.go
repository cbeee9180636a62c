package httpapi

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"time"

	"jeton/client/sleep"
	"jeton/internal/text/lazyregexp"
	"jeton/model/clustersettings"
	"jeton/ops"
)

// healthPollInterval is how often a waiting health request checks again.
const healthPollInterval = 100 * time.Millisecond

type empty struct{}

// clusterHealth has Elasticsearch's keys. There are no shards, so all their counts are zero and
// all of them are active.
type clusterHealth struct {
	ClusterName             string      `json:"cluster_name"`
	Status                  string      `json:"status"`
	TimedOut                bool        `json:"timed_out"`
	NumberOfNodes           int         `json:"number_of_nodes"`
	NumberOfDataNodes       int         `json:"number_of_data_nodes"`
	ActivePrimaryShards     int         `json:"active_primary_shards"`
	ActiveShards            int         `json:"active_shards"`
	RelocatingShards        int         `json:"relocating_shards"`
	InitializingShards      int         `json:"initializing_shards"`
	UnassignedShards        int         `json:"unassigned_shards"`
	UnassignedPrimaryShards int         `json:"unassigned_primary_shards"`
	DelayedUnassignedShards int         `json:"delayed_unassigned_shards"`
	PendingTasks            int         `json:"number_of_pending_tasks"`
	InFlightFetch           int         `json:"number_of_in_flight_fetch"`
	MaxTaskWaitMillis       int         `json:"task_max_waiting_in_queue_millis"`
	ActiveShardsPercent     json.Number `json:"active_shards_percent_as_number"`
	Indices                 *empty      `json:"indices,omitempty"`
	// FailureTolerance is how many voters may fail. Elasticsearch does not have it.
	FailureTolerance int `json:"failure_tolerance"`
	// Jeton is not in Elasticsearch either. It is left out if there is nothing to report.
	Jeton *jetonHealth `json:"jeton,omitempty"`
}

// jetonHealth is why the cluster is not well, and what weakens or slows what
// docs/security/guarantees.md promises.
type jetonHealth struct {
	Consistency string `json:"consistency,omitempty"`
	Reason      string `json:"reason,omitempty"` // why the status is not green
}

// health responds as soon as the request's conditions hold. If they do not hold in time, it
// responds with a 408 and the same body. A node that is about to stop does not wait.
func (s *server) health(ctx context.Context, r *request) (answer, error) {
	h, err := s.ops.Health(ctx, r.who)
	for err == nil && !r.healthIsEnough(h) {
		if s.stopping() || !sleep.For(ctx, healthPollInterval) {
			a := r.healthAnswer(h, true)
			a.status = http.StatusRequestTimeout
			return a, nil
		}
		next, nextErr := s.ops.Health(ctx, r.who)
		if ctx.Err() != nil {
			continue // keep the last complete result
		}
		h, err = next, nextErr
	}
	return r.healthAnswer(h, false), err
}

func (r *request) healthAnswer(h ops.Health, timedOut bool) answer {
	body := clusterHealth{
		ClusterName:         h.ClusterName,
		Status:              h.Status,
		TimedOut:            timedOut,
		NumberOfNodes:       h.NumberOfNodes,
		NumberOfDataNodes:   h.NumberOfNodes,
		ActiveShardsPercent: "100.0",
		FailureTolerance:    h.FailureTolerance,
	}
	if level := r.choice("level"); level == "indices" || level == "shards" {
		body.Indices = &empty{}
	}
	ours := jetonHealth{Reason: h.Reason}
	if h.Consistency != clustersettings.Lease {
		ours.Consistency = h.Consistency
	}
	if ours != (jetonHealth{}) {
		body.Jeton = &ours
	}
	return ok(body)
}

// statuses are sorted from best to worst. A request that waits for one also accepts a better
// one.
var statuses = []string{"green", "yellow", "red"}

func (r *request) healthIsEnough(h ops.Health) bool {
	if want := r.choice("wait_for_status"); want != "" && slices.Index(statuses, h.Status) > slices.Index(statuses, want) {
		return false
	}
	want, ok := r.params["wait_for_nodes"]
	return !ok || holds(want, h.NumberOfNodes)
}

// nodeCountForm matches `3`, `>=3`, `ge(3)` and so on.
var nodeCountForm = lazyregexp.New(`^(?:(>=|<=|>|<)?(\d{1,9})|(ge|le|gt|lt)\((\d{1,9})\))$`)

func nodeCount(name, value string) error {
	if nodeCountForm.MatchString(value) {
		return nil
	}
	return illegalArgument("failed to parse [%s] with value [%s]: forms are [3], [>=3] and [ge(3)], with >=, <=, > and <, or ge, le, gt and lt", name, value)
}

// holds reports whether n nodes satisfy a condition that nodeCount has checked.
func holds(condition string, n int) bool {
	form := nodeCountForm.FindStringSubmatch(condition)
	want, _ := strconv.Atoi(form[2] + form[4]) // at most nine digits
	switch form[1] + form[3] {
	case ">=", "ge":
		return n >= want
	case "<=", "le":
		return n <= want
	case ">", "gt":
		return n > want
	case "<", "lt":
		return n < want
	default:
		return n == want
	}
}
