package security

import (
	"context"
	"encoding/json"
	"slices"

	"jeton/cluster/peer"
	"jeton/internal/reason"
	"jeton/security/internal/calls"
	"jeton/security/service"
)

const topicLastHours = "last_hours"

// hoursRequest is like hourRequest for several services.
type hoursRequest struct {
	Services []string `json:"services"`
	Until    int64    `json:"until"`
}

// addRates completes the refusals of a summary, with at most one request to each node.
func (s *Service) addRates(ctx context.Context, summary service.Summary) {
	request := hoursRequest{Until: s.now().UnixMilli()}
	for _, r := range summary.Refusals {
		if request.Until-r.LastSeen < reason.RecentTime.Milliseconds() {
			request.Services = append(request.Services, r.Service)
		}
	}
	if summary.MissingNodes != nil { // the summary has already waited for those nodes
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, AskTimeout/4)
		defer cancel()
	}
	var nodes []map[string]service.Hour
	var missing []string
	if request.Services = slices.Compact(request.Services); request.Services != nil {
		body, _ := json.Marshal(request) // strings and a number cannot fail
		asked := ask(ctx, s.peers, topicLastHours, body, func(_ peer.Member, body []byte) error {
			nodes = append(nodes, nil)
			return json.Unmarshal(body, &nodes[len(nodes)-1])
		})
		for _, failure := range asked.Failures {
			missing = append(missing, failure.Name)
		}
	}
	for i, r := range summary.Refusals {
		hour := service.Hour{Until: request.Until, MissingNodes: missing}
		for _, node := range nodes {
			calls.AddHour(&hour, node[r.Service])
		}
		calls.SetRate(&summary.Refusals[i], hour)
	}
}

// localHours answers topicLastHours.
func (s *Service) localHours(_ context.Context, body []byte) ([]byte, error) {
	var r hoursRequest
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, err
	}
	hours := s.calls.Hours(r.Services, r.Until)
	for name, hour := range hours {
		hour.Since = s.started.UnixMilli()
		hours[name] = hour
	}
	return json.Marshal(hours)
}
