package stored

import (
	"iter"

	"jeton/fsm"
	"jeton/internal/resource"
	"jeton/security/trust"
)

// Record is a record of a kind in package resource.
type Record struct {
	Name     string // the parts, joined with slashes
	ETag     string // for security.IfMatch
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

// All yields the records of a kind in the order of their names.
func All(state *fsm.State, kind *resource.Kind) iter.Seq[Record] {
	switch kind {
	case resource.Accounts:
		return records(state.ServiceAccounts(), accountRecord)
	case resource.Issuers:
		return records(state.Issuers(), issuerRecord)
	case resource.Trusts:
		return records(managedTrusts(state), trustRecord)
	}
	return records(state.Records(kind.Name), func(r *fsm.Record) Record { return genericRecord(kind, r) })
}

// managedTrusts leaves out the trusts of built-in accounts, which files cannot describe.
func managedTrusts(state *fsm.State) iter.Seq[*fsm.Trust] {
	return func(yield func(*fsm.Trust) bool) {
		for a := range state.ServiceAccounts() {
			for t := range state.Trusts(a.Name) {
				if !yield(t) {
					return
				}
			}
		}
	}
}

// records converts what the state holds.
func records[T any](all iter.Seq[T], convert func(T) Record) iter.Seq[Record] {
	return func(yield func(Record) bool) {
		for r := range all {
			if !yield(convert(r)) {
				return
			}
		}
	}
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
