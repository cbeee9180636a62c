package apply

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"jeton/client"
	"jeton/model/resource"
	"jeton/model/service"
)

// Action is what a step does to its record.
type Action string

// The actions.
const (
	Create Action = "create"
	Update Action = "update"
	Delete Action = "delete"
)

// Step is one request that changes the cluster.
type Step struct {
	Action Action `json:"action"`
	ID
	// Before and After are the record as it is stored and as it will be.
	Before json.RawMessage `json:"before,omitempty"`
	After  json.RawMessage `json:"after,omitempty"`
	// DroppedConditions has the conditions that Before has and After lacks. Dropping them needs a confirmation.
	DroppedConditions []string `json:"dropped_conditions,omitempty"`
	// Outcome is empty until the plan is run. Error is the reason if it is Failed or Unknown.
	Outcome Outcome `json:"outcome,omitempty"`
	Error   string  `json:"error,omitempty"`

	Body json.RawMessage `json:"-"` // to send
	ETag string          `json:"-"` // of Before

	last bool // see postponeWidening
}

// access is the part of an account that decides what its credentials may do.
type access struct {
	Enabled *bool    // nil: the body does not say, which means true
	Roles   []string // sorted
}

func accessOf(account json.RawMessage) (a access) {
	_ = json.Unmarshal(account, &a) // the reader or a node has written it
	return a
}

func (a access) disabled() bool { return a.Enabled != nil && !*a.Enabled }

// enables reports whether the step enables a disabled account or role mapping.
func (s Step) enables() bool {
	return s.Action == Update && (s.Kind == Account || s.Kind == RoleMapping) && accessOf(s.Before).disabled() && !accessOf(s.After).disabled()
}

// serviceOf returns zero settings unless the record is a service.
func serviceOf(kind Kind, body json.RawMessage) (s service.Service) {
	if rowOf(kind) == resource.Services {
		_ = json.Unmarshal(body, &s) // the reader or a node has written it
	}
	return s
}

// warnAboutUnchanged repeats the warnings about a record, because the cluster warns only about steps.
func (p *Plan) warnAboutUnchanged(id ID, want wanted) {
	s := serviceOf(id.Kind, want.stored)
	if s.Mode == service.Observe {
		p.warn(want.at, "%s is only observed, so it is not protected", id)
	}
	for _, warning := range slices.Concat(service.Warnings(s), settingsWarnings(id.Kind, want.stored)) {
		p.warn(want.about(warning), "%s: %s", id, warning)
	}
}

// settingsWarnings returns what the settings of any kind of record give reason to warn about.
func settingsWarnings(kind Kind, text json.RawMessage) []string {
	if row := resource.Find(kind); row != nil {
		if settings, err := row.Decode(fieldsOf(text)); err == nil {
			return append(resource.Warnings(settings), row.NearMisses(settings)...)
		}
	}
	return nil
}

// takesAway reports whether an update disables an account, or removes one of its roles.
func (s Step) takesAway() bool {
	before, after := accessOf(s.Before), accessOf(s.After)
	return !before.disabled() && after.disabled() || slices.ContainsFunc(before.Roles, func(role string) bool {
		_, kept := slices.BinarySearch(after.Roles, role)
		return !kept
	})
}

// Plan is the steps that make a cluster match the files.
type Plan struct {
	Steps []Step `json:"steps"`
	// Warnings are about what is allowed, but probably not meant.
	Warnings []string `json:"warnings,omitempty"`
	// CutsOffRecentCaller is set if a service would or may refuse a caller of the last 7 days.
	CutsOffRecentCaller bool `json:"cuts_off_recent_caller,omitempty"`

	caller   string   // the service account that runs the plan, if it is one
	order    []Kind   // see creationOrder
	problems Problems // prevent the plan
	matched  []ID     // what an earlier run may have changed or deleted; see Confirm
}

