package audit

import (
	"testing"

	"jeton/fsm"
)

func TestARestoreIsIncompleteIfASearchableNameIsMissing(t *testing.T) {
	deleted := fsm.Listing{Kind: fsm.KindServiceToken, What: fsm.Dropped, Total: 1, Names: []string{"shop/web/a"}}
	unnamed := func(kind, what string) fsm.Listing { return fsm.Listing{Kind: kind, What: what, Total: 1} }
	for name, c := range map[string]struct {
		foreign    bool
		used       bool
		listings   []fsm.Listing
		records    int
		incomplete bool
	}{
		"all are named":         {false, true, []fsm.Listing{deleted}, 1, false},
		"beyond the limit":      {false, true, []fsm.Listing{deleted, unnamed(fsm.ServiceKind, fsm.Dropped)}, 1, true},
		"no change":             {false, true, []fsm.Listing{unnamed(fsm.KindServiceToken, fsm.StaysRevoked)}, 0, false},
		"into an empty cluster": {true, false, []fsm.Listing{unnamed(fsm.KindServiceToken, fsm.Returned)}, 0, false},
		"into a used cluster":   {true, true, []fsm.Listing{deleted, unnamed(fsm.KindServiceToken, fsm.Returned)}, 1, true},
		"OAuth tokens":          {false, true, []fsm.Listing{{Kind: fsm.KindOAuthToken, What: fsm.Dropped, Total: 2, Names: []string{"realm/ann/id"}}}, 0, false},
	} {
		got := restoredIn(&fsm.Restored{Foreign: c.foreign, Listings: c.listings}, c.used)
		if len(got.Records) != c.records || got.Incomplete != c.incomplete {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
