package security

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"slices"

	"jeton/fsm"
	"jeton/internal/resource"
	"jeton/security/account"
	"jeton/security/trust"
)

// Configuration is what administrators have configured, apart from users and secrets. Each list is
// sorted.
type Configuration struct {
	Roles    []Tagged[account.Descriptor]
	Issuers  []Tagged[trust.Issuer]
	Accounts []Tagged[AccountSettings]
	Trusts   []Tagged[trust.Trust] // named NAMESPACE/SERVICE/NAME
}

// Tagged is a record with the ETag for IfMatch.
type Tagged[T any] struct {
	Name, ETag string
	Value      T
}

// Configuration is Configured with a list for each of the first kinds.
func (s *Service) Configuration(ctx context.Context, who Identity, only string) (c Configuration, err error) {
	var records map[*resource.Kind][]Record
	c.Roles, records, err = s.Configured(ctx, who, only)
	c.Issuers = tagged[trust.Issuer](records[resource.Issuers])
	for _, a := range tagged[account.Settings](records[resource.Accounts]) {
		c.Accounts = append(c.Accounts, Tagged[AccountSettings]{a.Name, a.ETag, AccountSettings(a.Value)})
	}
	c.Trusts = tagged[trust.Trust](records[resource.Trusts])
	return c, err
}

func tagged[T any, S interface {
	*T
	resource.Settings
}](records []Record) (list []Tagged[T]) {
	for _, r := range records {
		list = append(list, Tagged[T]{r.Name, r.ETag, *r.Settings.(S)})
	}
	return list
}

// Configured returns the roles and records of one state that the caller may see. It leaves out what
// is built in, and what is in a node's files. Unless only is empty, it returns just those with that
// name.
func (s *Service) Configured(ctx context.Context, who Identity, only string) (roles []Tagged[account.Descriptor], records map[*resource.Kind][]Record, err error) {
	roles, kinds, err := s.ConfiguredSeq(ctx, who, only)
	if err != nil {
		return nil, nil, err
	}
	records = map[*resource.Kind][]Record{}
	for kind, some := range kinds {
		records[kind] = slices.Collect(some)
	}
	return roles, records, nil
}

// ConfiguredSeq is like Configured, but decodes each record when it is yielded.
func (s *Service) ConfiguredSeq(ctx context.Context, who Identity, only string) (roles []Tagged[account.Descriptor], records map[*resource.Kind]iter.Seq[Record], err error) {
	// A caller who may read a role needs its ETag to change it safely, even without TLS or access to accounts.
	_, isRole := s.state.Current().Role(only)
	seesAccounts := who.May(account.ActionGetServiceAccounts) || who.delegate(account.ActionGetServiceAccounts) != nil
	if isRole && who.May(account.ActionGetRole) && (s.requireTLS || !seesAccounts) {
		if err := s.Authorize(ctx, who, account.ActionGetRole); err != nil {
			return nil, nil, err
		}
		state, err := s.Fresh(ctx)
		if err != nil {
			return nil, nil, err
		}
		return s.configuredRoles(state, only), nil, nil
	}
	if _, err := s.authorizeList(ctx, who, account.ActionGetServiceAccounts); err != nil {
		return nil, nil, err
	}
	if err := s.CheckTLS(featureServiceAccounts); err != nil {
		return nil, nil, err
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return nil, nil, err
	}
	who, records = who.reloadedIn(state), map[*resource.Kind]iter.Seq[Record]{}
	if who.May(account.ActionGetRole) {
		roles = s.configuredRoles(state, only)
	}
	for _, kind := range resource.Kinds {
		var name resource.Name
		if only != "" {
			name = kind.Split(only)
		}
		get := kind.Actions().Get
		switch v := who.visibleFor(get); {
		case !v.all && (v.delegate == nil || !kind.Owned()): // a delegate can list issuers, but they are not its configuration
		default:
			_, records[kind] = v.records(state, kind, name)
		}
	}
	return roles, records, nil
}

func (s *Service) configuredRoles(state *fsm.State, only string) (roles []Tagged[account.Descriptor]) {
	for r := range state.Roles() {
		if _, reserved := account.ReservedRole(r.Name); reserved || only != "" && r.Name != only {
			continue
		}
		if d, readable := s.directory.roles.Descriptor(state, r); readable {
			roles = append(roles, Tagged[account.Descriptor]{r.Name, r.ETag(), *d})
		}
	}
	return roles
}

// ConfiguredIn passes to add what Configured gives an administrator, from a state that the caller already holds, such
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
		_, records := visible{all: true}.records(state, kind, nil)
		for r := range records {
			body, _ := json.Marshal(r.Settings) // they were read from JSON
			add(kind.Name, r.Name, body)
		}
	}
	return nil
}
