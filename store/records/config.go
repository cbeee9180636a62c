package records

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
)

// Tagged is a record with the ETag for IfMatch.
type Tagged[T any] struct {
	Name, ETag string
	Value      T
}

// ConfiguredSeq returns the roles and records of one state that the caller may see. It leaves out what is built in,
// and what is in a node's files. Unless only is empty, it returns just those with that name. It decodes each record
// when it is yielded.
func (s *Service) ConfiguredSeq(ctx context.Context, who auth.Identity, only string) (roles []Tagged[account.Descriptor], records map[*resource.Kind]iter.Seq[Record], err error) {
	// A caller who may read a role needs its ETag to change it safely, even without TLS or access to accounts.
	_, isRole := s.core.State.Current().Role(only)
	seesAccounts := who.MayOn(account.ActionGetServiceAccounts, "")
	if isRole && who.May(account.ActionGetRole) && (s.core.RequireTLS || !seesAccounts) {
		if err := s.core.Authorize(ctx, who, account.ActionGetRole); err != nil {
			return nil, nil, err
		}
		state, err := s.core.Fresh(ctx)
		if err != nil {
			return nil, nil, err
		}
		return s.configuredRoles(state, only), nil, nil
	}
	if _, err := s.core.AuthorizeList(ctx, who, account.ActionGetServiceAccounts); err != nil {
		return nil, nil, err
	}
	if err := s.core.CheckTLS(featureServiceAccounts); err != nil {
		return nil, nil, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, nil, err
	}
	who, records = who.ReloadedIn(state), map[*resource.Kind]iter.Seq[Record]{}
	if who.May(account.ActionGetRole) {
		roles = s.configuredRoles(state, only)
	}
	for _, kind := range resource.Kinds {
		var name resource.Name
		if only != "" {
			name = kind.Split(only)
		}
		get := kind.Actions().Get
		switch v := who.VisibleFor(get); {
		case !v.All && (!who.MayOn(get, "") || !kind.Owned()): // a delegate can list issuers, but they are not its configuration
		default:
			_, records[kind] = visibleRecords(v, state, kind, name)
		}
	}
	return roles, records, nil
}

func (s *Service) configuredRoles(state *fsm.State, only string) (roles []Tagged[account.Descriptor]) {
	for r := range state.Roles() {
		if _, reserved := account.ReservedRole(r.Name); reserved || only != "" && r.Name != only {
			continue
		}
		if d, readable := s.core.Directory.Descriptor(state, r); readable {
			roles = append(roles, Tagged[account.Descriptor]{r.Name, r.ETag(), *d})
		}
	}
	return roles
}

// ConfiguredIn passes to add what ConfiguredSeq gives an administrator, from a state that the caller already holds, such
// as a backup's. Each body is the JSON that the API takes.
func ConfiguredIn(state *fsm.State, add func(kind, name string, body []byte)) error {
	for r := range state.Roles() {
		if _, reserved := account.ReservedRole(r.Name); reserved {
			continue
		}
		d, err := account.ParseDescriptor(nil, r.Descriptor)
		if err != nil {
			return fmt.Errorf("cannot read the role %q: %w; upgrade jeton", r.Name, err)
		}
		body, _ := json.Marshal(d) // it was read from JSON
		add("role", r.Name, body)
	}
	for _, kind := range resource.Kinds {
		_, records := visibleRecords(auth.Visible{All: true}, state, kind, nil)
		for r := range records {
			body, _ := json.Marshal(r.Settings) // they were read from JSON
			add(kind.Name, r.Name, body)
		}
	}
	return nil
}
