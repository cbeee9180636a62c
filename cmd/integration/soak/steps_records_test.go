//go:build linux && !race && !realtime

package soak_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"jeton/internal/testing/spec"
)

func putRole(r *run) { r.createRole(pick(r, roles...)) }

func (r *run) createRole(name string) {
	r.jeton(change{about: spec.Subject{Nobody: true}, effect: func(s *spec.State) bool { return s.PutRole(name) }}, "role", "create", name, "--replace")
}

func deleteRole(r *run) {
	name := pick(r, roles...)
	r.jeton(change{revokes: true, effect: func(s *spec.State) bool { return s.DeleteRole(name) }}, "role", "delete", name)
}

func putAccount(r *run) {
	name := pick(r, accounts...)
	given := pick(r, roles, r.some(roles...))
	if _, exists := r.state().Accounts[name]; !exists || !r.oneIn(4) {
		r.setRoles(r.owner(name), name, given)
		return
	}
	r.putWithoutEnabled(change{about: spec.Subject{Account: name}, effect: func(s *spec.State) bool {
		return s.EditAccount(name, func(a *spec.Account) { a.Roles, a.Description = given, "" })
	}}, "/_security/service/"+name, map[string]any{"roles": append([]string{}, given...)})
}

// putWithoutEnabled replaces a record through the API. The record stays enabled or disabled.
func (r *run) putWithoutEnabled(c change, target string, fields map[string]any) {
	body, err := json.Marshal(fields)
	r.must(err)
	r.perform("PUT "+target+" "+string(body), c, func() reply { return r.request(administrator, http.MethodPut, target, string(body)) })
}

func (r *run) setRoles(by, name string, roles []string) {
	before := r.state()
	present, exists := before.Accounts[name]
	r.jeton(change{
		by: by, about: spec.Subject{Account: name}, revokes: exists, reduces: exists && len(spec.Narrowing(roles).Of(present.Roles)) == len(roles),
		effect: func(s *spec.State) bool {
			a, found := s.Accounts[name]
			a.Roles = roles
			return isNew(before.Accounts, s.Accounts, name) || (found == exists && s.PutAccount(name, a))
		},
	}, append(put("account", name, exists), "--role", strings.Join(roles, ","))...)
}

// put begins the command that creates a record, or changes it without a question.
func put(kind, name string, exists bool) []string {
	if exists {
		return []string{kind, "update", name, "--yes"}
	}
	return []string{kind, "create", name}
}

// isNew reports whether a change has created a record that another state has. The model also applies a change to
// earlier states, to see whether it is a revocation. Creating a record is none, even if it replaces a deleted one.
func isNew[V spec.Account | spec.Service](before, other map[string]V, name string) bool {
	_, existed := before[name]
	_, exists := other[name]
	return exists && !existed
}

func describeAccount(r *run) {
	name, text := pick(r, accounts...), fmt.Sprint("text", r.newID())
	if _, exists := r.state().Accounts[name]; exists {
		r.jeton(change{by: r.owner(name), about: spec.Subject{Nobody: true}, effect: func(s *spec.State) bool {
			return s.EditAccount(name, func(a *spec.Account) { a.Description = text })
		}}, "account", "update", name, "--description", text)
	}
}

func disableAccount(r *run) { r.setDisabled(pick(r, accounts...), "disable") }
func enableAccount(r *run)  { r.setDisabled(pick(r, accounts...), "enable") }

func (r *run) setDisabled(name, verb string) {
	disable := verb == "disable"
	r.jeton(change{by: r.owner(name), about: spec.Subject{Account: name}, revokes: disable, reduces: disable, effect: func(s *spec.State) bool {
		return s.EditAccount(name, func(a *spec.Account) { a.Disabled = disable })
	}}, "account", verb, name)
}

func deleteAccount(r *run) {
	name := pick(r, accounts...)
	c := change{about: spec.Subject{Account: name}, revokes: true, reduces: true}
	switch r.random.IntN(4) {
	case 0:
		c.by, c.effect = r.owner(name), func(s *spec.State) bool { return s.DeleteAccount(name, false) }
		r.jeton(c, "account", "delete", name)
	case 1: // the API leaves the tokens
		c.effect = func(s *spec.State) bool { return s.DeleteAccount(name, true) }
		target := "/_security/service/" + name + "?force=true"
		r.perform("DELETE "+target, c, func() reply { return r.request(administrator, http.MethodDelete, target, "") })
	default:
		c.by, c.effect = r.owner(name), func(s *spec.State) bool { return s.DeleteAccountAndTokens(name) }
		r.jeton(c, "account", "delete", name, "--force")
	}
}

