package calls

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/auth/budget"
	"jeton/fsm"
	"jeton/model/person"
	"jeton/model/service"
)

var noon = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)

// replicated is a state that commands reach as log entries.
type replicated struct {
	*fsm.Machine
	t      testing.TB
	logged int // bytes
}

func newState(t testing.TB) *replicated { return &replicated{Machine: fsm.New(), t: t} }

// counter returns a Counter for which the namespaces shop-* share a budget.
func (s *replicated) counter() *Counter {
	budgets := budget.NewTable([]string{"shop-*/*"})
	return NewCounter(s.Current, func(*fsm.State) *budget.Table { return budgets }, nil)
}

func withCounter(t testing.TB) (*replicated, *Counter) {
	s := newState(t)
	return s, s.counter()
}

func (s *replicated) propose(_ context.Context, c fsm.Command) (fsm.Code, error) {
	entry, err := fsm.Encode(fsm.Proposal{ID: rand.Text(), Seen: s.Index(), Command: c})
	if err != nil {
		return "", err
	}
	s.logged += len(entry)
	return fsm.OK, s.Apply(s.Index()+1, entry)
}

func (s *replicated) do(c fsm.Command) {
	if _, err := s.propose(s.t.Context(), c); err != nil {
		s.t.Fatal(err)
	}
}

func (s *replicated) service(name string) *fsm.Record {
	s.do(&fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: name, Fields: fsm.Fields{Level: 4, JSON: json.RawMessage(`{}`)}}})
	record, _ := s.Current().Record(fsm.ServiceKind, name)
	return record
}

func (s *replicated) flush(c *Counter) {
	if err := c.Flush(s.t.Context(), "id0", "", s.propose); err != nil {
		s.t.Fatal(err)
	}
}

func (s *replicated) report() Report { return Report{State: s.Current(), Now: noon} }

func TestNoCallIsLostWhileBatchesAreSent(t *testing.T) {
	s, c := withCounter(t)
	orders := s.service("shop/orders")
	var callers sync.WaitGroup
	for i := range 4 {
		callers.Go(func() {
			for j := range 5000 {
				c.Count(orders, fsm.CallKey{Address: fmt.Sprint(i, j)}, noon)
			}
		})
	}
	for range 10 {
		s.flush(c)
	}
	callers.Wait()
	s.flush(c)

	var total int64
	_, list := s.report().Callers(orders, service.Service{})
	for calls := range list {
		total += calls.Count
	}
	if total != 20_000 {
		t.Errorf("%d calls", total)
	}
}

func TestStrangersCannotGrowThePendingCalls(t *testing.T) {
	s, c := withCounter(t)
	orders := s.service("shop/orders")
	for i := range 5000 {
		c.Count(orders, fsm.CallKey{Address: fmt.Sprint(i)}, noon)
	}
	if pending := len(c.list("")); pending != 101 {
		t.Errorf("%d kinds of calls are pending", pending)
	}
}

func TestABatchOfTheLongestNamesFitsIntoAnEntry(t *testing.T) {
	s, c := withCounter(t)
	long := func(i int) string { return fmt.Sprintf("%0128d/%0128d", i, i) }
	for i := range maxBatch {
		c.Count(&fsm.Record{Name: long(i), Created: noon.UnixMilli()}, fsm.CallKey{Account: long(i), Rule: strings.Repeat("r", 256)}, noon)
	}
	s.flush(c)
}

