package fsm

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

const orders = "shop/orders"

var (
	goldenBatch = CallBatch{Node: "id0", Run: "run-1", Number: 7}
	goldenCalls = []CallCount{
		{CallKey{Account: "shop/web", Rule: "web"}, 1767225600000, []int64{12, 0, 1 << 40}},
		{CallKey{Account: "billing/report", Method: "GET", Path: "/orders", Token: "narrow"}, 1767225600001, []int64{1}},
		{CallKey{Method: "POST", Address: "2001:db8::7"}, 1767225600002, []int64{300}},
	}
)

func init() {
	maps.Copy(goldenProposals, map[string]Proposal{
		"record_calls": {ID: "9f1c-record_calls", Seen: 400, Command: &RecordCalls{goldenBatch, []ServiceCalls{{orders, 1767225500000, goldenCalls}}}},
		"prune_calls":  {ID: "9f1c-prune_calls", Seen: 400, Command: &PruneCalls{Before: 1759449600000}},
	})
}

func addCalls(golden *snapshot) {
	s := golden.state
	for _, count := range goldenCalls {
		s.addCalls(count.row(orders))
	}
	s.callBatches = put(s.callBatches, &goldenBatch)
	s.restoredServices = put(s.restoredServices, &restoredService{orders, 1767225550000})
}

func putService(name string, created int64) *PutRecord {
	return &PutRecord{Record: Record{Kind: ServiceKind, Name: name, Fields: Fields{GenericLevel, json.RawMessage(`{}`)}, Created: created}}
}

// called returns the next batch of a node, with one call of each key at a service that was created at 1.
func (s *story) called(day int64, keys ...CallKey) *RecordCalls {
	calls := ServiceCalls{Service: orders, Created: 1}
	for _, key := range keys {
		calls.Calls = append(calls.Calls, CallCount{key, day * DayMillis, []int64{1}})
	}
	return &RecordCalls{CallBatch{"id0", "run", int64(s.Index()) + 1}, []ServiceCalls{calls}}
}

// counted returns the calls of the last 90 days.
func (s *story) counted(day int64) map[CallKey]int64 {
	counts := map[CallKey]int64{}
	for row := range s.Current().Callers(orders) {
		days := make([]int64, CallDays)
		row.AddTo(days, day*DayMillis)
		_, key := row.Key()
		for _, n := range days {
			counts[key] += n
		}
	}
	return counts
}

var byWeb = CallKey{Account: "shop/web", Rule: "web"}

func TestARepeatedBatchCountsOnce(t *testing.T) {
	s := newStory(t)
	s.mustDo(putService(orders, 1))
	first := s.called(1, byWeb)
	s.mustDo(first)
	s.mustDo(s.called(1, byWeb))
	s.restore(saved(t, s.Machine))

	want(t, "a late copy of the first batch", s.do(first), Unchanged)
	want(t, "calls", s.counted(1)[byWeb], 2)

	first.Batch.Run = "after a restart"
	s.mustDo(first)
	want(t, "calls", s.counted(1)[byWeb], 3)
}

func TestDailyCountsAreExactInAnyOrderAndSurviveSnapshots(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, model, newest := newStory(t), map[int64]int64{}, int64(0)
		s.mustDo(putService(orders, 1))
		for _, day := range rapid.SliceOfN(rapid.Int64Range(0, 200), 1, 20).Draw(t, "days") {
			batch, n := s.called(day, byWeb), rapid.Int64Range(1, 1<<40).Draw(t, "calls")
			batch.Services[0].Calls[0].Days[0] = n
			s.mustDo(batch)
			model[day], newest = model[day]+n, max(newest, day)
		}
		before := contentsOf(s.Current())
		s.restore(saved(t, s.Machine))
		wantContents(t, contentsOf(s.Current()), before)

		today, days := newest+rapid.Int64Range(0, 100).Draw(t, "later"), make([]int64, CallDays)
		s.Current().CallsBy(orders, "shop/web")[0].AddTo(days, today*DayMillis)
		for age, n := range days {
			want(t, fmt.Sprint("day ", today-int64(age)), n, model[today-int64(age)])
		}
	})
}

