package protect

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/model/resource"
	"jeton/model/service"
)

// ListGuards returns the guards at all nodes whose services the caller may see.
func (s *Service) ListGuards(ctx context.Context, who auth.Identity) (service.Guards, error) {
	visible, err := s.core.AuthorizeList(ctx, who, resource.Services.Actions().Get)
	if err != nil {
		return service.Guards{}, err
	}
	list := service.Guards{Complete: true, Guards: []service.Guard{}}
	if !s.core.State.Current().HasRecords(resource.Services.Name) {
		return list, nil // without waiting for nodes that are down
	}
	var scope string // a team does not wait while the nodes list the guards of others
	if !visible.All {
		scope = s.callScope(visibleServices(s.core.State.Current(), visible)...)
	}
	for _, node := range auth.Ask[[]service.Guard](ctx, s.core.Peers, topicGuards, []byte(scope)) {
		if node.Err != nil {
			list.Complete, list.MissingNodes = false, append(list.MissingNodes, node.Name)
		}
		for _, g := range node.Value {
			if g.Node = node.Name; visible.Has(g.Service) {
				list.Guards = append(list.Guards, g)
			}
		}
	}
	list.Outages, list.OutageNodes = s.listOutages(ctx, visible, list.Complete)
	slices.Sort(list.MissingNodes)
	slices.SortFunc(list.Guards, func(a, b service.Guard) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Since, b.Since))
	})
	return list, nil
}

// localGuards answers topicGuards. The scope has namespaces such as "shop/ bank/", or is empty for all.
func (s *Service) localGuards(_ context.Context, scope []byte) ([]byte, error) {
	namespaces := map[string]bool{}
	for namespace := range strings.FieldsSeq(string(scope)) {
		namespaces[namespace] = true
	}
	var guards []service.Guard
	for _, session := range s.lender.Status().Sessions {
		if len(scope) > 0 && !namespaces[session.Service[:strings.IndexByte(session.Service, '/')+1]] {
			continue
		}
		g := service.Guard{
			Service: session.Service, Name: session.Name, Address: session.Address,
			Since: session.Since.UnixMilli(), HasLease: session.HasLease, CachedCredentials: session.Loans,
		}
		if session.Suspended > 0 {
			g.SuspendedUntil = s.core.Now().Add(session.Suspended).UnixMilli()
		}
		guards = append(guards, g)
	}
	return json.Marshal(guards)
}
