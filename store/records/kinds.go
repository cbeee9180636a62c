package records

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/internal/text/timevalue"
	"jeton/model/account"
	"jeton/model/clustersettings"
	"jeton/model/resource"
	"jeton/model/rolemapping"
	"jeton/model/service"
	"jeton/model/token"
)

// Record is a record of a kind in package resource.
type Record = stored.Record

// store turns the changes of a kind of record into commands. Package stored reads the records.
type store interface {
	// put and delete validate an authorized change, and return its command.
	put(ctx context.Context, c *change) (fsm.Conditional, error)
	delete(ctx context.Context, c *change) (fsm.Conditional, error)
	// refusal returns the error for an outcome that has changed nothing.
	refusal(c *change, code fsm.Code) error

	// feature names the change in a TLSRequiredError.
	feature(c *change) string
	// roles returns those that the settings give to an account, or narrow a credential to.
	roles(settings resource.Settings) []string
}

// storeOf returns a genericStore, except for the kinds that are older than it.
func storeOf(kind *resource.Kind) store {
	switch kind {
	case resource.Accounts:
		return accountStore{}
	case resource.Issuers:
		return issuerStore{}
	case resource.Trusts:
		return trustStore{}
	}
	return genericStore{kind: kind}
}

// genericStore stores each record as an fsm.Record.
type genericStore struct{ kind *resource.Kind }

func (g genericStore) roles(settings resource.Settings) []string {
	return g.kind.GrantedRoles(settings)
}

func (g genericStore) put(ctx context.Context, c *change) (fsm.Conditional, error) {
	if err := c.checkForm(g.checkName(c.name)...); err != nil {
		return nil, err
	}
	state, err := c.target.fresh(ctx)
	if err != nil {
		return nil, err
	}
	known, _ := stored.Find(state, c.kind, c.name)
	if mapping, is := c.settings.(*rolemapping.Mapping); !is {
		c.warnings = resource.Warnings(c.settings)
	} else {
		if err := refuseNewMistakes(c, known.Settings, func(m *rolemapping.Mapping) []string { return m.Mistakes(c.s.provider) }); err != nil {
			return nil, err
		}
		c.warnings = mapping.WarningsAt(c.s.provider)
		if dropped, _ := c.kind.KeepConditions(resource.BodyOf(known.Settings), resource.BodyOf(mapping)); dropped != nil {
			c.warnings = append(c.warnings, "the role mapping is no longer limited by "+resource.DescribeDropped(dropped))
		}
	}
	fields, level := g.kind.Since(0, c.settings)
	record := fsm.Record{Kind: g.kind.Name, Name: c.name.String(), Fields: stored.Encoded(fields, level), Created: c.s.core.Now().UnixMilli(), Creator: c.who.Creator()}
	if settings, isService := c.settings.(*service.Service); isService {
		if rule := state.RuleMadePermanent(&record); rule != "" {
			return nil, &auth.ValidationError{Reasons: []string{"the rule [" + rule + "] " + keepExpiry}}
		}
		before, _ := known.Settings.(*service.Service)
		// Every update repeats the stored value, which must not block the removal of a rule.
		if timevalue.HasCapitalM(settings.Outage) && (before == nil || before.Outage != settings.Outage) {
			return nil, &auth.ValidationError{Reasons: []string{"[outage] " + timevalue.ErrCapitalM.Error()}}
		}
		if err := refuseNewMistakes(c, known.Settings, func(s *service.Service) []string { return service.Mistakes(*s) }); err != nil {
			return nil, err
		}
		c.warnings = service.ChangeWarnings(before, *settings)
		if outage, _ := service.ParseOutage(settings.Outage); outage > 0 && clustersettings.AuthOf(state).Consistency == clustersettings.Quorum {
			c.warnings = append(c.warnings, "[outage] has no effect while the cluster setting auth.consistency is quorum")
		}
	}
	if f, has := g.uniqueField(); has {
		record.Unique = f.Unique(resource.Value[string](fields, f.Key))
	}
	if settings, is := c.settings.(*service.Service); is {
		outage, _ := service.ParseOutage(settings.Outage)
		record.Outage = outage.Milliseconds()
	}
	if c.reduction { // it gives no way in, and must not grow in a budget that is used up
		return &fsm.PutRecord{Record: record}, nil
	}
	return &fsm.PutRecord{Record: record, By: c.who.Recipient()}, nil
}

