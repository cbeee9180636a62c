package httpapi

import (
	"context"
	"slices"

	"jeton/protect/fleet"
)

const (
	fleetPath    = "/_jeton/fleet"
	findInstance = "look at GET " + fleetPath + "; sending the same request again is safe"
)

func (s *server) listFleet(ctx context.Context, r *request) (answer, error) {
	list, err := s.protect.ListFleet(ctx, r.who)
	if name, given := r.params["service"]; given {
		list.Instances = slices.DeleteFunc(list.Instances, func(i fleet.Instance) bool { return i.Service != name })
	}
	return ok(list), err
}

func (s *server) forgetInstance(ctx context.Context, r *request) (answer, error) {
	forgotten, err := s.protect.ForgetInstance(ctx, r.who, r.segment("id"))
	return ok(forgotten), err
}

func (s *server) reportProxy(ctx context.Context, r *request) (answer, error) {
	var report fleet.ProxyReport
	if err := decodeGuardMessage(r, &report); err != nil {
		return answer{}, err
	}
	return ok(acknowledged{true}), s.protect.ReportProxy(ctx, r.who, guardedService(r), report)
}
