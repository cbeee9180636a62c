package protect

import (
	"context"
	"errors"
	"math"
	"runtime"
	"slices"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/service"
	"jeton/protect/lending"
	"jeton/store/records"
	"jeton/store/tokens"
)

// ordersGuard speaks the protocol of a guard of shop/orders.
type ordersGuard struct {
	*node
	t       *testing.T
	session string
}

var ordersAccount = auth.Identity{Username: storetest.OrdersName, ServiceAccount: true}

func (n *node) guardOrders(t *testing.T) *ordersGuard {
	t.Helper()
	g := &ordersGuard{node: n, t: t}
	g.session = g.send(lending.Request{}).Session
	if r := g.send(lending.Request{}); r.Lease == 0 {
		t.Fatalf("the guard gets %+v", r)
	}
	t.Cleanup(func() { g.send(lending.Request{End: true}) })
	return g
}

func (g *ordersGuard) send(r lending.Request) lending.Response {
	g.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if r.Session = g.session; r.Session != "" {
		cancel() // so the node does not hold the request
	}
	response, err := g.RenewGuard(ctx, ordersAccount, storetest.OrdersName, r)
	storetest.ExpectPermitted(g.t, err)
	return response
}

func (g *ordersGuard) borrow(authorization string) *lending.Yes {
	g.t.Helper()
	p, err := g.CheckService(g.t.Context(), ServiceRequest{
		Service: storetest.OrdersName, Request: service.Request{Method: "GET", Target: "/"}, Authorizations: []string{authorization}, Guard: g.session,
	})
	if err != nil || p.Yes.ID == 0 {
		g.t.Fatalf("the guard gets no loan: %v", err)
	}
	return p.Yes
}

func (g *ordersGuard) recheck(basis string, times int) (lending.Rechecked, error) {
	requests := slices.Repeat([]lending.OpenRequest{{Basis: basis, Method: "GET", Target: "/"}}, times)
	return g.Recheck(g.t.Context(), ordersAccount, storetest.OrdersName, lending.Recheck{Session: g.session, Requests: requests})
}

func (g *ordersGuard) report(yes *lending.Yes, rule, count uint64) {
	g.send(lending.Request{Uses: [][3]uint64{{yes.ID, rule, count}}})
}