func (g genericStore) uniqueField() (resource.Field, bool) {
	for _, f := range g.kind.Fields {
		if f.Unique != nil {
			return f, true
		}
	}
	return resource.Field{}, false
}

func (g genericStore) delete(_ context.Context, c *change) (fsm.Conditional, error) {
	return &fsm.DeleteRecord{Kind: g.kind.Name, Name: c.name.String()}, c.checkForm(g.checkName(c.name)...)
}

func (g genericStore) checkName(name resource.Name) (faults []string) {
	if g.kind.CheckName != nil {
		return g.kind.CheckName(name.String())
	}
	if g.kind.Owned() {
		for _, fault := range account.CheckServiceName(name[0], name[1]) {
			faults = append(faults, "the "+g.kind.Noun()+" must be named like a service account: "+fault)
		}
		name = name[2:]
	}
	for _, part := range name {
		if !token.ValidName(part) {
			faults = append(faults, fmt.Sprintf("the name of the %s must have 1 to 256 ASCII letters, digits, hyphens or underscores, and must not begin with an underscore", g.kind.Noun()))
		}
	}
	return faults
}

const keepExpiry = "has an expiry, which cannot be removed: state [expires] again; for permanent access, delete the rule and add a rule with a different name"

func (g genericStore) refusal(_ *change, code fsm.Code) error {
	if code == fsm.Changed {
		return &auth.ValidationError{Reasons: []string{"after a concurrent change, a rule " + keepExpiry}}
	}
	if f, has := g.uniqueField(); has && code == fsm.Exists { // a service's url is the only unique field
		return codes.DuplicateURL.Wrap(&auth.ArgumentError{Reason: fmt.Sprintf("another %s has the same [%s]: change or delete that one first", g.kind.Noun(), f.Key)})
	}
	return nil
}

func (g genericStore) feature(*change) string { return g.kind.Nouns() }

// Records returns the records of a kind that the caller may see, in the order of their names. Unless
// name is nil, it returns only that one, or a *NotFoundError.
func (s *Service) Records(ctx context.Context, who auth.Identity, kind *resource.Kind, name resource.Name) ([]Record, error) {
	_, records, err := s.RecordsSeq(ctx, who, kind, name)
	if err != nil {
		return nil, err
	}
	return slices.Collect(records), nil
}

// RecordsSeq is like Records, but decodes each record when it is yielded, so that its memory does not
// grow with the size of the records.
func (s *Service) RecordsSeq(ctx context.Context, who auth.Identity, kind *resource.Kind, name resource.Name) (count int, records iter.Seq[Record], err error) {
	c := &change{kind: kind, name: name}
	wants := auth.Claim{Action: kind.Actions().Get}
	if name != nil {
		wants = c.claimFor(wants.Action)
	}
	perm, err := s.core.AuthorizeClaim(ctx, who, wants)
	if err != nil {
		return 0, nil, err
	}
	if err := s.core.CheckTLS(storeOf(kind).feature(c)); err != nil {
		return 0, nil, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return 0, nil, err
	}
	count, records = visibleRecords(perm.Visible(), state, kind, name)
	if name != nil && count == 0 {
		return 0, nil, &auth.NotFoundError{Kind: kind.Noun(), Name: name.String()}
	}
	return count, records, nil
}

// visibleRecords returns the visible records of a kind; unless name is nil, only the one with that name.
func visibleRecords(v auth.Visible, state *fsm.State, kind *resource.Kind, name resource.Name) (count int, records iter.Seq[Record]) {
	has := func(name string) bool { return !kind.Owned() || v.Has(kind.Owner(kind.Split(name))) }
	if name != nil {
		if r, there := stored.Find(state, kind, name); there && has(r.Name) {
			return 1, slices.Values([]Record{r})
		}
		return 0, slices.Values([]Record(nil))
	}
	names := stored.Names(state, kind, has)
	return len(names), func(yield func(Record) bool) {
		for _, name := range names {
			if r, _ := stored.Find(state, kind, kind.Split(name)); !yield(r) {
				return
			}
		}
	}
}
