package protect

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/text/wildcard"
	"jeton/model/clustersettings"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/protect/outage"
)

const (
	// maxExamined bounds the services whose rules one revocation reads. It warns about further ones.
	maxExamined = 100
	// maxCompared bounds how often it compares one of its accounts with a value in those rules.
	maxCompared = 500_000
)

// revoked says what a revocation can have taken away. The zero value stands for anything.
type revoked struct {
	// Only the access of these accounts, and that to these services. NAMESPACE/* stands for all names in it.
	accounts, services []string
	nothing            bool // no access to any service
}

// revokedBy lists the commands whose effect is known to be narrow. The state has the command.
func revokedBy(state *fsm.State, c fsm.Command, code fsm.Code) revoked {
	created := code == fsm.OK // a Put has replaced nothing
	switch c := c.(type) {
	case *fsm.DeleteServiceToken:
		return revoked{accounts: []string{c.Account}}
	case *fsm.RotateServiceToken:
		return revoked{accounts: []string{c.Account}}
	case *fsm.RevokePreviousSecret:
		return revoked{accounts: []string{c.Account}}
	case *fsm.PutServiceAccount:
		return revoked{accounts: []string{c.Account.Name}, nothing: created}
	case *fsm.DeleteServiceAccount:
		return revoked{accounts: []string{c.Name}}
	case *fsm.PutTrust:
		return revoked{accounts: []string{c.Trust.Account}, nothing: created}
	case *fsm.DeleteTrust:
		return revoked{accounts: []string{c.Account}}
	case *fsm.InvalidateOAuthToken:
		if t, exists := state.OAuthToken(c.ID); exists {
			return revoked{accounts: []string{t.Owner.Username}, nothing: t.Owner.Realm != auth.RealmServiceAccount.Name}
		}
	case *fsm.PutRecord:
		if c.Record.Kind == fsm.ServiceKind {
			return revoked{services: []string{c.Record.Name}, nothing: created}
		}
		return revoked{nothing: c.Record.Kind == resource.RoleMappings.Name}
	case *fsm.DeleteRecord:
		if c.Kind == fsm.ServiceKind {
			return revoked{services: []string{c.Name}}
		}
		return revoked{nothing: c.Kind == resource.RoleMappings.Name}
	case *fsm.PutRole:
		return revoked{nothing: true} // rules match the names of roles, not what they grant
	case *fsm.PutUser, *fsm.DeleteUser, *fsm.SetPassword, *fsm.SetUserEnabled, *fsm.DeleteJoinToken,
		*fsm.SignInPerson, *fsm.SetPersonEnabled, *fsm.DeletePerson,
		*fsm.PutApplicationPrivilege, *fsm.DeleteApplicationPrivilege, *fsm.RotateRootSecret, *fsm.RotateServiceRoot:
		return revoked{nothing: true}
	}
	return revoked{}
}

// onlyDescribes reports whether a command gives a record of that state a new description, and changes nothing
// else. One that changes nothing at all may be a repeated revocation. The state is nil if it is not known.
func onlyDescribes(before *fsm.State, c fsm.Command) bool {
	if before == nil {
		return false
	}
	switch c := c.(type) {
	case *fsm.PutRecord:
		old, exists := before.Record(c.Record.Kind, c.Record.Name)
		return exists && old.SameButForDescription(&c.Record)
	case *fsm.PutServiceAccount:
		if old, exists := before.ServiceAccount(c.Account.Name); exists {
			redescribed := *old
			redescribed.Description = c.Account.Description
			return old.ETag() != c.Account.ETag() && redescribed.ETag() == c.Account.ETag()
		}
	case *fsm.PutTrust:
		old, existed := before.Trust(c.Trust.Account, c.Trust.Name)
		after, _ := before.Try(c)
		now, exists := after.Trust(c.Trust.Account, c.Trust.Name)
		return existed && exists && now.ID == old.ID && now.ETag() != old.ETag()
	}
	return false
}

// scopeOf returns what a revocation can have taken away. The state has the revocation.
func scopeOf(state *fsm.State, r auth.Revocation) revoked {
	switch {
	case r.Command != nil:
		what := revokedBy(state, r.Command, r.Code)
		what.nothing = what.nothing || (r.Code == fsm.Replaced && onlyDescribes(r.Before, r.Command))
		return what
	case r.Scope.All:
		return revoked{}
	}
	return revoked{r.Scope.Accounts, r.Scope.Services, len(r.Scope.Accounts)+len(r.Scope.Services) == 0}
}

