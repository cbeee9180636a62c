package stored

import (
	"jeton/fsm"
	"jeton/model/resource"
	"jeton/model/trust"
)

// Record is a record of a kind in package resource.
type Record struct {
	Name     string // the parts, joined with slashes
	ETag     string // for auth.IfMatch
	Settings resource.Settings
	Created  int64 // Unix milliseconds
	Creator  trust.Creator
}

// Find returns the record of that kind and name.
func Find(state *fsm.State, kind *resource.Kind, name resource.Name) (Record, bool) {
	switch kind {
	case resource.Accounts:
		if a, there := state.ServiceAccount(name.String()); there {
			return accountRecord(a), true
		}
	case resource.Issuers:
		if i, there := state.Issuer(name.String()); there {
			return issuerRecord(i), true
		}
	case resource.Trusts:
		if t, there := state.Trust(kind.Owner(name), name.Last()); there {
			return trustRecord(t), true
		}
	default:
		if r, there := state.Record(kind.Name, name.String()); there {
			return genericRecord(kind, r), true
		}
	}
	return Record{}, false
}

// Names returns the names of the wanted records of a kind, in order. It decodes none of them.
func Names(state *fsm.State, kind *resource.Kind, wanted func(name string) bool) (names []string) {
	add := func(name string) {
		if wanted(name) {
			names = append(names, name)
		}
	}
	switch kind {
	case resource.Accounts:
		for a := range state.ServiceAccounts() {
			add(a.Name)
		}
	case resource.Issuers:
		for i := range state.Issuers() {
			add(i.Name)
		}
	case resource.Trusts:
		for a := range state.ServiceAccounts() { // files cannot describe the trusts of built-in accounts
			for t := range state.Trusts(a.Name) {
				add(t.Account + "/" + t.Name)
			}
		}
	default:
		for r := range state.Records(kind.Name) {
			add(r.Name)
		}
	}
	return names
}

func accountRecord(a *fsm.ServiceAccount) Record {
	settings := AccountSettings(a)
	if settings.Roles == nil {
		settings.Roles = []string{} // a put requires the field
	}
	return Record{a.Name, a.ETag(), settings, a.CreatedAt, trust.Creator(a.CreatedBy)}
}

func issuerRecord(i *fsm.Issuer) Record {
	return Record{i.Name, i.ETag(), new(SortedSettings(*i)), i.Created, trust.Creator(i.Creator)}
}

func trustRecord(t *fsm.Trust) Record {
	return Record{t.Account + "/" + t.Name, t.ETag(), new(TrustSettings(t)), t.Created, trust.Creator(t.Creator)}
}

func genericRecord(kind *resource.Kind, r *fsm.Record) Record {
	return Record{r.Name, r.ETag(), Decoded(kind, kind.New(), r.Fields), r.Created, trust.Creator(r.Creator)}
}