func TestNobodyGrowsTheListOfRefusalsOrPushesOthersOut(t *testing.T) {
	s, report := newStory(t), CallKey{Account: "billing/report", Method: "GET", Path: "/orders"}
	s.mustDo(putService(orders, 1))
	s.mustDo(s.called(1, report))
	for i := range 1000 {
		s.mustDo(s.called(9, CallKey{Address: fmt.Sprint(i)}, CallKey{Account: "billing/noisy", Path: fmt.Sprint(i)},
			CallKey{Account: fmt.Sprint("many/a", i%50), Path: fmt.Sprint(i)}))
	}
	late := CallKey{Account: "billing/late", Method: "GET"}
	s.mustDo(s.called(9, late))

	counts := s.counted(9)
	want(t, "rows", len(counts), 2+(maxUnknownDetails+1)+(maxAccountDetails+1)+(maxNamespaceDetails+50))
	want(t, "an earlier account", counts[report], 1)
	want(t, "a later account", counts[late], 1)
	want(t, "further strangers", counts[CallKey{}], 1000-maxUnknownDetails)
	want(t, "further paths", counts[CallKey{Account: "billing/noisy"}], 1000-maxAccountDetails)

	// A past flood does not hide new callers for 90 days.
	s.mustDo(s.called(12, CallKey{Address: "new"}))
	after := s.counted(12)
	want(t, "rows", len(after), len(counts))
	want(t, "a new stranger", after[CallKey{Address: "new"}], 1)
	want(t, "further strangers", after[CallKey{}], counts[CallKey{}]+1)
}

func TestANewServiceHasNoCallsOfAnEarlierOneWithItsName(t *testing.T) {
	s := newStory(t)
	s.mustDo(putService(orders, 1))
	s.mustDo(s.called(1, byWeb), &DeleteRecord{Kind: ServiceKind, Name: orders})
	s.mustDo(s.called(1, byWeb), putService(orders, 2))
	s.mustDo(s.called(1, byWeb))

	want(t, "rows", s.Current().calls.Len(), 0)
}

func TestPruningRemovesOnlyIdleRows(t *testing.T) {
	s := newStory(t)
	s.mustDo(putService(orders, 1))
	s.mustDo(s.called(1, byWeb, CallKey{}))
	s.mustDo(s.called(5, byWeb))

	want(t, "something to prune", s.Current().HasCallsBefore(5*DayMillis), true)
	s.mustDo(&PruneCalls{Before: 5 * DayMillis})
	want(t, "something to prune", s.Current().HasCallsBefore(5*DayMillis), false)
	want(t, "rows", slices.Equal(slices.Collect(maps.Keys(s.counted(5))), []CallKey{byWeb}), true)
}

func TestARestoreKeepsTheCallsOfServicesThatStayAndBringsNoneBack(t *testing.T) {
	s := bootstrapped(t)
	s.mustDo(putService("shop/other", 1))
	without := s.Current()
	s.mustDo(putService(orders, 1))
	s.mustDo(s.called(1, byWeb))
	with := s.Current()
	since := func() int64 {
		record, _ := s.Current().Record(ServiceKind, orders)
		return s.Current().CountedSince(record)
	}

	want(t, "restore", s.restoreBackup(with, false), OK)
	want(t, "calls of a service that stays", s.counted(1)[byWeb], 1)
	want(t, "since", since(), 1)

	want(t, "restore", s.restoreBackup(without, false), OK)
	want(t, "rows of a service that the restore has deleted", s.Current().calls.Len(), 0)

	want(t, "restore", s.restoreBackup(with, true), OK)
	want(t, "rows of a service that is back", s.Current().calls.Len(), 0)
	want(t, "since", since(), s.Current().Restored().At)
}
