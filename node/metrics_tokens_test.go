package node

import (
	"fmt"
	"testing"
	"time"

	"jeton/fsm"
)

func TestOnlyTokensThatAreInUseAndStillWorkCountAsExpiring(t *testing.T) {
	const day = 24 * time.Hour
	now, state := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), fsm.New()
	apply := func(c fsm.Command) {
		t.Helper()
		id := fmt.Sprint(state.Index())
		entry, err := fsm.Encode(fsm.Proposal{ID: id, Seen: state.Index(), Command: c})
		if err == nil {
			err = state.Apply(state.Index()+1, entry)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	at := func(d time.Duration) int64 { return now.Add(d).UnixMilli() }
	apply(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "apps/ci"}})
	apply(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "apps/off", Disabled: true}})
	for _, token := range []fsm.ServiceToken{
		{Account: "apps/ci", Name: "today", Expires: at(time.Hour), LastUsed: at(0)},
		{Account: "apps/ci", Name: "monthly-job", Expires: at(7 * day), LastUsed: at(-31 * day)},
		{Account: "elastic/kibana", Name: "built-in", Expires: at(30 * day), LastUsed: at(0)},

		{Account: "apps/ci", Name: "later", Expires: at(31 * day), LastUsed: at(0)},
		{Account: "apps/ci", Name: "never", LastUsed: at(0)},
		{Account: "apps/ci", Name: "expired", Expires: at(0), LastUsed: at(-time.Hour)},
		{Account: "apps/ci", Name: "never-used", Expires: at(time.Hour)},
		{Account: "apps/ci", Name: "abandoned", Expires: at(time.Hour), LastUsed: at(-40 * day)},
		{Account: "apps/off", Name: "disabled", Expires: at(time.Hour), LastUsed: at(0)},
		{Account: "apps/gone", Name: "deleted", Expires: at(time.Hour), LastUsed: at(0)},

		{Account: "apps/ci", Name: "old-today", LastUsed: at(0), Previous: &fsm.PreviousSecret{Until: at(time.Hour), LastUsed: at(0)}},
		{Account: "apps/ci", Name: "old-later", LastUsed: at(0), Previous: &fsm.PreviousSecret{Until: at(20 * day), LastUsed: at(0)}},
		{Account: "apps/ci", Name: "old-unused", LastUsed: at(0), Previous: &fsm.PreviousSecret{Until: at(time.Hour)}},
		{Account: "apps/off", Name: "old-disabled", LastUsed: at(0), Previous: &fsm.PreviousSecret{Until: at(time.Hour), LastUsed: at(0)}},
	} {
		apply(&fsm.CreateServiceToken{Token: token})
	}
	want := expiringTokens{day: 1, week: 2, month: 3, rotationDue: 1, oldValues: struct{ day, week, month int }{1, 1, 2}}
	if got, _, _ := scanTokens(state.Current(), now); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}
