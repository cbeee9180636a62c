package protect

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
	jetonfleet "jeton/protect/fleet"
	"jeton/protect/outage"
)

const topicFleet = "fleet"

// KeepFleet keeps the markers of guarded services up to date until ctx ends. It is for the program that runs
// the node.
func (s *Local) KeepFleet(ctx context.Context, leads func() bool) { s.fleet.Run(ctx, leads) }

// ListFleet returns the guards and proxies of the accounts that the caller may see.
func (s *Service) ListFleet(ctx context.Context, who auth.Identity) (jetonfleet.List, error) {
	visible, err := s.core.AuthorizeList(ctx, who, resource.Services.Actions().Get)
	if err != nil {
		return jetonfleet.List{}, err
	}
	return s.listFleet(ctx, visible).List, nil
}

func (s *Service) listFleet(ctx context.Context, visible auth.Visible) jetonfleet.Listing {
	scope := jetonfleet.Scope{Has: visible.Has}
	if !visible.All { // a team does not wait while the nodes list the processes of others
		scope.Namespaces = []string{}
		for _, a := range auth.VisibleAccounts(s.core.State.Current(), visible) {
			namespace, _, _ := strings.Cut(a.Name, "/")
			scope.Namespaces = append(scope.Namespaces, namespace)
		}
		slices.Sort(scope.Namespaces)
		scope.Namespaces = slices.Compact(scope.Namespaces)
	}
	return s.fleet.List(ctx, scope, func(state *fsm.State, reachable bool) []outage.Exposure {
		exposures, _ := s.exposures(ctx, state, state.LastRevocation(), reachable)
		return exposures
	})
}

// ForgetInstance declares a lost instance of the fleet dead, so that nothing warns about it any longer. That needs
// the privilege to change its service, whose owner could also choose mode observe. A node or a cluster concerns
// all services. Errors include *NotFoundError.
func (s *Service) ForgetInstance(ctx context.Context, who auth.Identity, id string) (jetonfleet.ForgetResult, error) {
	put := resource.Services.Actions().Put
	perm, err := s.core.AuthorizeAccounts(ctx, who, put)
	if err != nil {
		return jetonfleet.ForgetResult{}, err
	}
	if _, err := s.core.Fresh(ctx); err != nil {
		return jetonfleet.ForgetResult{}, err
	}
	listing, now := s.listFleet(ctx, perm.Visible()), s.core.Now()
	i, found := listing.Find(id)
	if !found {
		return jetonfleet.ForgetResult{}, &auth.NotFoundError{Kind: "instance", Name: id}
	}
	if why := listing.WhyNotForget(i, now); why != "" {
		return jetonfleet.ForgetResult{}, &jetonfleet.Refusal{Reason: why}
	}
	if !perm.Visible().All {
		forService, err := s.core.AuthorizeAccounts(ctx, who, put, i.Account)
		if err != nil {
			return jetonfleet.ForgetResult{}, err
		}
		perm = perm.And(forService)
	}
	declared := fsm.Declaration{By: who.Username, At: now.UnixMilli()}
	if _, _, err := perm.Propose(ctx, listing.Forget(i, declared)); err != nil {
		return jetonfleet.ForgetResult{}, err
	}
	if i.OutageUntil == 0 { // nothing keeps it in the list but the nodes' memory
		s.askAboutFleet(ctx, jetonfleet.Request{Drop: i.ID, Namespaces: []string{}})
	}
	if i.State != jetonfleet.Forgotten {
		i.State, i.ForgottenBy, i.ForgottenAt = jetonfleet.Forgotten, declared.By, declared.At
	}
	return jetonfleet.ForgetResult{Instance: i, Warning: jetonfleet.Warning(i, now)}, nil
}

// ReportProxy records what a proxy of the account says about itself. Like a guard, it must present a credential of
// the account that is not confined, because any service could report with the tokens that it receives.
func (s *Service) ReportProxy(ctx context.Context, who auth.Identity, name string, r jetonfleet.ProxyReport) error {
	if err := s.authorizeGuard(ctx, who, name); err != nil {
		return err
	}
	if r.Instance == "" || len(r.Services) == 0 || len(r.Services) > jetonfleet.MaxPorts {
		return &auth.ArgumentError{Reason: fmt.Sprintf("a proxy's report needs [instance], and between 1 and %d [services]", jetonfleet.MaxPorts)}
	}
	for service := range r.Services {
		if namespace, local, _ := strings.Cut(service, "/"); account.CheckServiceName(namespace, local) != nil {
			return &auth.ArgumentError{Reason: "each key of [services] must be the name of a service, such as shop/orders"}
		}
	}
	s.fleet.NoteProxy(name, auth.SourceOf(ctx), r)
	return nil
}

// askAboutFleet implements fleet.Config.Ask.
func (s *Service) askAboutFleet(ctx context.Context, r jetonfleet.Request) (responses []jetonfleet.Response, missing []string) {
	body, _ := json.Marshal(r) // strings cannot fail
	nodes := auth.Ask[jetonfleet.Response](ctx, s.core.Peers, topicFleet, body)
	for _, node := range nodes.Successful() {
		responses = append(responses, node.Value)
	}
	return responses, nodes.Missing()
}

// serviceURLFor implements fleet.Config.ServiceURL. It reveals no more than a login of the account does.
func (s *Service) serviceURLFor(state *fsm.State, service, principal string) string {
	who, enabled := s.core.Directory.Account(state, principal)
	if p := s.policies.named(state, service); enabled && p.mayAdmit(who, s.core.Now()) {
		return p.URL
	}
	return ""
}
