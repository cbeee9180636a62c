package service

import (
	"iter"
	"maps"
	"net/http"
	"slices"
	"time"

	"jeton/internal/text/wildcard"
)

// Policy is a valid service in the form that decides about requests. It never changes.
type Policy struct {
	Service
	public *patterns
	rules  []namedRule // in the order of their names

	hasTemporary bool
	now          time.Time // see At
}

type namedRule struct {
	Rule
	name  string
	paths *patterns
}

// Compile returns the policy of a service that CheckForm accepts. That policy applies only the permanent rules, so
// its decisions may be cached, and code that forgets to call At cannot extend anybody's access.
func Compile(s Service) *Policy {
	p := &Policy{Service: s, public: patternsOf(s.Public), rules: make([]namedRule, 0, len(s.Allow))}
	for _, name := range slices.Sorted(maps.Keys(s.Allow)) {
		p.rules = append(p.rules, namedRule{s.Allow[name], name, patternsOf(s.Allow[name].Paths)})
		p.hasTemporary = p.hasTemporary || s.Allow[name].IsTemporary()
	}
	return p
}

// Caller is a service account or a person, with the roles that its credential has and that exist.
type Caller struct {
	Account string
	Roles   []string
	Person  bool // only rules with People apply, and Account plays no part
}

// Request is what a gateway says about a request. Either field is empty if it does not say.
type Request struct {
	Method string
	Target string // the path and the query, as the client sent them
	// Override is the method that the service may run in place of Method, or empty.
	Override string
	// Rerouted is set if a header that changes the path would reach the service.
	Rerouted bool
	// Preflight is set if the request has the method and the headers of a CORS preflight.
	Preflight bool
}

// IsPublic reports whether the request needs no credential.
func (p *Policy) IsPublic(r Request) bool {
	target := r.path()
	return p.CORSPreflight && r.Preflight && r.Override == "" || target.coveredBy(p.public)
}

// path returns the path that the service will run. That of a rerouted request is unknown.
func (r Request) path() lazyPath { return lazyPath{target: r.Target, parsed: r.Rerouted} }

// Admits returns the first rule, in the order of their names, that admits the request. If the request
// overrides its method, some rule must also admit the other one.
func (p *Policy) Admits(c Caller, r Request) (rule string, ok bool) {
	target := r.path()
	if r.Override != "" {
		if _, ok := p.firstRule(c, r.Override, &target); !ok {
			return "", false
		}
	}
	return p.firstRule(c, r.Method, &target)
}

func (p *Policy) firstRule(c Caller, method string, target *lazyPath) (rule string, ok bool) {
	for i := range p.rules {
		if p.rules[i].unmet(c, method, target) == "" && p.applies(&p.rules[i].Rule) {
			return p.rules[i].name, true
		}
	}
	return "", false
}

// refusedMethod returns the method of a refused request that no rule admits: its own method, or its override.
func (p *Policy) refusedMethod(c Caller, r Request, target *lazyPath) string {
	if _, admitted := p.firstRule(c, r.Method, target); admitted {
		return r.Override
	}
	return r.Method
}

// Naming returns the rules that admit some requests of the caller, by their names.
func (p *Policy) Naming(c Caller) map[string]Rule {
	rules := map[string]Rule{}
	for _, rule := range p.rules {
		if p.names(&rule.Rule, c) {
			rules[rule.name] = rule.Rule
		}
	}
	return rules
}

// Rules yields the rules in the order in which Admits tries them.
func (p *Policy) Rules() iter.Seq[Rule] {
	return func(yield func(Rule) bool) {
		for _, rule := range p.rules {
			if !yield(rule.Rule) {
				return
			}
		}
	}
}

// Positions returns where Rules yields those that admit some requests of the caller.
func (p *Policy) Positions(c Caller) (positions []int) {
	for i := range p.rules {
		if p.names(&p.rules[i].Rule, c) {
			positions = append(positions, i)
		}
	}
	return positions
}

// RuleAt returns the name of the rule at a position, if that is among the caller's Positions.
func (p *Policy) RuleAt(position int, c Caller) (name string, ok bool) {
	if position < 0 || position >= len(p.rules) || !p.names(&p.rules[position].Rule, c) {
		return "", false
	}
	return p.rules[position].name, true
}

// names reports whether a rule applies, and admits some requests of the caller.
func (p *Policy) names(r *Rule, c Caller) bool { return r.unmetBy(c) == "" && p.applies(r) }

func (r *Rule) unmetBy(c Caller) string {
	has := func(role string) bool { return slices.Contains(c.Roles, role) }
	switch {
	case c.Person != (r.People != nil): // otherwise the lists that a rule lacks would match the other kind of caller
		return "accounts"
	case c.Person && !slices.ContainsFunc(r.People, has):
		return "people"
	case r.Accounts != nil && !slices.ContainsFunc(r.Accounts, func(pattern string) bool { return wildcard.MatchStars(pattern, c.Account) }):
		return "accounts"
	case r.Roles != nil && !slices.ContainsFunc(r.Roles, has):
		return "roles"
	}
	return ""
}

// HasMethod reports whether the rule's methods allow this one.
func (r *Rule) HasMethod(method string) bool {
	return r.Methods == nil || slices.Contains(r.Methods, method) || method == http.MethodHead && slices.Contains(r.Methods, http.MethodGet)
}

func (r *namedRule) unmet(c Caller, method string, target *lazyPath) string {
	switch key := r.unmetBy(c); {
	case key != "":
		return key
	case !r.HasMethod(method):
		return "methods"
	case r.Paths != nil && !target.coveredBy(r.paths):
		return "paths"
	}
	return ""
}

// lazyPath parses a target at most once, and not at all if no pattern asks about it.
type lazyPath struct {
	target        string
	path          Path
	parsed, plain bool
}

func (l *lazyPath) coveredBy(p *patterns) bool {
	if p == nil {
		return false
	}
	if !l.parsed {
		l.path, l.plain = ParsePath(l.target)
		l.parsed = true
	}
	return l.plain && p.cover(l.path)
}