func TestOnlyHarmlessPartsOfARequestAreKept(t *testing.T) {
	for target, want := range map[string]string{
		"/": "/", "/?key=1": "/", "/orders": "/orders", "/orders/7/caf%C3%A9?key=1": "/orders", "/v1beta1/x": "/v1beta1",
		"/WeatherForecast": "/WeatherForecast", "/.well-known/x": "/.well-known", "/api-v2/": "/api-v2",
		"": "", "orders": "", "/orders/../admin": "", "/orders/a%2Fb": "", "//orders": "", "/..": "", "/orders;key=1": "",
		"/a-long-imported-word": "", "/bot123456:ABC": "", "/9f1c77ab": "", "/xKqPzRtW": "", "/ann@example.org": "", "/a\x00": "",
	} {
		if got := FirstSegment("", target); got != want {
			t.Errorf("%q: %q, want %q", target, got, want)
		}
	}
	for _, kept := range []string{Method("SECRETWORD"), Address("secret"), Address("fe80::1%secret")} {
		if kept != "" {
			t.Errorf("%q is kept", kept)
		}
	}
}

func TestAPlanSaysWouldOnlyIfItKnows(t *testing.T) {
	const (
		named    = `"a": {"accounts": ["billing/report"]`
		enforced = `{"allow": {` + named + `}}}`
		observed = `{"mode": "observe"}`
		byRole   = `{"allow": {"a": {"roles": ["reader"]}}}`
	)
	allowed := fsm.CallKey{Account: "billing/report", Rule: "a"}
	refused := fsm.CallKey{Account: "billing/report", Method: "HEAD", Path: "/orders"}
	with := func(keys string) string { return `{"allow": {` + named + `, ` + keys + `}}}` }
	for _, c := range []struct {
		name          string
		called        fsm.CallKey
		before, after string
		hidden        bool
		want          string
	}{
		{"the rule is removed", allowed, enforced, `{"public": ["/healthz"]}`, false, "would"},
		{"it is renamed", allowed, enforced, `{"allow": {"b": {"accounts": ["billing/*"]}}}`, false, ""},
		{"it was renamed earlier", allowed, `{"allow": {"b": {"accounts": ["billing/*"]}}}`, `{}`, false, "would"},
		{"it was removed earlier", allowed, `{}`, `{}`, false, ""},
		{"it gets methods", allowed, enforced, with(`"methods": ["GET"]`), false, "may"},
		{"it gets other methods", allowed, with(`"methods": ["PUT"]`), with(`"methods": ["GET"]`), false, "would"},
		{"its path gets wider", allowed, with(`"paths": ["/orders/*/pdf"]`), with(`"paths": ["/orders"]`), false, ""},
		{"its path gets narrower", allowed, with(`"paths": ["/orders"]`), with(`"paths": ["/orders/*/pdf"]`), false, "may"},
		{"its path changes", allowed, with(`"paths": ["/orders"]`), with(`"paths": ["/carts"]`), false, "would"},
		{"it names the account's role", allowed, enforced, byRole, false, ""},
		{"it names a role, and the account is another team's", allowed, enforced, byRole, true, "may"},
		{"it keeps such a role", allowed, byRole, byRole, true, ""},
		{"the service is only observed", allowed, enforced, observed, false, ""},

		{"a refused caller stays refused", refused, `{}`, `{}`, false, ""},
		{"a refused caller got a rule, and loses it", refused, enforced, `{}`, false, "would"},
		{"enforced without a rule", refused, observed, `{}`, false, "would"},
		{"enforced with a rule", refused, observed, with(`"methods": ["GET"], "paths": ["/orders"]`), false, ""},
		{"enforced with a longer path", refused, observed, with(`"paths": ["/orders/*/pdf"]`), false, "may"},
		{"enforced, and no path is known", fsm.CallKey{Account: "billing/report"}, observed, with(`"paths": ["/orders"]`), false, "may"},
		{"a narrow token", fsm.CallKey{Account: "billing/report", Token: service.NarrowToken}, observed, byRole, false, "may"},
		{"a token for another service", fsm.CallKey{Account: "billing/report", Token: service.BoundToken}, observed, enforced, false, "would"},
		{"an unknown caller", fsm.CallKey{Path: "/"}, observed, `{"public": ["/healthz"], "allow": {"a": {"accounts": ["*/*"]}}}`, true, "would"},
		{"an unknown caller of a public path", fsm.CallKey{Path: "/healthz"}, observed, `{"public": ["/healthz"]}`, true, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, counter := withCounter(t)
			counter.Count(s.service("shop/orders"), c.called, noon)
			s.flush(counter)
			warnings := s.report().ServiceChange("shop/orders", policy(t, c.before), policy(t, c.after), func(name string) Account {
				return Account{Caller: service.Caller{Account: name, Roles: []string{"reader"}}, Hidden: c.hidden}
			}).Warnings
			got := ""
			for _, warning := range warnings {
				if _, fate, is := strings.Cut(warning, "this week, and "); is {
					got += strings.TrimSuffix(fate, " be refused")
				}
			}
			if got != c.want {
				t.Errorf("%q, want %q", warnings, c.want)
			}
		})
	}
}

