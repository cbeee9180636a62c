package auth_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"jeton/auth"
	"jeton/auth/budget"
	"jeton/fsm"
	"jeton/internal/capacity"
	"jeton/internal/testing/storetest"
	"jeton/model/service"
)

func TestAnOverdueSnapshotRefusesOnlyStatisticsAndLargeEntries(t *testing.T) {
	n, team := storetest.OneNode(t), budget.Change{Owners: []string{"shop/web"}}
	for _, c := range []struct {
		command fsm.Command
		change  budget.Change
		size    int
		refused bool
	}{
		{new(fsm.RecordCalls), budget.Change{}, 100, true},
		{new(fsm.PutRecord), team, auth.LargeEntry + 1, true},
		{new(fsm.PutRecord), budget.Change{}, fsm.MaxEntry, false},
		{new(fsm.CreateServiceToken), team, auth.LargeEntry, false},
		{new(fsm.CreateOAuthToken), team, fsm.MaxEntry, false},
		{new(fsm.StageRestore), budget.Change{}, fsm.MaxEntry, false},
		{new(fsm.PurgeExpired), budget.Change{}, fsm.MaxEntry, false},
	} {
		err := n.CheckWhileOverdue(c.command, c.change, c.size)
		if _, refused := errors.AsType[*capacity.DiskError](err); refused != c.refused {
			t.Errorf("%s of %d bytes for %v: %v", fsm.NameOf(c.command), c.size, c.change.Owners, err)
		}
	}
}

func TestATeamsLargeEntriesWaitOnlyForItsOwn(t *testing.T) {
	n := storetest.OneNode(t)
	synctest.Test(t, func(t *testing.T) {
		propose := func(owner string) (done func(), err error) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			return n.TakeTurn(ctx, owner, &service.Service{Public: []string{strings.Repeat("/x", fsm.MaxEntry/4)}})
		}
		done, err := propose("greedy/one")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := propose("greedy/two"); !errors.Is(err, auth.ErrOverloaded) {
			t.Errorf("the team's second entry: %v, want it to wait in vain", err)
		}
		if _, err := propose("shop/web"); err != nil {
			t.Errorf("another team's entry: %v", err)
		}
		done()
		if _, err := propose("greedy/two"); err != nil {
			t.Errorf("the team's second entry, after its first: %v", err)
		}
	})
}