func liveBytes() int {
	runtime.GC()
	runtime.GC() // the first only begins to empty the pools
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

func TestLoansOfOneCredentialShareTheirData(t *testing.T) {
	n := oneNode(t)
	worker := n.workerWith(storetest.Numbered("role%03d", 120)...)
	n.putOrders(t, admitsWorker)
	g := n.guardOrders(t)
	basis, before := g.borrow(worker).Basis, liveBytes()
	const loans = 2000
	g.send(lending.Request{}) // the lease may have ended while the heap was measured
	answer, err := g.recheck(basis, loans)
	if err != nil || answer.Requests[loans-1].ID == 0 {
		t.Fatalf("the guard gets no loan: %v", err)
	}
	if each := (liveBytes() - before) / loans; each > 200 {
		t.Errorf("each loan takes %d bytes", each)
	}
}

func TestASweepDoesNotLookAtManyRoles(t *testing.T) {
	n := oneNode(t)
	few := n.workerWith("role")
	n.putOrders(t, admitsWorker)
	g := n.guardOrders(t)
	g.borrow(few)
	n.PutWorker(true, "role")
	n.Role("unrelated", "monitor")
	if r := g.send(lending.Request{}); r.Recalled != nil {
		t.Errorf("changes without an effect recall the loans %v", r.Recalled)
	}

	roles := storetest.Numbered("role%03d", 1000)
	n.PutWorker(true, roles...)
	confirmed := g.send(lending.Request{}).Sequence
	for what, change := range map[string]func(){
		"the account changes": func() {
			_, err := n.PutServiceAccount(t.Context(), storetest.Elastic, "apps", "worker", records.AccountSettings{Roles: roles, Enabled: true, Description: new("new")})
			storetest.ExpectPermitted(t, err)
		},
		"a role is created": func() { n.Role(roles[500], "monitor") },
	} {
		loan := g.borrow(few).ID
		change()
		r := g.send(lending.Request{Confirmed: confirmed})
		if confirmed = r.Sequence; !slices.Equal(r.Recalled, []uint64{loan}) {
			t.Errorf("when %s, the node recalls %v, want %d", what, r.Recalled, loan)
		}
	}
}

func TestARecheckIsNoLongerThanThoseOfAGuard(t *testing.T) {
	n := oneNode(t)
	n.putOrders(t, `{"mode": "observe"}`)
	g := n.guardOrders(t)
	const shortest = len(`{"basis":"","method":"","target":""},`)
	_, err := g.recheck("", 96<<10/shortest)
	storetest.ExpectPermitted(t, err)
	_, err = g.recheck("", 10_000)
	if _, refused := errors.AsType[*auth.ArgumentError](err); !refused {
		t.Errorf("a long recheck gets the error %v", err)
	}
}

func TestAReportCountsOnlyWhatItsLoanCouldHaveAdmitted(t *testing.T) {
	stories := map[string]struct {
		report func(*ordersGuard, *lending.Yes)
		want   string
	}{
		"true": {func(g *ordersGuard, yes *lending.Yes) { g.report(yes, 0, 5) }, "6"},
		"the loan is for an open request": {func(g *ordersGuard, yes *lending.Yes) {
			answer, err := g.recheck(yes.Basis, 1)
			storetest.ExpectPermitted(g.t, err)
			g.report(answer.Requests[0], 0, 5)
		}, "1"},
		"an earlier rule admits everything": {func(g *ordersGuard, yes *lending.Yes) { g.report(yes, 1, 5) }, "1"},
		"the rule does not exist":           {func(g *ordersGuard, yes *lending.Yes) { g.report(yes, math.MaxUint64, 5) }, "1"},
		"the loan has expired": {func(g *ordersGuard, yes *lending.Yes) {
			g.World.Later(2 * time.Hour)
			g.report(yes, 0, 5)
		}, "1"},
		"a lease is too short for that many": {func(g *ordersGuard, yes *lending.Yes) {
			for range 3 {
				g.report(yes, 0, math.MaxUint64)
			}
		}, "2000001"},
	}
	for name, story := range stories {
		t.Run(name, func(t *testing.T) {
			n := oneNode(t)
			worker := n.workerWith()
			n.putOrders(t, `{"allow": {"a": {"accounts": ["apps/*"]}, "b": {"accounts": ["apps/*"]}}}`)
			g := n.guardOrders(t)
			story.report(g, g.borrow(worker))
			n.expectCallers(t, "apps/worker allowed a "+story.want)
		})
	}
}

func TestAGuardCanReportTheUseOnlyOfItsOwnTeamsTokens(t *testing.T) {
	n := oneNode(t)
	foreign := n.workerWith()
	_, err := n.PutServiceAccount(t.Context(), storetest.Elastic, "shop", "web", records.AccountSettings{Enabled: true})
	storetest.ExpectPermitted(t, err)
	own, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "shop", "web", "t", tokens.TokenOptions{})
	storetest.ExpectPermitted(t, err)
	n.putOrders(t, `{"allow": {"all": {"accounts": ["*/*"]}}}`)
	g := n.guardOrders(t)
	seen := n.World.Now.Truncate(time.Hour)
	ofForeign, ofOwn := g.borrow(foreign), g.borrow("Bearer "+own.Value)
	if ofForeign.Expires == 0 || ofForeign.Expires > (61*time.Minute).Milliseconds() || ofForeign.Ends != 0 || ofOwn.Expires != 0 {
		t.Errorf("the guard must show only the other team's token again in the next hour, but gets %+v and %+v", ofForeign, ofOwn)
	}

	n.World.Now = seen.Add(time.Hour)
	g.report(ofForeign, 0, 1)
	g.report(ofOwn, 0, 1)
	storetest.ExpectPermitted(t, n.NoteUses(t.Context()))
	for key, want := range map[fsm.TokenKey]time.Time{{Account: "apps/worker", Name: "t"}: seen, {Account: "shop/web", Name: "t"}: n.World.Now} {
		if token, _ := n.State.Current().ServiceToken(key.Account, key.Name); token.LastUsed != want.UnixMilli() {
			t.Errorf("the token of %s was last used at %v, want %v", key.Account, time.UnixMilli(token.LastUsed), want)
		}
	}
}
