package security

import (
	"maps"
	"slices"
	"sync"

	"jeton/fsm"
	"jeton/internal/resource"
	"jeton/security/internal/stored"
	"jeton/security/internal/trustindex"
	"jeton/security/service"
)

// policy is a service's record in the form that decides about requests.
type policy struct {
	*service.Policy
	record *fsm.Record
	// callers has one condition, which holds for every caller that some rule may admit.
	callers []GatewayCondition
}

func newPolicy(record *fsm.Record) *policy {
	settings := stored.Decoded(resource.Services, new(service.Service), record.Fields)
	var callers []string
	for _, rule := range settings.Allow {
		kind, values := RequireAccount, rule.Accounts
		if values == nil {
			kind, values = RequireRole, rule.Roles
		}
		for _, value := range values {
			callers = append(callers, string(kind)+"="+value)
		}
	}
	slices.Sort(callers)
	return &policy{service.Compile(*settings), record, []GatewayCondition{{trustindex.KindAny, slices.Compact(callers)}}}
}

// requirement returns what chooses among the trusts that a JWT matches. p may be nil.
func (p *policy) requirement() GatewayRequirement {
	if p == nil {
		return GatewayRequirement{}
	}
	return GatewayRequirement{Conditions: p.callers}
}

// observes reports whether the service is in mode observe. p may be nil.
func (p *policy) observes() bool { return p != nil && p.Mode == service.Observe }

// policyCache caches policies by the address of their record. Records never change, so the cache is
// never outdated.
type policyCache struct {
	mu    sync.RWMutex
	known map[*fsm.Record]*policy
	limit int // of len(known), at which the policies of replaced records are dropped

	// byName spares a request the search in a state of that version, which costs more with more services.
	byName  map[string]*policy
	version fsm.RecordsVersion
}

// named returns the policy of a service, or nil if the state does not have it.
func (c *policyCache) named(state *fsm.State, name string) *policy {
	c.mu.RLock()
	p, current := c.byName[name], c.version == state.RecordsVersion()
	c.mu.RUnlock()
	if p != nil && current {
		return p
	}
	record, exists := state.Record(resource.Services.Name, name)
	if !exists {
		return nil
	}
	c.mu.RLock()
	p = c.known[record]
	c.mu.RUnlock()
	if p == nil {
		p = newPolicy(record)
	}
	c.add(state, p)
	return p
}

func (c *policyCache) add(state *fsm.State, p *policy) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.known == nil {
		c.known = map[*fsm.Record]*policy{}
	}
	if c.version != state.RecordsVersion() {
		c.byName, c.version = map[string]*policy{}, state.RecordsVersion()
	}
	if len(c.known) >= c.limit {
		maps.DeleteFunc(c.known, func(cached *fsm.Record, _ *policy) bool {
			current, _ := state.Record(cached.Kind, cached.Name)
			return current != cached
		})
		const spare = 64
		c.limit = len(c.known) + len(c.known)/8 + spare
	}
	c.known[p.record], c.byName[p.record.Name] = p, p
}