// An edit changes one thing about a service.
type edit struct {
	flags []string
	apply func(*spec.Service) bool
	// reduces reports whether it only takes access away from that service. It may be nil.
	reduces func(spec.Service) bool
	// reserved is set if only an administrator may make it, and harmless if it changes nobody's access.
	reserved, harmless bool
}

func set(flag, value string, apply func(*spec.Service)) edit {
	return edit{flags: []string{"--" + flag + "=" + value}, apply: func(s *spec.Service) bool { apply(s); return true }}
}

func setRule(name string, rule spec.Rule) edit {
	text := name + ":"
	for i, values := range [][]string{rule.Accounts, rule.Roles, rule.People, rule.Methods, rule.Paths} {
		if len(values) > 0 {
			text += " " + []string{"accounts", "roles", "people", "methods", "paths"}[i] + "=" + strings.Join(values, ",")
		}
	}
	if !rule.Expires.IsZero() {
		text += " expires=" + rule.Expires.Format(time.RFC3339)
	}
	return set("rule", text, func(s *spec.Service) {
		rules := map[string]spec.Rule{}
		maps.Copy(rules, s.Rules)
		rules[name], s.Rules = rule, rules
	})
}

func removeRule(name string) edit {
	return edit{flags: []string{"--remove-rule", name}, reduces: func(spec.Service) bool { return true }, apply: func(s *spec.Service) bool {
		_, exists := s.Rules[name]
		s.Rules = maps.Clone(s.Rules)
		delete(s.Rules, name)
		return exists
	}}
}

func setOutage(outage time.Duration) edit {
	e := set("outage", flagOf(outage), func(s *spec.Service) { s.Outage = outage })
	e.reduces = func(s spec.Service) bool { return outage <= s.Outage }
	return e
}

func (r *run) drawRule() (rule spec.Rule) {
	if !r.oneIn(3) {
		rule.Accounts = pick(r, []string{"shop/*"}, []string{"*/*"}, []string{"shop/web", "billing/report"}, []string{pick(r, accounts...)})
	}
	if rule.Accounts == nil || r.oneIn(4) {
		rule.Roles = pick(r, roles, roles[:1], roles[1:])
	}
	if r.oneIn(5) {
		rule = spec.Rule{People: pick(r, roles, roles[:1], roles[1:])}
	}
	if r.oneIn(3) {
		rule.Methods = pick(r, []string{"GET"}, []string{"POST"}, []string{"GET", "POST"})
	}
	if r.oneIn(3) {
		rule.Paths = []string{pick(r, "/orders", "/orders/*/invoice", "/orders/*")}
	}
	if lifetime := pick(r, r.scale.expires...); lifetime > 0 && r.oneIn(2) {
		rule.Expires = r.now().Add(lifetime).Truncate(time.Second)
	}
	return rule
}

func urlOf(service string) string {
	return "https://" + strings.ReplaceAll(service, "/", "-") + ".example"
}

func (r *run) drawEdit(service string) (e edit) {
	on := r.oneIn(2)
	switch r.random.IntN(16) {
	case 0, 1:
		return removeRule(pick(r, "a", "b"))
	case 2, 3, 4:
		return setOutage(pick(r, r.scale.outage...))
	case 5, 6:
		text := fmt.Sprint("text", r.newID())
		e = set("description", text, func(s *spec.Service) { s.Description = text })
		e.harmless = true
	case 7:
		observed := !r.state().Services[service].Observed && on
		e = set("mode", map[bool]string{true: "observe", false: "enforce"}[observed], func(s *spec.Service) { s.Observed = observed })
		e.reduces = func(spec.Service) bool { return !observed }
	case 8:
		public := map[bool][]string{true: {"/health"}}[on]
		e = set("public", strings.Join(public, ""), func(s *spec.Service) { s.Public = public })
		e.reduces = func(spec.Service) bool { return !on }
	case 9:
		e = set("cors-preflight", fmt.Sprint(on), func(s *spec.Service) { s.Preflight = on })
		e.reduces = func(spec.Service) bool { return !on }
	case 10:
		url := map[bool]string{true: urlOf(service)}[on || r.oneIn(2)]
		e = set("service-url", url, func(s *spec.Service) { s.URL = url })
		e.reserved = true
	case 11:
		header := map[bool]string{true: "Api-Token"}[on]
		e = set("token-header", header, func(s *spec.Service) { s.TokenHeader = header })
		e.reserved = true
	default:
		return setRule(pick(r, "a", "b", "b"), r.drawRule())
	}
	return e
}