// NewPlan compares the wanted records with the actual ones.
//
// An account that lists its trusts loses the others. With prune, a namespace loses the records that
// are not wanted, but only of the kinds of which the files have a record there. Records without a
// namespace, such as roles and issuers, are never deleted, unless their kind is Pruned and the files
// have its section.
func NewPlan(w *Wanted, actual client.Configuration, prune bool) *Plan {
	return compare(w, actual, prune, (*Plan).warnAboutUnchanged)
}

// compare is NewPlan with a choice of what happens to each unchanged record, because finding the warnings about a
// record costs more than comparing it.
func compare(w *Wanted, actual client.Configuration, prune bool, unchanged func(*Plan, ID, wanted)) *Plan {
	p := &Plan{Steps: []Step{}, caller: actual.Account, order: creationOrder()}
	existing, managed := byID(actual), map[scope]bool{}
	for _, id := range slices.SortedFunc(maps.Keys(w.records), byName) { // so that warnings have one order
		want := w.records[id]
		managed[scopeOf(id)] = id.namespace() != ""
		have, exists := existing[id]
		if accessOf(have.Body).disabled() && accessOf(want.body).Enabled == nil { // it may have been disabled in an incident
			want.keep(object{"enabled": false})
			p.warn(want.at, "%s stays disabled; to enable it, write `enabled: true`", id)
		}
		switch {
		case !exists:
			p.Steps = append(p.Steps, Step{Action: Create, ID: id, After: want.stored, Body: want.body})
		case !same(id.Kind, have.Body, want.stored):
			if p.keepUnknownFields(&want, have) && same(id.Kind, have.Body, want.stored) {
				p.matched = append(p.matched, id)
				unchanged(p, id, want)
				continue
			}
			s := Step{Action: Update, ID: id, Before: have.Body, After: want.stored, Body: want.body, ETag: have.ETag}
			s.DroppedConditions, _ = rowOf(id.Kind).KeepConditions(fieldsOf(s.Before), fieldsOf(s.After))
			if want.blankRoles && len(accessOf(have.Body).Roles) > 0 {
				p.warn(want.at, "%s loses all roles, because a value is missing; if that is intended, write `roles: []`", id)
			}
			p.matched = append(p.matched, id) // the step may change only the description, while an earlier run has revoked something
			p.Steps = append(p.Steps, s)
		default:
			p.matched = append(p.matched, id)
			unchanged(p, id, want)
		}
	}
	for _, kind := range w.pruned {
		managed[scope{kind: kind}] = true
	}
	for s, isManaged := range managed {
		if prune && isManaged { // nothing has the names of what an earlier run has pruned
			p.matched = append(p.matched, ID{s.kind, s.namespace + "/*"})
		}
	}
	for _, have := range actual.Records {
		id := idOf(have)
		if _, wanted := w.records[id]; wanted || !managed[scopeOf(id)] {
			continue
		}
		switch owner, listed := w.records[id.parent()]; {
		case (prune || owner.listsTrusts) && owner.blankTrusts:
			p.problems = append(p.problems, Problem{At: owner.at, Text: "account " + id.account() + ": a value is missing, and the account has trusts; list them, or write `trusts: {}` to delete them"})
		case prune || owner.listsTrusts:
			p.Steps = append(p.Steps, Step{Action: Delete, ID: id, Before: have.Body, ETag: have.ETag})
		case listed:
			p.warn(owner.at, "%s is not in the file and stays; to delete it, write `trusts: {}` or add --prune", id)
		}
	}
	p.postponeWidening()
	p.sort()
	return p
}

// scope is what is pruned as a whole. Trusts are in the scope of their accounts.
type scope struct {
	kind      Kind
	namespace string
}

func scopeOf(id ID) scope { return scope{cmp.Or(id.parent().Kind, id.Kind), id.namespace()} }

