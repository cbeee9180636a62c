package protect

import (
	"fmt"
	"testing"

	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/store/records"
)

// withTeams gives each team two accounts, and a service that admits them by name and by pattern.
func withTeams(t testing.TB, teams int) (n *node, accounts []string) {
	n = oneNode(t)
	put := func(kind *resource.Kind, name string, settings resource.Settings) {
		if _, _, err := n.Put(t.Context(), storetest.Elastic, kind, kind.Split(name), settings); err != nil {
			t.Fatal(err)
		}
	}
	for i := range teams {
		team := fmt.Sprintf("team-%04d/", i)
		accounts = append(accounts, team+"web", team+"job")
		put(resource.Accounts, team+"web", &account.Settings{Enabled: true})
		put(resource.Accounts, team+"job", &account.Settings{Enabled: true})
		put(resource.Services, team+"orders", storetest.ServiceSettings(t, fmt.Sprintf(`{"allow": {"web": {"accounts": ["%sweb"]}, "team": {"accounts": ["%[1]s*"]}}}`, team)))
	}
	return n, accounts
}

func (n *node) rehearseDeletions(t testing.TB, accounts []string) {
	const perRequest = 500 // as jeton apply sends them
	var dryRun *records.Rehearsal
	for i, name := range accounts {
		if i%perRequest == 0 {
			dryRun = n.DryRun(storetest.Elastic)
		}
		if v := n.RehearseDeletion(dryRun, name); len(v.Losses) != 1 {
			t.Fatalf("%s: %+v", name, v)
		}
	}
}

func BenchmarkRehearseDeletions(b *testing.B) {
	for _, teams := range []int{100, 1000} {
		b.Run(fmt.Sprintf("%d accounts and %d services", 2*teams, teams), func(b *testing.B) {
			n, accounts := withTeams(b, teams)
			b.ReportAllocs()
			for b.Loop() {
				n.rehearseDeletions(b, accounts)
			}
		})
	}
}

func TestADeletionCostsNoMoreWithMoreServices(t *testing.T) {
	perAccount := func(teams int) float64 {
		n, accounts := withTeams(t, teams)
		return testing.AllocsPerRun(1, func() { n.rehearseDeletions(t, accounts) }) / float64(len(accounts))
	}
	if few, many := perAccount(10), perAccount(100); many > 1.5*few {
		t.Errorf("%.0f allocations for each account become %.0f with ten times the services", few, many)
	}
}
