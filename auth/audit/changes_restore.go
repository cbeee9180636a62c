package audit

import (
	"slices"

	"jeton/fsm"
)

// restoreVerbs has the values of fsm.Listing.What that are changes.
var restoreVerbs = map[string]string{
	fsm.Dropped: "deleted", fsm.Narrowed: "narrowed", fsm.Overwritten: "overwrote", fsm.Returned: "brought back",
}

// searchedKinds are the kinds of records that a Query can name.
var searchedKinds = []string{fsm.KindServiceToken, fsm.KindTrust, fsm.KindServiceAccount, fsm.KindUser, "person", fsm.ServiceKind}

// RestoredBy returns what a command has restored. The states are nil if this node did not see the command being applied.
func RestoredBy(before, after *fsm.State, c fsm.Command) Restored {
	if _, isRestore := c.(*fsm.CommitRestore); !isRestore {
		return Restored{}
	}
	if after == nil {
		return Restored{Incomplete: true}
	}
	return restoredIn(after.Restored(), before.IsUsed())
}

func restoredIn(report *fsm.Restored, wasUsed bool) (r Restored) {
	beginsHistory := report.Foreign && !wasUsed // no earlier event is about these records
	for _, l := range report.Listings {
		verb, changed := restoreVerbs[l.What]
		if !changed || l.Kind == fsm.KindOAuthToken { // the id of an OAuth token is part of its text
			continue
		}
		if l.Kind == fsm.KindSetting { // it was unset
			verb = "took over"
		}
		if l.Names != nil {
			r.Records = append(r.Records, RestoredRecords{Kind: l.Kind, Change: verb, Names: l.Names})
		}
		if !beginsHistory && slices.Contains(searchedKinds, l.Kind) && len(l.Names) < l.Total {
			r.Incomplete = true
		}
	}
	return r
}
