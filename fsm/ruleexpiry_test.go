package fsm

import "testing"

// The second proposer has read the service before the rule got its expiry.
func TestAnOvertakenChangeDoesNotMakeARulePermanent(t *testing.T) {
	state := *New().Current()
	put := func(level int, rules string) Code {
		fields := Fields{Level: level, JSON: []byte(`{"allow":{` + rules + `}}`)}
		return (&PutRecord{Record: Record{Kind: ServiceKind, Name: "shop/orders", Fields: fields}}).apply(&state)
	}
	want(t, "with an expiry", put(ruleExpiryLevel, `"a":{"accounts":["*/*"],"expires":"2027-06-01T12:00:00Z"}`), OK)
	want(t, "without it", put(GenericLevel, `"a":{"accounts":["*/*"]}`), Changed)
	want(t, "under a new name", put(GenericLevel, `"b":{"accounts":["*/*"]}`), Replaced)
}