// keepUnknownFields copies the fields of a later release from the actual record to the wanted one,
// and reports whether there are any. Files cannot have them, so an update would erase them.
func (p *Plan) keepUnknownFields(want *wanted, have client.Record) bool {
	unknown := decode(have.Body)
	for _, key := range keysOf(have.Kind) {
		delete(unknown, key)
	}
	if have.Kind == Role || len(unknown) == 0 {
		return false
	}
	want.keep(unknown)
	p.warn(want.at, "%s keeps the fields that this release does not know (%s); upgrade jeton to change them",
		idOf(have), strings.Join(slices.Sorted(maps.Keys(unknown)), ", "))
	return true
}

// keep adds fields of the actual record to the wanted one.
func (w *wanted) keep(fields object) {
	for _, body := range []*json.RawMessage{&w.body, &w.stored} {
		o := decode(*body)
		maps.Copy(o, fields)
		*body = json.RawMessage(compact(o))
	}
}

func fieldsOf(record json.RawMessage) (body resource.Body) {
	_ = json.Unmarshal(record, &body) // the reader or a node has written it
	return body
}

func byName(a, b ID) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind)) }

// postponeWidening enables an account or gives it roles only after its trusts have been changed
// and deleted. Otherwise the callers that lose a trust would get those roles first, and keep them
// if the run failed. The caller's own account cannot wait, because it may lose the caller's trust.
func (p *Plan) postponeWidening() {
	withdraws := map[string]bool{}
	for _, s := range p.Steps {
		if s.Kind == Trust && s.Action != Create {
			withdraws[s.account()] = true
		}
	}
	for i, s := range p.Steps {
		p.Steps[i].last = s.Kind == Account && s.Action == Update && withdraws[s.Name] && s.Name != p.caller && !s.takesAway()
	}
}

func byID(c client.Configuration) map[ID]client.Record {
	records := make(map[ID]client.Record, len(c.Records))
	for _, r := range c.Records {
		records[idOf(r)] = r
	}
	return records
}

// same reports whether two bodies mean the same.
func same(kind Kind, a, b json.RawMessage) bool {
	return reflect.DeepEqual(normalize(essence(kind, a)), normalize(essence(kind, b)))
}

func (p *Plan) warn(at Position, format string, args ...any) {
	p.Warnings = append(p.Warnings, Problem{At: at, Text: fmt.Sprintf(format, args...)}.String())
}

// phase orders the steps. Those of one phase do not depend on each other. A record is created
// before those that refer to it, and deleted after them. The caller's own account comes last,
// because a change to it can revoke the credential that the other steps need. So do changes
// of existing role mappings, which can take away the caller's roles.
func (p *Plan) phase(s Step) int {
	phase, last := slices.Index(p.order, s.Kind), 2*len(p.order)
	if s.Action == Delete {
		phase = last - 1 - phase
	}
	switch {
	case s.last, s.Kind == RoleMapping && s.Action != Create:
		phase = last
	case p.caller != "" && s.account() == p.caller:
		phase += last + 1
	}
	return phase
}

func (p *Plan) sort() {
	slices.SortFunc(p.Steps, func(a, b Step) int {
		return cmp.Or(cmp.Compare(p.phase(a), p.phase(b)), cmp.Compare(a.Name, b.Name))
	})
}

// Deletions counts the records that the plan deletes, such as "accounts (1) and trusts (0)". It
// returns "" if there are none.
func (p *Plan) Deletions() string {
	var counts []string
	total := 0
	for _, row := range resource.Kinds {
		n := p.Count(Delete, row.Name)
		if total += n; n > 0 || row == resource.Accounts || row == resource.Trusts {
			counts = append(counts, fmt.Sprintf("%s (%d)", row.Nouns(), n))
		}
	}
	if total == 0 {
		return ""
	}
	return enumerate(counts, "and")
}

// Count returns the number of steps with this action and kind.
func (p *Plan) Count(action Action, kind Kind) (n int) {
	for _, s := range p.Steps {
		if s.Action == action && s.Kind == kind {
			n++
		}
	}
	return n
}
