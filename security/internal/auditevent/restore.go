package auditevent

import (
	"slices"

	"jeton/fsm"
	"jeton/security/audit"
)

// restoreVerbs has the values of fsm.Listing.What that are changes.
var restoreVerbs = map[string]string{
	fsm.Dropped: "deleted", fsm.Narrowed: "narrowed", fsm.Overwritten: "overwrote", fsm.Returned: "brought back",
}

// searchedKinds are the kinds of records that an audit.Query can name.
var searchedKinds = []string{fsm.KindServiceToken, fsm.KindTrust, fsm.KindServiceAccount, fsm.KindUser, "person", fsm.ServiceKind}

// RestoredBy returns what a command has restored. after is nil if this node did not see the command being applied.
func RestoredBy(after *fsm.State, c fsm.Command) audit.Restored {
	if _, isRestore := c.(*fsm.CommitRestore); !isRestore {
		return audit.Restored{}
	}
	if after == nil {
		return audit.Restored{Incomplete: true}
	}
	return restoredIn(after.Restored())
}

func restoredIn(report *fsm.Restored) (r audit.Restored) {
	wasEmpty := report.Foreign
	for _, l := range report.Listings {
		verb, changed := restoreVerbs[l.What]
		if !changed || l.Kind == fsm.KindOAuthToken { // the id of an OAuth token is part of its text
			continue
		}
		if l.Kind == fsm.KindSetting { // it was unset
			verb = "took over"
		}
		if l.Names != nil {
			r.Records = append(r.Records, audit.RestoredRecords{Kind: l.Kind, Change: verb, Names: l.Names})
		}
		if slices.Contains(searchedKinds, l.Kind) {
			r.Incomplete = r.Incomplete || len(l.Names) < l.Total
			wasEmpty = wasEmpty && l.What == fsm.Returned
		}
	}
	r.Incomplete = r.Incomplete && !wasEmpty // in an empty cluster, the history of every record begins here
	return r
}