func editService(r *run) {
	name := pick(r, services...)
	if e := r.drawEdit(name); e.reserved {
		r.edit("", name, e)
	} else {
		r.edit(r.owner(name), name, e)
	}
}

func (r *run) edit(by, name string, e edit) {
	before := r.state()
	present, exists := before.Services[name]
	r.jeton(change{
		by: by, about: spec.Subject{Service: name, Nobody: e.harmless}, revokes: exists && !e.harmless,
		reduces: exists && e.reduces != nil && e.reduces(present),
		effect: func(s *spec.State) bool {
			service, found := s.Services[name]
			return isNew(before.Services, s.Services, name) || (found == exists && e.apply(&service) && s.PutService(name, service, r.now()))
		},
	}, append(put("service", name, exists), e.flags...)...)
}

func deleteService(r *run) {
	name := pick(r, services...)
	r.jeton(change{about: spec.Subject{Service: name}, revokes: true, effect: func(s *spec.State) bool { return s.DeleteService(name) }}, "service", "delete", name)
}

// The records in a file for jeton apply.
type (
	appliedFile struct {
		Accounts map[string]appliedAccount `json:"accounts,omitempty"`
		Services map[string]appliedService `json:"services,omitempty"`
	}
	appliedAccount struct {
		Roles   []string `json:"roles"`
		Enabled bool     `json:"enabled"`
	}
	appliedService struct {
		URL         string                 `json:"url,omitempty"`
		TLS         string                 `json:"tls,omitempty"`
		TokenHeader string                 `json:"token_header,omitempty"`
		Outage      string                 `json:"outage"`
		Allow       map[string]appliedRule `json:"allow"`
	}
	appliedRule struct {
		Accounts []string  `json:"accounts,omitempty"`
		Roles    []string  `json:"roles,omitempty"`
		People   []string  `json:"people,omitempty"`
		Methods  []string  `json:"methods,omitempty"`
		Paths    []string  `json:"paths,omitempty"`
		Expires  time.Time `json:"expires,omitzero"`
	}
)

// applyFile replaces a whole account or service. A key that the file lacks gets its default.
func applyFile(r *run) {
	var file appliedFile
	var c change
	var effect func(before, s *spec.State) bool
	if name := pick(r, slices.Concat(accounts, services)...); slices.Contains(accounts, name) {
		a := spec.Account{Roles: r.some(roles...), Disabled: r.oneIn(3)}
		file.Accounts = map[string]appliedAccount{name: {a.Roles, !a.Disabled}}
		c.by, c.about.Account, effect = r.owner(name), name, func(before, s *spec.State) bool {
			return isNew(before.Accounts, s.Accounts, name) || s.PutAccount(name, a)
		}
	} else {
		present, rule := r.state().Services[name], r.drawRule()
		service := spec.Service{URL: present.URL, AutoTLS: present.AutoTLS, TokenHeader: present.TokenHeader, Outage: present.Outage, Rules: map[string]spec.Rule{"a": rule}}
		file.Services = map[string]appliedService{name: {service.URL, tlsOf(service.AutoTLS), service.TokenHeader, flagOf(service.Outage), map[string]appliedRule{"a": appliedRule(rule)}}}
		c.about.Service, effect = name, func(before, s *spec.State) bool {
			return isNew(before.Services, s.Services, name) || s.PutService(name, service, r.now())
		}
	}
	text, err := json.Marshal(file)
	r.must(err)
	r.tell("%s", text)
	r.apply(r.file(fmt.Sprint(r.newID(), ".json"), string(text)), c, effect)
}

// apply checks again at each repetition whether the file creates its record.
func (r *run) apply(file string, c change, effect func(before, s *spec.State) bool) {
	before := r.state()
	c.revokes, c.effect = true, func(s *spec.State) bool { return effect(before, s) }
	r.jeton(c, "apply", "--yes", "-f", file)
	r.repeat = func() { r.apply(file, c, effect) }
}
