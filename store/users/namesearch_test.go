package users_test

import (
	"fmt"
	"slices"
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/store/query"
	"jeton/store/records"
)

func TestAPageReadsOnlyItsOwnValues(t *testing.T) {
	var names, values int
	group := func(prefix string, count int) query.Index[string] {
		return query.Index[string]{
			Len:   count,
			Name:  func(i int) string { names++; return fmt.Sprint(prefix, i) },
			Value: func(i int) string { values++; return fmt.Sprint(prefix, i) },
		}
	}
	for _, c := range []struct {
		search query.NameSearch
		want   []string
		total  int
	}{
		{query.NameSearch{Limit: 2}, []string{"a0", "a1"}, 1003},
		{query.NameSearch{Offset: 999, Limit: 2}, []string{"a999", "b0"}, 1003},
		{query.NameSearch{Offset: 1002, Limit: 2}, []string{"b2"}, 1003},
		{query.NameSearch{Offset: 1003, Limit: 2}, nil, 1003},
		{query.NameSearch{Text: "a99", Offset: 1, Limit: 2}, []string{"a990", "a991"}, 11},
		{query.NameSearch{Text: "b", Limit: 2}, []string{"b0", "b1"}, 3},
	} {
		names, values = 0, 0
		page := query.PageOf(c.search, group("a", 1000), group("b", 3))
		if !slices.Equal(page.Items, c.want) || page.Total != c.total {
			t.Errorf("%+v finds %+v, want %v of %d", c.search, page, c.want, c.total)
		}
		if values != len(c.want) || c.search.Text == "" && names > 0 {
			t.Errorf("%+v reads %d values and %d names", c.search, values, names)
		}
	}
}

func TestWhatSomebodyCreatedIsListedBeforeWhatIsBuiltIn(t *testing.T) {
	n := storetest.OneNode(t)
	n.Propose(&fsm.PutUser{User: fsm.User{Name: "zoe", Password: "h"}})
	n.StoreRole("zeta", `{"cluster":["monitor"]}`)
	n.Propose(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "zoo/gate"}})
	first := query.NameSearch{Limit: 2}

	users, err := n.SearchUsers(t.Context(), storetest.Elastic, first)
	if err != nil || users.Total != 1+len(account.ReservedUsers()) || users.Items[0].Username != "zoe" || users.Items[1].Username != "apm_system" {
		t.Errorf("%+v, %v", users, err)
	}
	roles, err := n.SearchRoles(t.Context(), storetest.Elastic, first)
	if err != nil || roles.Total != 1+len(account.ReservedRoles()) || !slices.Equal(roles.Items[0].Descriptor.Cluster, []string{"monitor"}) || roles.Items[1].Name != account.ReservedRoles()[0] {
		t.Errorf("%+v, %v", roles, err)
	}
	accounts, err := n.SearchServiceAccounts(t.Context(), storetest.Elastic, first)
	if err != nil || accounts.Total != 1+len(account.All()) || accounts.Items[0].Principal != "zoo/gate" || accounts.Items[1].Type != records.BuiltIn {
		t.Errorf("%+v, %v", accounts, err)
	}
}