func TestARecentCallerCountsEvenIfThePlanHasNoRoomToNameIt(t *testing.T) {
	s, counter := withCounter(t)
	orders := s.service("shop/orders")
	deletion := func() Impact {
		s.flush(counter)
		return s.report().ServiceChange("shop/orders", policy(t, `{"allow": {"a": {"accounts": ["*/*"]}}}`), nil, hidden)
	}
	for i := range 2 * maxCutOff {
		counter.Count(orders, fsm.CallKey{Account: fmt.Sprint("old/a", i/2), Rule: "a"}, noon.AddDate(0, 0, -week))
	}
	if deletion().Recent {
		t.Error("nobody has called this week")
	}
	counter.Count(orders, fsm.CallKey{Account: "new/a", Rule: "a"}, noon)
	if impact := deletion(); !impact.Recent || strings.Contains(fmt.Sprint(impact.Losses), "new/a") {
		t.Errorf("%+v", impact)
	}
}

func hidden(name string) Account { return Account{Caller: service.Caller{Account: name}, Hidden: true} }

func policy(t *testing.T, text string) *service.Policy {
	settings := service.Service{Mode: service.Enforce}
	if err := json.Unmarshal([]byte(text), &settings); err != nil {
		t.Fatal(err)
	}
	return service.Compile(settings)
}

// company has 1,000 services with 100 callers each. Every pair has called up to a million times on each day.
func company(b *testing.B) (s *replicated, services []*fsm.Record) {
	s, days := newState(b), make([]int64, fsm.CallDays)
	for i := range days {
		days[i] = 1_000_000 - int64(i)
	}
	for i := range 1000 {
		record := s.service(fmt.Sprintf("team-%03d/service-%04d", i/10, i))
		calls := fsm.ServiceCalls{Service: record.Name}
		for _, key := range accounts {
			calls.Calls = append(calls.Calls, fsm.CallCount{CallKey: key, Last: noon.UnixMilli(), Days: days})
		}
		s.do(&fsm.RecordCalls{Batch: fsm.CallBatch{Run: rand.Text()}, Services: []fsm.ServiceCalls{calls}})
		services = append(services, record)
	}
	return s, services
}

var accounts = func() (keys []fsm.CallKey) {
	for i := range 100 {
		keys = append(keys, fsm.CallKey{Account: fmt.Sprintf("team-%03d/account-%04d", i, i), Rule: fmt.Sprint("callers-", i%20)})
	}
	return keys
}()

func heapMiB() float64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc) / (1 << 20)
}