// WarnAbout implements auth.Warner.
func (s *Local) WarnAbout(ctx context.Context, state *fsm.State, r auth.Revocation, viewer auth.Identity) {
	report, what, mode := auth.ReportOf(ctx), scopeOf(state, r), clustersettings.AuthOf(state)
	available := mode.Consistency == clustersettings.Available
	var exposures []outage.Exposure
	allAnswered := true
	if (!what.nothing && state.Outages().InUse()) || (available && r.Confirmation.Members == 0) {
		exposures, allAnswered = s.exposures(ctx, state, r.Index, r.Confirmation.Confirmed == r.Confirmation.Members)
	}
	if available && !allAnswered {
		report.MayStillAdmit(service.OtherServices, s.core.Now().Add(mode.MaxAge).UnixMilli())
	}
	get, examined := resource.Services.Actions().Get, map[string]mention{}
	comparisons := maxCompared
	sees, oldest := viewer.VisibleFor(get), map[string]uint64{}
	for _, e := range exposures {
		if index, known := oldest[e.Service]; !known || e.Index < index {
			oldest[e.Service] = e.Index
		}
	}
	for _, e := range exposures {
		m, known := examined[e.Service]
		if !known && len(examined) < maxExamined && what.accounts != nil {
			m = s.mentions(state, e.Service, what.accounts, oldest[e.Service], &comparisons)
			examined[e.Service] = m
		}
		switch {
		case what.spares(e, m):
		case m == byName || sees.Has(e.Service): // a team sees what its own accounts may call
			report.MayStillAdmit(e.Service, e.Until)
		default:
			report.MayStillAdmit(service.OtherServices, e.Until)
		}
	}
}

// spares reports whether the revocation cannot concern an exposure. m is about its accounts.
func (r revoked) spares(e outage.Exposure, m mention) bool {
	switch {
	case len(r.accounts)+len(r.services) == 0, e.Service == service.OtherServices:
		return false
	case covers(r.services, e.Service) && !e.Current:
		return false
	}
	return len(r.accounts) == 0 || m == never && !covers(r.accounts, e.Service) // its guards log in as that account
}

func covers(names []string, name string) bool {
	namespace, _, _ := strings.Cut(name, "/")
	return slices.Contains(names, name) || slices.Contains(names, namespace+"/*")
}

// exposures asks the members which guards may lack the revocation at an index. The state has that index.
func (s *Service) exposures(ctx context.Context, state *fsm.State, index uint64, allReachable bool) (_ []outage.Exposure, allAnswered bool) {
	timeout := auth.AskTimeout
	if !allReachable {
		timeout = auth.UnreachableTimeout
	}
	responses := peer.AskAll[[]string](ctx, s.core.Peers.Ask, timeout, topicUninformed, strconv.AppendUint(nil, index, 10))
	answers := outage.Answers{}
	for _, r := range responses.Successful() {
		answers[r.ID] = r.Value
	}
	return outage.Exposures(state, answers, s.core.Now()), responses.Missing() == nil
}

// uninformedGuards answers topicUninformed.
func (s *Service) uninformedGuards(ctx context.Context, body []byte) ([]byte, error) {
	index, err := strconv.ParseUint(string(body), 10, 64)
	if err != nil {
		return nil, err
	}
	keys, err := s.outages.Uninformed(ctx, index)
	if err != nil {
		return nil, err
	}
	return json.Marshal(keys)
}

// mention says whether the rules of a service can admit an account.
type mention int

const (
	perhaps mention = iota // by a role that it has or had, or by an earlier rule
	never
	byName
)

// mentions judges by all rules and roles that there have been since an index. It counts its comparisons down.
func (s *Service) mentions(state *fsm.State, service string, accounts []string, since uint64, comparisons *int) mention {
	earlier := state.WithdrawnFromService(service, since)
	if row, exists := state.Outages().Service(service); exists && row.Changed <= since {
		earlier = fsm.Withdrawal{} // that is certain also below fsm.WithdrawalsLevel
	}
	var named []string
	wanted := earlier.Roles
	if p := s.policies.named(state, service); p != nil {
		for rule := range p.Rules() {
			if named = append(named, rule.Accounts...); rule.Accounts == nil {
				wanted = append(wanted, rule.Roles...)
			}
		}
	}
	if *comparisons -= len(accounts) * (len(named) + len(wanted)); *comparisons < 0 {
		return perhaps
	}
	slices.Sort(wanted)
	m := never
	for _, account := range accounts {
		namespace, whole := strings.CutSuffix(account, "/*")
		matches := func(pattern string) bool {
			if whole { // a star can also stand for the slash
				first, _, _ := strings.Cut(pattern, "/")
				prefix, _, starred := strings.Cut(first, "*")
				return first == namespace || starred && strings.HasPrefix(namespace, prefix)
			}
			return wildcard.MatchStars(pattern, account)
		}
		had := state.WithdrawnFromAccount(account, since)
		if a, exists := state.ServiceAccount(account); exists {
			had.Roles = append(had.Roles, a.Roles...)
		}
		switch byRule := slices.ContainsFunc(named, matches); {
		case byRule && !whole:
			return byName
		case byRule, earlier.Unknown, slices.ContainsFunc(earlier.Accounts, matches),
			len(wanted) > 0 && (whole || had.Unknown || len(auth.Intersection(had.Roles, wanted)) > 0):
			m = perhaps
		}
	}
	return m
}
