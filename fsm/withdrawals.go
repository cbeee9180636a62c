package fsm

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// WithdrawalsLevel is the feature level of Withdrawal, and of the warnings about a lost cluster.
const WithdrawalsLevel = 10

const (
	// withdrawalLife is longer than anybody can decide by the state from before a change.
	withdrawalLife = longestOutage + 60*60*1000
	// No budget counts the rows, so these bound the bytes of one, and their number in a namespace and in all.
	maxWithdrawn, maxWithdrawalsOfNamespace, maxWithdrawals = 1024, 200, 20_000
)

// A Withdrawal says whom a service's rules have named, or which roles an account has had, until recently. A
// guard or a node that is lost may still know that, so a revocation needs it to decide whether to warn.
type Withdrawal struct {
	// Key is service/NAME or account/NAME. The name may be NAMESPACE/* or *, for those that have no room.
	Key      string   `json:"key"`
	Accounts []string `json:"accounts,omitempty"` // patterns
	Roles    []string `json:"roles,omitempty"`    // of a service, only those of rules without accounts
	Unknown  bool     `json:"unknown,omitempty"`  // there were too many to list
	Index    uint64   `json:"index"`              // of the last change
	// Noted is the time of the first purge after that change, and 0 until then.
	Noted int64 `json:"noted,omitempty"`
}

func (w *Withdrawal) key() string { return w.Key }

// WithdrawnFromService returns whom the service's rules have named after an index, and no longer do.
func (s *State) WithdrawnFromService(name string, after uint64) Withdrawal {
	return s.withdrawn("service/", name, after)
}

// WithdrawnFromAccount returns the roles that the account has lost after an index.
func (s *State) WithdrawnFromAccount(name string, after uint64) Withdrawal {
	return s.withdrawn("account/", name, after)
}

func (s *State) withdrawn(kind, name string, after uint64) (found Withdrawal) {
	found.Unknown = after == 0 || s.Level() < WithdrawalsLevel // 0 is the index of a lost cluster
	for _, key := range withdrawalKeys(kind, name) {
		if w, exists := get(s.outages.withdrawals, key); exists && w.Index > after {
			found.add(w)
		}
	}
	return found
}

// withdrawalKeys returns the keys of a record's own row, of its namespace's, and of everybody's.
func withdrawalKeys(kind, name string) [3]string {
	namespace, _, _ := strings.Cut(name, "/")
	return [3]string{kind + name, kind + namespace + "/*", kind + "*"}
}

func (w *Withdrawal) add(more *Withdrawal) {
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	w.Accounts, w.Roles, w.Unknown = union(w.Accounts, more.Accounts), union(w.Roles, more.Roles), w.Unknown || more.Unknown
}

// trackWithdrawals records what differs from the previous state. While nobody may decide without a lease,
// nothing needs to be remembered.
func (s *State) trackWithdrawals(previous *State) {
	switch {
	case s.Level() < WithdrawalsLevel || !previous.outages.InUse():
		return
	case previous.Level() < WithdrawalsLevel: // nothing has been recorded so far
		s.withdraw("service/", "*", Withdrawal{Unknown: true})
		s.withdraw("account/", "*", Withdrawal{Unknown: true})
		return
	}
	replaced, _ := difference(previous.records, s.records)
	for _, old := range replaced {
		if old.Outage > 0 {
			now, _ := s.Record(old.Kind, old.Name)
			was, is := namedBy(old), namedBy(now)
			s.withdraw("service/", old.Name, Withdrawal{Accounts: without(was.Accounts, is.Accounts), Roles: without(was.Roles, is.Roles), Unknown: was.Unknown})
		}
	}
	accounts, _ := difference(previous.serviceAccounts, s.serviceAccounts)
	for _, old := range accounts {
		var kept []string
		if now, exists := s.ServiceAccount(old.Name); exists {
			kept = now.Roles
		}
		s.withdraw("account/", old.Name, Withdrawal{Roles: without(old.Roles, kept)})
	}
}

func without(all, unwanted []string) []string {
	sorted := slices.Sorted(slices.Values(unwanted))
	return slices.DeleteFunc(slices.Clone(all), func(name string) bool {
		_, found := slices.BinarySearch(sorted, name)
		return found
	})
}

// namedBy returns whom a service's rules name, if it has an outage time. The record may be nil.
func namedBy(r *Record) (named Withdrawal) {
	if r == nil || r.Outage == 0 {
		return named
	}
	var service struct {
		Allow map[string]struct{ Accounts, Roles []string }
	}
	named.Unknown = json.Unmarshal(r.Fields.JSON, &service) != nil
	for _, name := range slices.Sorted(maps.Keys(service.Allow)) {
		if rule := service.Allow[name]; rule.Accounts != nil {
			named.Accounts = append(named.Accounts, rule.Accounts...)
		} else {
			named.Roles = append(named.Roles, rule.Roles...)
		}
	}
	return named
}

func (s *State) withdraw(kind, name string, w Withdrawal) {
	if len(w.Accounts)+len(w.Roles) == 0 && !w.Unknown {
		return
	}
	rows, keys := &s.outages.withdrawals, withdrawalKeys(kind, name)
	row := &Withdrawal{Key: keys[0], Index: s.index}
	row.add(&w)
	neighbours := 0
	for range walk(*rows, strings.TrimSuffix(keys[1], "*")) {
		neighbours++
	}
	switch known, exists := get(*rows, row.Key); {
	case exists:
		row.add(known)
	case neighbours >= maxWithdrawalsOfNamespace:
		row.Key, row.Unknown = keys[1], true
	case (*rows).Len() >= maxWithdrawals:
		row.Key, row.Unknown = keys[2], true
	}
	if row.Unknown || len(strings.Join(slices.Concat(row.Accounts, row.Roles), " ")) > maxWithdrawn {
		row.Accounts, row.Roles, row.Unknown = nil, nil, true
	}
	*rows = put(*rows, row)
}

// purgeWithdrawals gives the new rows a time, because the commands that cause them have none.
func (o *Outages) purgeWithdrawals(now int64) {
	for w := range walk(o.withdrawals, "") {
		switch {
		case w.Noted != 0 && w.Noted+withdrawalLife < now:
			o.withdrawals = remove(o.withdrawals, w.Key)
		case w.Noted == 0:
			noted := *w
			noted.Noted = now
			o.withdrawals = put(o.withdrawals, &noted)
		}
	}
}

// SameButForDescription reports whether two records of a service differ in nothing else.
func (r *Record) SameButForDescription(other *Record) bool {
	var fields [2]map[string]json.RawMessage
	if json.Unmarshal(r.Fields.JSON, &fields[0]) != nil || json.Unmarshal(other.Fields.JSON, &fields[1]) != nil {
		return false
	}
	delete(fields[0], "description")
	delete(fields[1], "description")
	return reflect.DeepEqual(fields[0], fields[1])
}