func Benchmark100000Pairs(b *testing.B) {
	empty := heapMiB()
	s, services := company(b)
	stored := heapMiB() - empty
	if stored >= 50 {
		b.Errorf("the counts take %.1f MiB, want less than 50", stored)
	}
	b.Run("a minute in which all call", func(b *testing.B) {
		c, withPending := s.counter(), 0.0
		for b.Loop() {
			b.StopTimer()
			for _, record := range services {
				for _, key := range accounts {
					c.Count(record, key, noon)
				}
			}
			withPending, s.logged = heapMiB()-empty, 0
			b.StartTimer()
			s.flush(c)
		}
		b.ReportMetric(stored, "state-MiB")
		b.ReportMetric(withPending, "with-pending-MiB")
		b.ReportMetric(float64(s.logged)/(1<<20), "log-MiB")
	})
	b.Run("summary", func(b *testing.B) {
		p := service.Compile(service.Service{})
		for b.Loop() {
			s.report().Summary(func(string) bool { return true }, func(string) *service.Policy { return p })
		}
	})
	var snapshot bytes.Buffer
	b.Run("write a snapshot", func(b *testing.B) {
		for b.Loop() {
			snapshot.Reset()
			if _, err := s.Snapshot().WriteTo(&snapshot); err != nil {
				b.Fatal(err)
			}
		}
		b.ReportMetric(float64(snapshot.Len())/(1<<20), "MiB")
	})
	b.Run("read it", func(b *testing.B) {
		for b.Loop() {
			if err := fsm.New().Restore(bytes.NewReader(snapshot.Bytes())); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func BenchmarkCount(b *testing.B) {
	s, c := withCounter(b)
	orders := s.service("shop/orders")
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for i := 0; pb.Next(); i++ {
			c.Count(orders, accounts[i%len(accounts)], noon)
		}
	})
}

// A team can ask for this plan. Without a limit, it takes hours.
func TestAPlanForTheLargestServiceSaysMayInsteadOfComparingEverything(t *testing.T) {
	const callers = 40
	s, counter := withCounter(t)
	orders := s.service("shop/orders")
	for i := range callers {
		counter.Count(orders, fsm.CallKey{Account: fmt.Sprint("shop/a", i), Rule: "a"}, noon)
	}
	s.flush(counter)
	below := func(first string) *service.Policy {
		rule := service.Rule{Accounts: []string{"*/*"}}
		for i := range 2400 {
			rule.Paths = append(rule.Paths, fmt.Sprint(first, strings.Repeat("/x", 100), i))
		}
		return service.Compile(service.Service{Mode: service.Enforce, Public: rule.Paths, Allow: map[string]service.Rule{"a": rule}})
	}
	if losses := s.report().ServiceChange("shop/orders", below("/a"), below("/a"), hidden).Losses; losses != nil {
		t.Errorf("without a change: %.200q", losses[0])
	}
	losses := s.report().ServiceChange("shop/orders", below("/a"), below("/b"), hidden).Losses
	if n := strings.Count(fmt.Sprint(losses), "may be refused"); n != callers {
		t.Errorf("%d callers may be refused", n)
	}
}

func TestCallsWithLongNamesAreAllRecorded(t *testing.T) {
	long := func(i int) string { return fmt.Sprintf("%0128d/%0128d", i, i) }
	for name, key := range map[string]fsm.CallKey{
		"refused token": {
			Account: long(0), TokenName: strings.Repeat("t", 256), Reason: "expired", Method: "PROPPATCH",
			Path: "/weather-forecasts", Address: "2001:1db8:1111:2222:3333:4444:5555:6666",
		},
		"percent-encoded name": {Account: person.Principal(strings.Repeat("я", 128), strings.Repeat("0", 20)), Rule: "staff"},
		"JSON-escaped name":    {Account: person.Principal(strings.Repeat("&", 256), strings.Repeat("0", 20)), Rule: "staff"},
	} {
		t.Run(name, func(t *testing.T) {
			s, c := withCounter(t)
			s.do(&fsm.RaiseLevel{Level: fsm.Level})
			for i := range maxBatch {
				c.Count(s.service(long(i)), key, noon)
			}
			s.flush(c)
			for i := range maxBatch {
				if rows := s.Current().CallsBy(long(i), key.Account); len(rows) != 1 {
					t.Fatalf("service %d has %d rows", i, len(rows))
				}
			}
		})
	}
}
