package audit

import "testing"

func TestARestoreThatLeftNamesOutIsAGapForSearchesByName(t *testing.T) {
	e := changeEvent("ann", "restore_backup", "change.cluster", Field{"id", "r"})
	e.Restored.Incomplete = true
	line := string(Source{}.encode(nil, e))
	for q, want := range map[Query]int{
		{Token: "a"}:                      1,
		{Account: "shop/*"}:               1,
		{Service: "shop/orders"}:          1,
		{}:                                0,
		{Token: "a", Only: Refusals}:      0,
		{Token: "a", Since: hour(1)}:      0,
		{Token: "a", Until: hour(-1)}:     0,
		{Token: "a", Action: "put_trust"}: 0,
	} {
		if got := gapsIn(t, line, q); len(got) != want {
			t.Errorf("%+v: %+v", q, got)
		}
	}
}

func TestTheSentenceOfARestoreHasTheRecordsThatWereSearchedFor(t *testing.T) {
	e := changeEvent("ann", "restore_backup", "change.cluster", Field{"id", "r"})
	e.Restored.Records = []RestoredRecords{
		{"role", "overwrote", []string{"a", "b", "c", "d", "e"}},
		{"trust", "brought back", []string{"shop/web/ci"}},
		{"user", "narrowed", []string{"bob"}},
	}
	for q, want := range map[Query]string{
		{Token: "ci"}:    "brought back the trust shop/web/ci",
		{Account: "bob"}: "narrowed the user bob",
		{}:               "overwrote the role a; overwrote the role b; overwrote the role c; overwrote the role d; overwrote the role e; changed 2 more, which the JSON event names",
	} {
		r := recordOf(t, "node0", e)
		if got := r.For(q).Sentence(); !q.Selects(r) || got != "ann restored a backup: "+want {
			t.Errorf("%+v: %s", q, got)
		}
	}
}
