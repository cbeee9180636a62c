package protect

import (
	"context"
	"encoding/json"
	"iter"

	"jeton/auth"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/protect/calls"
)

const topicLastHour = "last_hour"

// hourRequest states the time, so that nodes whose clocks differ report the same minutes.
type hourRequest struct {
	Service string `json:"service"`
	Until   int64  `json:"until"`
}

// LastHour counts a service's calls by the minute, at all nodes and their guards. It needs no leader.
func (s *Service) LastHour(ctx context.Context, who auth.Identity, name string) (service.Hour, error) {
	if _, err := s.core.AuthorizeAccounts(ctx, who, resource.Services.Actions().Get, name); err != nil {
		return service.Hour{}, err
	}
	all := service.Hour{Until: s.core.Now().UnixMilli()}
	request, _ := json.Marshal(hourRequest{name, all.Until}) // a string and a number cannot fail
	responses := auth.Ask[service.Hour](ctx, s.core.Peers, topicLastHour, request)
	for _, r := range responses.Successful() {
		calls.AddHour(&all, r.Value)
	}
	all.MissingNodes = responses.Missing()
	return all, nil
}

// localHour answers topicLastHour.
func (s *Service) localHour(r hourRequest) service.Hour {
	hour := s.calls.Hour(r.Service, r.Until)
	hour.Since = s.started.UnixMilli()
	return hour
}

// LocalCalls yields the Count of each Service, Outcome and Reason at this node since its start, for its metrics.
func (s *Local) LocalCalls() iter.Seq[service.Calls] { return s.calls.Totals() }
