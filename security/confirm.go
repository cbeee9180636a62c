package security

import (
	"context"
	"slices"
	"strings"
	"sync"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/outage"
	"jeton/internal/resource"
	"jeton/internal/text/wildcard"
	"jeton/security/account"
)

// maxConfirmed bounds the accounts and services that one request judges separately. More stand for anything.
const maxConfirmed = 200

// Revocations selects earlier revocations by what they took away. The zero value selects those that concern
// no service, such as that of a user. NAMESPACE/* stands for all names in a namespace, including deleted ones.
type Revocations struct {
	Accounts []string // their access, with that of their tokens and trusts
	Services []string // access to them
	All      bool     // anything, as with an issuer or a deleted role
}

// ConfirmRevocations acknowledges earlier revocations again, for a command that has found nothing left to revoke.
// Once it returns, they hold everywhere except where the request's Report says. It changes no record.
func (s *Service) ConfirmRevocations(ctx context.Context, who Identity, r Revocations) error {
	ctx, accounts, err := s.authorizeClaim(ctx, who, claim{action: account.ActionGetServiceAccounts})
	if err != nil {
		return err
	}
	get := resource.Services.Actions().Get
	// A precise response about another team's records would reveal the rules that name them.
	r.All = r.All || len(r.Accounts)+len(r.Services) > maxConfirmed ||
		!accounts.hasAll(r.Accounts) || !(visible{who.May(get), who.delegate(get)}).hasAll(r.Services)
	return s.proposer.confirm(ctx, r)
}

// hasAll is false for any pattern other than NAMESPACE/*.
func (v visible) hasAll(names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		return strings.Contains(strings.TrimSuffix(name, "/*"), "*") || !v.has(name)
	})
}

// confirm is ConfirmRevocations for a request that is authorized.
func (p *proposer) confirm(ctx context.Context, r Revocations) error {
	state, err := p.replica.Fresh(ctx)
	if err != nil {
		return err
	}
	index := state.LastRevocation()
	var confirmation peer.Confirmation
	if index > p.acknowledged.Load() {
		if confirmation, err = p.barrier(ctx); err != nil {
			return err
		}
	}
	once := *p
	once.peers = &askOnce{Peers: p.peers}
	subjects := []revoked{{}}
	if !r.All {
		subjects = []revoked{{nothing: true}} // in mode available, even that can warn
		if state.Outages().InUse() && len(r.Accounts)+len(r.Services) > 0 {
			exposures, _ := once.exposures(ctx, state, index, confirmation.Confirmed == confirmation.Members)
			subjects = append(subjects, p.subjectsOf(state, r, exposures)...)
		}
	}
	for _, what := range subjects {
		if err := once.warnAbout(ctx, what, index, confirmation); err != nil {
			return err
		}
	}
	return nil
}

// barrier waits until no lease covers a state without the last revocation, which may have timed out, or may still
// be waiting. Only a log entry has a barrier, so it deletes a user that cannot exist. The node does that by itself,
// because the revocation may have been that of the caller's own credential.
func (p *proposer) barrier(ctx context.Context) (peer.Confirmation, error) {
	own, report := WithReport(withCondition(WithRequest(ctx, nil), ""))
	if _, err := p.outcomeOf(own, &fsm.DeleteUser{}); err != nil {
		return peer.Confirmation{}, err
	}
	confirmation, _ := report.Confirmation()
	reportOf(ctx).confirmed(confirmation)
	return confirmation, nil
}

// subjectsOf returns what to warn about. There is nothing without an exposure.
func (p *proposer) subjectsOf(state *fsm.State, r Revocations, exposures []outage.Exposure) (subjects []revoked) {
	if len(exposures) == 0 {
		return nil
	}
	var namespaces []string
	for _, name := range r.Accounts {
		if namespace, whole := strings.CutSuffix(name, "/*"); whole {
			namespaces = append(namespaces, namespace)
		} else {
			subjects = append(subjects, revoked{account: name})
		}
	}
	current := map[string]bool{} // by service: only its present rules can admit somebody
	for _, e := range exposures {
		others, known := current[e.Service]
		current[e.Service] = e.Current && (others || !known)
	}
	for name, isCurrent := range current {
		namespace, _, _ := strings.Cut(name, "/")
		asked := slices.Contains(r.Services, name) || slices.Contains(r.Services, namespace+"/*")
		if !asked && namespaces != nil {
			// Its guards log in as an account of its own namespace.
			asked = !isCurrent || len(current) > maxExamined || slices.Contains(namespaces, namespace) ||
				p.directory.policies.named(state, name).mayAdmitFrom(namespaces)
		}
		if asked {
			subjects = append(subjects, revoked{service: name})
		}
	}
	if len(subjects) > maxConfirmed {
		return []revoked{{}}
	}
	return subjects
}

// mayAdmitFrom reports whether a rule can admit an account of these namespaces, whatever its name and its roles
// were. p may be nil.
func (p *policy) mayAdmitFrom(namespaces []string) bool {
	if p == nil {
		return true
	}
	matches := func(pattern string) bool {
		pattern, _, _ = strings.Cut(pattern, "/")
		return slices.ContainsFunc(namespaces, func(namespace string) bool { return wildcard.MatchStars(pattern, namespace) })
	}
	for rule := range p.Rules() {
		if rule.Accounts == nil || slices.ContainsFunc(rule.Accounts, matches) {
			return true
		}
	}
	return false
}

// askOnce returns the responses to its first request for every later one, which must be the same. So many
// warnings about one index cost one request to each member.
type askOnce struct {
	Peers
	once    sync.Once
	answers []peer.Answer
}

func (a *askOnce) Ask(ctx context.Context, topic string, body []byte) []peer.Answer {
	a.once.Do(func() { a.answers = a.Peers.Ask(ctx, topic, body) })
	return a.answers
}
