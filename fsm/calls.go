package fsm

import (
	"encoding/binary"
	"iter"
	"slices"
	"strings"
)

// CallDays is how many daily counts are kept: today's, and those of the 90 days before.
const CallDays = 91

// DayMillis is the length of a day. Days begin at midnight in UTC.
const DayMillis = 24 * 60 * 60 * 1000

// ServiceKind is the kind of the records whose calls are counted.
const ServiceKind = "service"

// CallKey says which calls of a service are counted together. Allowed calls have only an Account and
// a Rule. Refused calls have no Rule, and those of unknown callers have no Account.
type CallKey struct {
	Account string `json:"account,omitempty"`
	Rule    string `json:"rule,omitempty"`
	Method  string `json:"method,omitempty"`
	Path    string `json:"path,omitempty"`
	Address string `json:"address,omitempty"`
	Token   string `json:"token,omitempty"`

	// These describe refused calls. The others are set only together with Reason.
	Reason      string `json:"reason,omitempty"`
	TokenName   string `json:"token_name,omitempty"`
	Fingerprint string `json:"fingerprint,omitempty"`
	Claimed     string `json:"claimed,omitempty"`
}

// Detailed reports whether the key describes refused calls by more than their account and reason.
func (k CallKey) Detailed() bool { return k != k.WithoutDetails() }

// WithoutDetails returns the key under which the calls are counted if there is no room for their details.
func (k CallKey) WithoutDetails() CallKey {
	return CallKey{Account: k.Account, Rule: k.Rule, Reason: k.Reason}
}

// The groups of a service's rows. Each is a range of the tree, so a limit is checked without reading the others.
const (
	allowedCalls  = "a"
	detailedCalls = "d"
	otherCalls    = "o" // refused, without details
)

func callsPrefix(service, group string) string { return service + "\x00" + group + "\x00" }

func (k CallKey) id(service string) string {
	group := otherCalls
	if k.Rule != "" {
		group = allowedCalls
	} else if k.Detailed() {
		group = detailedCalls
	}
	fields := []string{service, group, k.Account, k.Rule, k.Method, k.Path, k.Address, k.Token}
	if k.Reason != "" { // other rows keep the size with which earlier releases charge them
		fields = append(fields, k.Reason, k.TokenName, k.Fingerprint, k.Claimed)
	}
	return strings.Join(fields, "\x00")
}

// CallCount is a number of calls, as commands and snapshots have it.
type CallCount struct {
	CallKey
	Last int64   `json:"last"` // Unix milliseconds
	Days []int64 `json:"days"` // the count on the day of Last, and then on each day before
}

// CallRow is a CallCount as the state holds it. Further calls on the same day share its strings.
type CallRow struct {
	id      string
	last    int64
	latest  int64  // the count on the day of last
	earlier string // a uvarint for each day before; 64 bits each would take three times the memory
}

func (r *CallRow) key() string { return r.id }

func newCallRow(id string, last int64, days []int64) *CallRow {
	earlier := make([]byte, 0, CallDays*binary.MaxVarintLen32)
	for _, n := range days[1:] {
		earlier = binary.AppendUvarint(earlier, uint64(n))
	}
	return &CallRow{id, last, days[0], strings.TrimRight(string(earlier), "\x00")}
}

// Key returns the row's service, and which of its calls the row counts.
func (r *CallRow) Key() (service string, k CallKey) {
	var group string
	rest := r.id
	for _, field := range []*string{&service, &group, &k.Account, &k.Rule, &k.Method, &k.Path, &k.Address, &k.Token, &k.Reason, &k.TokenName, &k.Fingerprint, &k.Claimed} {
		*field, rest, _ = strings.Cut(rest, "\x00")
	}
	return service, k
}

// Last is the time of the last call, in Unix milliseconds.
func (r *CallRow) Last() int64 { return r.last }

// AddTo adds the daily counts to days, which begins with the day of now and goes back. Calls that a
// clock has dated later count for the first.
func (r *CallRow) AddTo(days []int64, now int64) {
	count, rest := r.latest, r.earlier
	for age := now/DayMillis - r.last/DayMillis; age < int64(len(days)); age++ {
		if days[max(age, 0)] += count; rest == "" {
			return
		}
		n, size := binary.Uvarint([]byte(rest[:min(len(rest), binary.MaxVarintLen64)]))
		count, rest = int64(n), rest[size:]
	}
}

// plus returns a row that also has the calls of another.
func (r *CallRow) plus(other *CallRow) *CallRow {
	last := max(r.last, other.last)
	if other.earlier == "" && other.last/DayMillis == r.last/DayMillis {
		return &CallRow{r.id, last, r.latest + other.latest, r.earlier}
	}
	var days [CallDays]int64
	r.AddTo(days[:], last)
	other.AddTo(days[:], last)
	return newCallRow(r.id, last, days[:])
}

// Callers yields the rows of a service: allowed calls first, and each group in the order of its accounts.
func (s *State) Callers(service string) iter.Seq[*CallRow] { return walk(s.calls, service+"\x00") }

// CallsBy returns the rows of a service that count an account's calls.
func (s *State) CallsBy(service, account string) (rows []*CallRow) {
	if strings.Contains(account, "\x00") {
		return nil // it would select some rows of a different account
	}
	for _, group := range []string{allowedCalls, detailedCalls, otherCalls} {
		rows = slices.AppendSeq(rows, walk(s.calls, callsPrefix(service, group)+account+"\x00"))
	}
	return rows
}

// HasCallsBefore reports whether PruneCalls would remove anything.
func (s *State) HasCallsBefore(before int64) bool {
	return !each(s.calls, func(r *CallRow) bool { return r.last >= before })
}

// restoredService is a service that a restore has brought back. Backups have no calls.
type restoredService struct {
	Service string `json:"service"`
	At      int64  `json:"at"`
}

func (r *restoredService) key() string { return r.Service }

// CountedSince returns when this cluster began to count the calls of a service.
func (s *State) CountedSince(service *Record) int64 {
	if restored, is := get(s.restoredServices, service.Name); is {
		return restored.At
	}
	return service.Created
}

func (s *State) removeCalls(service string) {
	s.calls = removeRange(s.calls, service+"\x00")
	s.refundAll(UsageOfCallers, service)
	s.restoredServices = remove(s.restoredServices, service)
}

// calls keeps the calls of the services that exist before and after a restore.
func (p *planner) calls(after *State) {
	for service := range p.present.Records(ServiceKind) {
		if _, stays := after.Record(ServiceKind, service.Name); !stays {
			after.removeCalls(service.Name)
		}
	}
	for service := range after.Records(ServiceKind) {
		since := p.Now
		if present, was := p.present.Record(ServiceKind, service.Name); was {
			since = p.present.CountedSince(present)
		}
		if since != after.CountedSince(service) {
			after.restoredServices = put(after.restoredServices, &restoredService{service.Name, since})
		}
	}
}

// storedCalls is a row in a snapshot.
type storedCalls struct {
	Service string `json:"service"`
	CallCount
}

func (r *CallRow) stored() *storedCalls {
	service, key := r.Key()
	days := make([]int64, CallDays)
	r.AddTo(days, r.last)
	for len(days) > 1 && days[len(days)-1] == 0 {
		days = days[:len(days)-1]
	}
	return &storedCalls{service, CallCount{key, r.last, days}}
}

func (c *CallCount) row(service string) *CallRow {
	if len(c.Days) == 0 {
		return &CallRow{id: c.id(service), last: c.Last}
	}
	return newCallRow(c.id(service), c.Last, c.Days[:min(len(c.Days), CallDays)])
}
