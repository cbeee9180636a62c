package history

import (
	"testing"
	"time"
)

type warning = map[string]time.Duration

func revokedWith(start, end time.Duration, pending warning) Op {
	return Op{Kind: Delete, Key: "k", Start: start, End: end, Outcome: OK, Pending: pending}
}

// atGuard is an operation of the guard g, for a service.
func atGuard(service string, kind Kind, start, end time.Duration, outcome Outcome) Op {
	return Op{Kind: kind, Key: "k", Service: service, Node: "g", Start: start, End: end, Outcome: outcome}
}

func admitted(service string, start time.Duration) Op {
	return atGuard(service, Authenticate, start, start+5, OK)
}

func TestARevokedKeyPassesOnlyAsWarned(t *testing.T) {
	made, warned := op(Create, "k", 0, 10, OK), revokedWith(20, 30, warning{"shop": 100})
	further := revokedWith(20, 30, warning{"shop": 50, FurtherServices: 100})
	check(t, []story{
		{"at the named service, in time", "", []Op{made, warned, admitted("shop", 99)}},
		{"too late", "revocation", []Op{made, warned, admitted("shop", 100)}},
		{"at another service", "revocation", []Op{made, warned, admitted("pay", 40)}},
		{"without a warning", "revocation", []Op{made, revokedWith(20, 30, nil), admitted("shop", 40)}},
		{"at a further service", "", []Op{made, further, admitted("pay", 99)}},
		{"at a further service, too late", "revocation", []Op{made, further, admitted("pay", 100)}},
		{"a named service is no further one", "revocation", []Op{made, further, admitted("shop", 60)}},
		{"at a strict service", "revocation", []Op{made, further, admitted("", 40)}},
		{"a second revocation did not warn", "revocation", []Op{made, warned, revokedWith(40, 50, nil), admitted("shop", 60)}},
		{"an earlier one did not warn", "revocation", []Op{made, revokedWith(12, 15, nil), warned, admitted("shop", 60)}},
		{"the second is not answered yet", "", []Op{made, warned, revokedWith(40, 61, nil), admitted("shop", 60)}},
		{"created again after the silent one", "", []Op{made, revokedWith(12, 15, nil), op(Create, "k", 16, 18, OK), warned, admitted("shop", 60)}},
		{"nobody created it", "revocation", []Op{warned, admitted("shop", 40)}},
		{"a valid key gets a 401", "creation", []Op{made, atGuard("shop", Authenticate, 40, 50, Refused)}},
		{"a valid key gets a 503", "", []Op{made, atGuard("shop", Authenticate, 40, 50, CannotKnow)}},
		{"open as warned", "", []Op{made, warned, atGuard("shop", Open, 15, 99+CloseWithin, Refused)}},
		{"open for longer", "closing", []Op{made, warned, atGuard("shop", Open, 15, 100+CloseWithin, Refused)}},
	})
}

func TestALeaseAfterARevocationEndsItsWarning(t *testing.T) {
	made, warned := op(Create, "k", 0, 10, OK), revokedWith(20, 30, warning{"shop": 100})
	lease := func(node string, start, end time.Duration) Op {
		return Op{Kind: Lease, Node: node, Start: start, End: end, Outcome: OK}
	}
	check(t, []story{
		{"asked for after the response", "learning", []Op{made, warned, lease("g", 30, 40), admitted("shop", 50)}},
		{"asked for before it", "", []Op{made, warned, lease("g", 29, 40), admitted("shop", 50)}},
		{"obtained during the request", "", []Op{made, warned, lease("g", 30, 51), admitted("shop", 50)}},
		{"obtained by another guard", "", []Op{made, warned, lease("h", 30, 40), admitted("shop", 50)}},
		{"created again", "", []Op{made, warned, lease("g", 30, 40), op(Create, "k", 41, 45, OK), admitted("shop", 50)}},
	})
}
