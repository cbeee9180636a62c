package protect

import (
	"context"
	"encoding/json"
	"slices"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/internal/codes"
	"jeton/model/service"
	"jeton/protect/calls"
)

const topicLastHours = "last_hours"

// hoursRequest is like hourRequest for several services.
type hoursRequest struct {
	Services []string `json:"services"`
	Until    int64    `json:"until"`
}

// addRates completes the refusals of a summary, with at most one request to each node.
func (s *Service) addRates(ctx context.Context, summary service.Summary) {
	request := hoursRequest{Until: s.core.Now().UnixMilli()}
	for _, r := range summary.Refusals {
		if request.Until-r.LastSeen < codes.RefusalRecentTime.Milliseconds() {
			request.Services = append(request.Services, r.Service)
		}
	}
	timeout := auth.AskTimeout
	if summary.MissingNodes != nil { // the summary has already waited for those nodes
		timeout /= 4
	}
	var nodes peer.Responses[map[string]service.Hour]
	if request.Services = slices.Compact(request.Services); request.Services != nil {
		body, _ := json.Marshal(request) // strings and a number cannot fail
		nodes = peer.AskAll[map[string]service.Hour](ctx, s.core.Peers.Ask, timeout, topicLastHours, body)
	}
	for i, r := range summary.Refusals {
		hour := service.Hour{Until: request.Until, MissingNodes: nodes.Missing()}
		for _, node := range nodes.Successful() {
			calls.AddHour(&hour, node.Value[r.Service])
		}
		calls.SetRate(&summary.Refusals[i], hour)
	}
}

// localHours answers topicLastHours.
func (s *Service) localHours(r hoursRequest) map[string]service.Hour {
	hours := s.calls.Hours(r.Services, r.Until)
	for name, hour := range hours {
		hour.Since = s.started.UnixMilli()
		hours[name] = hour
	}
	return hours
}
