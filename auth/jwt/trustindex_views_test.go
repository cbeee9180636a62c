package jwt

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/clustertest"
	"jeton/model/workload"
)

var (
	job   = workload.Claims{{Pointer: "/repository_id", Value: "42"}, {Pointer: "/repository_owner_id", Value: "7"}, {Pointer: "/sub", Value: "repo:acme/web:ref:refs/heads/main"}}
	start = time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)
)

// crowds are the trusts with which the team ads can make the JWTs of other teams expensive.
var crowds = map[string]func(i int) (account, sub string){
	"one-account":   func(int) (string, string) { return "ads/all", "*" },
	"many-accounts": func(i int) (string, string) { return fmt.Sprint("ads/a", i), "*" },
	"near-misses":   func(i int) (string, string) { return "ads/all", "*main*repo" + strings.Repeat("*", 1+i%50) },
}

// crowded has one trust of apps/deploy, and 200 of a crowd, whose accounts have no roles.
func crowded(t *testing.T, crowd string) *fsm.State {
	m := fsm.New()
	put := func(account, name string, roles []string, claims map[string]string) {
		clustertest.Apply(t, m, &fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: account, Roles: roles}})
		clustertest.Apply(t, m, &fsm.PutTrust{Trust: fsm.Trust{Account: account, Name: name, Issuer: "github", Claims: claims}})
	}
	clustertest.Apply(t, m, &fsm.PutIssuer{Issuer: fsm.Issuer{Name: "github"}})
	put("apps/deploy", "main", []string{"write"}, map[string]string{"repository_id": "42"})
	for i := range 200 {
		account, sub := crowds[crowd](i)
		put(account, fmt.Sprint("t", i), nil, map[string]string{"repository_owner_id": "7", "sub": sub})
	}
	return m.Current()
}

func (x *TrustIndex) search(state *fsm.State, now time.Time, asked ...Condition) []*fsm.Trust {
	return x.Matching(state, asked, []string{"github"}, job, now, func(*fsm.Trust) bool { return true })
}

func (x *TrustIndex) viewSizes() (sizes []int64) {
	if set := x.views.current.Load(); set != nil {
		for _, view := range set.views.Range {
			sizes = append(sizes, view.(*trustView).size.Load())
		}
	}
	return sizes
}

func TestAGatewayStopsSearchingTheTrustsOfOtherTeams(t *testing.T) {
	gateways := []Condition{{KindAccount, []string{"apps/deploy"}}, {KindAccount, []string{"apps/*"}}, {KindAccount, []string{"*/deploy"}}, {kindRole, []string{"write"}}}
	for crowd := range crowds {
		x, state := new(TrustIndex), crowded(t, crowd)
		own, _ := state.Trust("apps/deploy", "main")
		for _, gateway := range gateways {
			x.search(state, start, gateway)
			if got := x.search(state, start, gateway); !slices.Equal(got, []*fsm.Trust{own}) {
				t.Errorf("%s, %v: found %d trusts", crowd, gateway, len(got))
			}
		}
		if got := x.viewSizes(); len(got) != len(gateways) || slices.Max(got) != weightOf(own) {
			t.Errorf("%s: the views have the sizes %v", crowd, got)
		}
		if x.search(state, start.Add(viewLifetime+time.Second)); x.viewSizes() != nil {
			t.Errorf("%s: the views have not expired", crowd)
		}
	}
}

func TestCountlessRequirementsDoNotFillTheMemoryWithViews(t *testing.T) {
	x, state := new(TrustIndex), crowded(t, "one-account")
	for i := range 50 {
		x.search(state, start, Condition{KindAccount, []string{"ads/*", fmt.Sprint("x/", i)}})
	}
	var total int64
	for _, size := range x.viewSizes() {
		total += size
	}
	if total == 0 || total > 2*x.all.size.Load()+spareViewMemory {
		t.Errorf("the views have %d bytes", total)
	}
}
