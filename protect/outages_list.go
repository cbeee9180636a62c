package protect

import (
	"context"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/clustersettings"
	"jeton/model/service"
	"jeton/protect/outage"
)

// listOutages asks the members which services may run on their outage time. reachable says whether all of them
// have just answered.
func (s *Service) listOutages(ctx context.Context, visible auth.Visible, reachable bool) (outages []service.Outage, nodes []string) {
	state := s.core.State.Current()
	if !state.Outages().InUse() {
		return nil, nil
	}
	exposures, _ := s.exposures(ctx, state, state.LastRevocation(), reachable)
	for _, e := range exposures {
		if e.Guard || e.Service == service.OtherServices || !visible.Has(e.Service) {
			continue
		}
		name := "*"
		if m, isMember := state.Member(e.Row); isMember {
			name = m.Name
		}
		nodes = append(nodes, name)
	}
	return s.outagesIn(state, visible, exposures), slices.Compact(slices.Sorted(slices.Values(nodes)))
}

// LocalOutages is the Outages of ListGuards as this node knows them without asking. It is for its metrics.
func (s *Local) LocalOutages() []service.Outage { return s.localOutages() }

func (s *Service) localOutages() []service.Outage {
	state := s.core.State.Current()
	return s.outagesIn(state, auth.Visible{All: true}, outage.Vanished(state, s.core.Now()))
}

func (s *Service) outagesIn(state *fsm.State, visible auth.Visible, exposures []outage.Exposure) (list []service.Outage) {
	nodes, guards := service.Pending{}, service.Pending{}
	lost, _ := state.Outages().Service(service.OtherServices)
	for _, e := range exposures {
		switch {
		case e.Guard:
			guards.Add(e.Service, e.Until)
		case lost == nil || e.Service == service.OtherServices || e.Index >= lost.Changed: // nobody can start a lost cluster's node
			nodes.Add(e.Service, e.Until)
		}
	}
	permit, quorum := s.core.Replica.Permit(), clustersettings.AuthOf(state).Consistency == clustersettings.Quorum
	for row := range state.Outages().Services() {
		if left := s.outages.Left(permit, state, row.Name); left > 0 && !permit.Lease && !quorum {
			nodes.Add(row.Name, s.core.Now().Add(left).UnixMilli())
		}
		o := service.Outage{Service: row.Name, Length: row.Outage, NodeUntil: nodes[row.Name], GuardUntil: guards[row.Name], NoEffect: quorum}
		if delete(guards, row.Name); max(o.Length, o.NodeUntil, o.GuardUntil) > 0 && visible.Has(row.Name) {
			list = append(list, o)
		}
	}
	for name, until := range guards { // their services have no outage time any longer
		if visible.Has(name) {
			list = append(list, service.Outage{Service: name, GuardUntil: until})
		}
	}
	slices.SortFunc(list, func(a, b service.Outage) int { return strings.Compare(a.Service, b.Service) })
	return list
}
