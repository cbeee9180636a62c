package security

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	jetonfleet "jeton/internal/fleet"
	"jeton/internal/outage"
	"jeton/internal/resource"
	"jeton/security/account"
)

const topicFleet = "fleet"

// KeepFleet keeps the markers of guarded services up to date until ctx ends. It is for the program that runs
// the node.
func (s *Service) KeepFleet(ctx context.Context, leads func() bool) { s.fleet.Run(ctx, leads) }

// ListFleet returns the guards and proxies of the accounts that the caller may see.
func (s *Service) ListFleet(ctx context.Context, who Identity) (jetonfleet.List, error) {
	visible, err := s.authorizeList(ctx, who, resource.Services.Actions().Get)
	if err != nil {
		return jetonfleet.List{}, err
	}
	return s.surveyFleet(ctx, visible).List, nil
}

func (s *Service) surveyFleet(ctx context.Context, visible visible) jetonfleet.Survey {
	scope := jetonfleet.Scope{Has: visible.has}
	if !visible.all { // a team does not wait while the nodes list the processes of others
		scope.Namespaces = []string{}
		for _, a := range visibleAccounts(s.state.Current(), visible) {
			namespace, _, _ := strings.Cut(a.Name, "/")
			scope.Namespaces = append(scope.Namespaces, namespace)
		}
		slices.Sort(scope.Namespaces)
		scope.Namespaces = slices.Compact(scope.Namespaces)
	}
	return s.fleet.Survey(ctx, scope, func(state *fsm.State, reachable bool) []outage.Exposure {
		exposures, _ := s.proposer.exposures(ctx, state, state.LastRevocation(), reachable)
		return exposures
	})
}

// ForgetInstance declares a lost instance of the fleet dead, so that nothing warns about it any longer. That needs
// the privilege to change its service, whose owner could also choose mode observe. A node or a cluster concerns
// all services. Errors include *NotFoundError.
func (s *Service) ForgetInstance(ctx context.Context, who Identity, id string) (jetonfleet.Forgotten, error) {
	put := resource.Services.Actions().Put
	ctx, visible, err := s.authorizeClaim(ctx, who, claim{action: put})
	if err != nil {
		return jetonfleet.Forgotten{}, err
	}
	if _, err := s.Fresh(ctx); err != nil {
		return jetonfleet.Forgotten{}, err
	}
	survey, now := s.surveyFleet(ctx, visible), s.now()
	i, found := survey.Find(id)
	switch {
	case !found:
		return jetonfleet.Forgotten{}, &NotFoundError{"instance", id}
	case i.State == jetonfleet.Connected:
		ago := now.Sub(time.UnixMilli(i.LastContact)).Round(time.Second)
		return jetonfleet.Forgotten{}, &peer.Refusal{Reason: fmt.Sprintf("the %s [%s] was in contact %s ago, so it is not lost: stop it, and wait until 'jeton fleet list' shows it as lost", i.Kind, id, ago)}
	case !visible.all:
		if ctx, err = s.authorizeAccounts(ctx, who, put, i.Account); err != nil {
			return jetonfleet.Forgotten{}, err
		}
	}
	declared := fsm.Declaration{By: who.Username, At: now.UnixMilli()}
	if c := survey.Forget(i, declared); c != nil {
		if _, _, err := s.Propose(ctx, c); err != nil {
			return jetonfleet.Forgotten{}, err
		}
	}
	s.askAboutFleet(ctx, jetonfleet.Query{Drop: id, Namespaces: []string{}})
	if i.State != jetonfleet.Declared {
		i.State, i.ForgottenBy, i.ForgottenAt = jetonfleet.Declared, declared.By, declared.At
	}
	return jetonfleet.Forgotten{Instance: i, Warning: jetonfleet.Warning(i, now)}, nil
}

// ReportProxy records what a proxy of the account says about itself. Like a guard, it must present a credential of
// the account that is not confined, because any service could report with the tokens that it receives.
func (s *Service) ReportProxy(ctx context.Context, who Identity, name string, r jetonfleet.ProxyReport) error {
	if err := s.authorizeGuard(ctx, who, name); err != nil {
		return err
	}
	if r.Instance == "" || len(r.Services) == 0 || len(r.Services) > jetonfleet.MaxPorts {
		return &ArgumentError{fmt.Sprintf("a proxy's report needs [instance], and between 1 and %d [services]", jetonfleet.MaxPorts)}
	}
	for service := range r.Services {
		if namespace, local, _ := strings.Cut(service, "/"); account.CheckServiceName(namespace, local) != nil {
			return &ArgumentError{"each key of [services] must be the name of a service, such as shop/orders"}
		}
	}
	s.fleet.NoteProxy(name, source(ctx), r)
	return nil
}

// askAboutFleet implements fleet.Config.Ask.
func (s *Service) askAboutFleet(ctx context.Context, q jetonfleet.Query) (answers []jetonfleet.Answer, missing []string) {
	body, _ := json.Marshal(q) // strings cannot fail
	nodes := ask(ctx, s.peers, topicFleet, body, func(_ peer.Member, body []byte) error {
		var a jetonfleet.Answer
		err := json.Unmarshal(body, &a)
		if err == nil {
			answers = append(answers, a)
		}
		return err
	})
	for _, failure := range nodes.Failures {
		missing = append(missing, failure.Name)
	}
	slices.Sort(missing)
	return answers, missing
}

// localFleet answers topicFleet.
func (s *Service) localFleet(_ context.Context, body []byte) ([]byte, error) {
	var q jetonfleet.Query
	if err := json.Unmarshal(body, &q); err != nil {
		return nil, err
	}
	return json.Marshal(s.fleet.Answer(q))
}
