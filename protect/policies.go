package protect

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"jeton/auth"
	"jeton/auth/jwt"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/model/resource"
	"jeton/model/service"
)

// policy is a service's record in the form that decides about requests.
type policy struct {
	*service.Policy
	record *fsm.Record
	// callers has one condition, which holds for every caller that some rule may admit.
	callers []auth.GatewayCondition
	// ca caches the result of proposer.serviceCA.
	ca atomic.Pointer[serviceCA]
}

func newPolicy(record *fsm.Record) *policy {
	settings := stored.Decoded(resource.Services, new(service.Service), record.Fields)
	var callers []string
	for _, rule := range settings.Allow {
		kind, values := auth.RequireAccount, rule.Accounts
		if values == nil {
			kind, values = auth.RequireRole, rule.Roles
		}
		for i, value := range values {
			caller := string(kind) + "=" + value
			callers, values[i] = append(callers, caller), caller[len(kind)+1:] // one copy serves both
		}
	}
	slices.Sort(callers)
	return &policy{Policy: service.Compile(*settings), record: record, callers: []auth.GatewayCondition{{Kind: jwt.KindAny, Values: slices.Compact(callers)}}}
}

// requirement returns what chooses among the trusts that a JWT matches. p may be nil.
func (p *policy) requirement() auth.GatewayRequirement {
	if p == nil {
		return auth.GatewayRequirement{}
	}
	return auth.GatewayRequirement{Conditions: p.callers}
}

// observes reports whether the service is in mode observe. p may be nil.
func (p *policy) observes() bool { return p != nil && p.Mode == service.Observe }

// mayAdmit reports whether some request of the caller can pass. p may be nil.
func (p *policy) mayAdmit(who auth.Identity, now time.Time) bool {
	return p != nil && (p.observes() || len(p.At(now).Positions(who.AsCaller())) > 0)
}

// policyCache caches the policies of the node's current services. A service's charge against its budget
// includes its policy, so the cache needs no bound of its own. Records never change, so it is never outdated.
type policyCache struct {
	state *fsm.Machine

	mu sync.RWMutex
	// known has only records of that version. This spares a request the search in its state, which costs
	// more with more services.
	known   map[string]*policy
	version fsm.RecordsVersion
}

// named returns the policy of a service, or nil if the state does not have it.
func (c *policyCache) named(state *fsm.State, name string) *policy {
	c.mu.RLock()
	p, version := c.known[name], c.version
	c.mu.RUnlock()
	if p != nil && version == state.RecordsVersion() {
		return p
	}
	record, exists := state.Record(resource.Services.Name, name)
	if !exists {
		return nil
	}
	if p == nil || p.record != record {
		p = newPolicy(record)
	}
	c.add(p)
	return p
}

// add drops the policies of replaced records, and caches p unless it is outdated or from a dry run. It
// compares the versions outside the lock, because any number of records may have changed.
func (c *policyCache) add(p *policy) {
	c.mu.RLock()
	version := c.version
	c.mu.RUnlock()
	state := c.state.Current()
	replaced, _ := state.RecordsVersion().ChangesSince(version)
	current, _ := state.Record(p.record.Kind, p.record.Name)

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.version != version && c.version != state.RecordsVersion() {
		return // another request has come first, and the next one will try again
	}
	if c.version == version {
		for _, r := range replaced {
			delete(c.known, r.Name)
		}
	}
	if c.version = state.RecordsVersion(); current == p.record {
		c.known[current.Name] = p
	}
}

// takesTokenOf reports whether the caller's token is neither confined nor bound to a different service.
func (p *policy) takesTokenOf(id auth.Identity) bool {
	return (id.Service == "" || id.Service == p.record.Name) && (len(id.Audiences) == 0 || resource.HasAudience(id.Audiences, p.URL))
}

// guardLevel returns the feature level that a guard must know to hold a lease. Rules for people and temporary
// rules do not raise it, because only nodes apply them. Neither do tls and tls_hosts, which guards never read.
func (p *policy) guardLevel() int {
	known := p.Service
	known.Allow, known.TLS, known.TLSHosts = map[string]service.Rule{}, "", nil
	for name, rule := range p.Allow {
		if rule.People == nil && !rule.IsTemporary() {
			known.Allow[name] = rule
		}
	}
	if len(known.Allow) == len(p.Allow) && p.TLS == "" && p.TLSHosts == nil {
		return p.record.Fields.Level
	}
	_, level := resource.Services.Since(0, &known)
	return level
}
