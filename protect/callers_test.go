package protect

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/internal/testing/storetest"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/store/records"
	"jeton/store/tokens"
)

func ordersWith(t *testing.T, text string) *service.Service {
	t.Helper()
	settings := &service.Service{Mode: service.Enforce}
	storetest.ExpectPermitted(t, json.Unmarshal([]byte(text), settings))
	return settings
}

var shopOrders = resource.Name{"shop", "orders"}

func (n *node) putOrders(t *testing.T, text string) {
	t.Helper()
	_, _, err := n.Put(t.Context(), storetest.Elastic, resource.Services, shopOrders, ordersWith(t, text))
	storetest.ExpectPermitted(t, err)
}

// callOrders returns whether the request passes.
func (n *node) callOrders(t *testing.T, authorization, target string) bool {
	_, err := n.CheckService(t.Context(), ServiceRequest{
		Service: "shop/orders", Request: service.Request{Method: "GET", Target: target}, Authorizations: []string{authorization}, Address: "192.0.2.7",
	})
	return err == nil
}

// workerWith creates apps/worker, and returns its header.
func (n *node) workerWith(roles ...string) string {
	n.PutWorker(true, roles...)
	return "Bearer " + n.CreateOwn("t", tokens.TokenOptions{}).Encode()
}

func (n *node) expectCallers(t *testing.T, want ...string) service.Callers {
	t.Helper()
	all, err := n.Callers(t.Context(), storetest.Elastic, "shop/orders")
	storetest.ExpectPermitted(t, err)
	var got []string
	for _, c := range all.Callers {
		got = append(got, strings.Join(strings.Fields(fmt.Sprintln(c.Account, c.Address, c.Outcome, c.Rule, c.Path, c.Token, c.Count)), " "))
	}
	expectLines(t, got, want...)
	return all
}

func expectLines(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

const admitsWorker = `{"allow": {"apps": {"accounts": ["apps/*"]}}}`

func TestCallersComeFromAllNodesOrNameThoseThatAreMissing(t *testing.T) {
	here, there, elsewhere := threeNodes(t)
	worker := here.workerWith()
	here.putOrders(t, admitsWorker)
	entries := here.World.Entries()
	for _, n := range []*node{here, there, elsewhere} {
		n.callOrders(t, worker, "/orders")
	}
	if here.World.Entries() != entries {
		t.Error("a check has written to the log")
	}

	elsewhere.Dead = true
	partial := here.expectCallers(t, "apps/worker allowed apps 2")
	if partial.Complete || !slices.Equal(partial.MissingNodes, []string{elsewhere.Member.Name}) {
		t.Errorf("%+v", partial.Coverage)
	}
	if warnings := here.RehearseDeletion(here.DryRun(storetest.Elastic), "apps/worker").Warnings; len(warnings) != 3 || !strings.Contains(warnings[1], elsewhere.Member.Name) {
		t.Errorf("%q", warnings)
	}
	elsewhere.Dead = false
	if all := there.expectCallers(t, "apps/worker allowed apps 3"); !all.Complete {
		t.Errorf("%+v", all.Coverage)
	}
}

func TestCallsCountOnceIfABatchFailsOrItsResponseIsLost(t *testing.T) {
	n := oneNode(t)
	worker := n.workerWith()
	n.putOrders(t, admitsWorker)
	for _, fail := range []func(){func() { n.Log.AnswersGetLost = true }, func() { n.Log.Failure = auth.ErrNoLeader }} {
		n.callOrders(t, worker, "/")
		fail()
		if n.NoteCalls(t.Context()) == nil {
			t.Error("the batch did not fail")
		}
		n.Log.AnswersGetLost, n.Log.Failure = false, nil
	}
	n.expectCallers(t, "apps/worker allowed apps 2")
}

func TestCallsReachBack90Days(t *testing.T) {
	n := oneNode(t)
	worker := n.workerWith()
	n.putOrders(t, admitsWorker)
	created := n.World.Now
	n.callOrders(t, worker, "/")

	n.World.Later(90 * 24 * time.Hour)
	if all := n.expectCallers(t, "apps/worker allowed apps 1"); all.Since != created.UnixMilli() || len(all.UnusedRules) != 0 {
		t.Errorf("%+v", all)
	}
	expectLines(t, n.DryRun(storetest.Elastic).Delete(t.Context(), resource.Services, shopOrders).Warnings, "apps/worker called this 90 days ago, 1 time in 90 days, and would be refused")

	n.World.Later(24 * time.Hour)
	if all := n.expectCallers(t); all.Since <= created.UnixMilli() || len(all.UnusedRules) != 1 {
		t.Errorf("%+v", all)
	}
	storetest.ExpectPermitted(t, storetest.Second(n.Purge(t.Context())))
	if rows := slices.Collect(n.State.Current().Callers("shop/orders")); rows != nil {
		t.Errorf("the state still has %v", rows)
	}
}

func TestRefusalsKeepNoSecretAndNothingAboutMissingServices(t *testing.T) {
	n := oneNode(t)
	worker := n.workerWith()
	n.callOrders(t, worker, "/before")
	entries := n.World.Entries()
	if storetest.ExpectPermitted(t, n.NoteCalls(t.Context())); n.World.Entries() != entries {
		t.Error("a request for a missing service was recorded")
	}
	n.putOrders(t, `{}`)
	n.callOrders(t, worker, "/"+strings.TrimPrefix(worker, "Bearer "))
	n.callOrders(t, "Bearer opensesame", "/opensesame/orders")
	n.callOrders(t, "Bearer "+n.CreateOwn("narrow", tokens.TokenOptions{Roles: []string{}}).Encode(), "/orders/7")
	n.expectCallers(t, "192.0.2.7 refused 1", "apps/worker refused 1", "apps/worker refused /orders narrow 1")
}

func TestAPlanSaysWhomItWouldCutOff(t *testing.T) {
	n := oneNode(t)
	n.Role("reader", "monitor")
	worker := n.workerWith("reader")
	n.putOrders(t, `{"allow": {"readers": {"roles": ["reader"]}, "old": {"accounts": ["shop/web"]}}}`)
	since := n.World.Now.UTC().Format("2006-01-02 15:04")
	put := func(text string) []string {
		return n.DryRun(storetest.Elastic).Put(t.Context(), resource.Services, shopOrders, ordersWith(t, text)).Warnings
	}
	expectLines(t, put(`{"allow": {"old": {"accounts": ["shop/web"]}}}`)) // the rules of a new service are not yet unused
	n.World.Later(time.Hour)
	for range 4120 {
		n.callOrders(t, worker, "/orders")
	}
	n.World.Later(2 * time.Minute)
	putWorker := func(enabled bool, roles ...string) []string {
		return n.RehearseAccount(n.DryRun(storetest.Elastic), "apps/worker", records.AccountSettings{Enabled: enabled, Roles: roles}).Warnings
	}

	expectLines(t, put(`{"allow": {"old": {"accounts": ["shop/web"]}}}`),
		"apps/worker called this 2 minutes ago, 4,120 times this week, and would be refused",
		"these rules have admitted no call since "+since+" UTC: [old]")
	expectLines(t, put(admitsWorker))
	expectLines(t, put(`{"mode": "observe"}`), "this service is only observed, so it is not protected: every request passes")

	const lost = "apps/worker called shop/orders 2 minutes ago, 4,120 times this week, and would be refused"
	expectLines(t, n.RehearseDeletion(n.DryRun(storetest.Elastic), "apps/worker").Warnings, lost,
		"the rules that admit this account stay, and a new account with the same name would inherit them (except those that require a role that it lacks): [readers] of shop/orders")
	expectLines(t, putWorker(false, "reader"), lost)
	expectLines(t, putWorker(true, "writer"), lost)
	expectLines(t, putWorker(true, "reader", "writer"))
}

func TestTeamsSeeOnlyTheirOwnSideOfCalls(t *testing.T) {
	n, ann := shop(t)
	n.StoreRole("apps-admin", storetest.Delegating(`"apps/*"`, ``))
	bob, worker := n.User("bob", "apps-admin"), n.workerWith("billing-read")
	n.putOrders(t, `{"allow": {"apps": {"accounts": ["apps/*", "secret/partner"]}, "web": {"accounts": ["shop/web"]}}}`)
	n.callOrders(t, worker, "/")

	// The caller's team sees the rule that names its account, without the other callers.
	view, err := n.AccountCalls(t.Context(), bob, "apps/worker")
	storetest.ExpectPermitted(t, err)
	if text := fmt.Sprint(view.MayCall); text != fmt.Sprint([]service.Grant{{Service: "shop/orders", Rule: "apps"}}) || len(view.Calls) != 1 {
		t.Errorf("%+v", view)
	}
	if summary, err := n.CallSummary(t.Context(), bob); err != nil || len(summary.Services) != 0 {
		t.Errorf("%+v, %v", summary, err)
	}
	storetest.ExpectOutside(t, storetest.Second(n.Callers(t.Context(), bob, "shop/orders")), "not delegated")
	storetest.ExpectOutside(t, storetest.Second(n.AccountCalls(t.Context(), ann, "apps/worker")), "not delegated")
	if v := n.DryRun(bob).Delete(t.Context(), resource.Services, shopOrders); v.Warnings != nil || !errors.As(v.Err, new(*auth.PermissionError)) {
		t.Errorf("%+v", v)
	}

	// The owner's plan tells nothing about the roles of the account, or whether it still exists.
	probe := func(role string) {
		t.Helper()
		v := n.DryRun(ann).Put(t.Context(), resource.Services, shopOrders, ordersWith(t, `{"allow": {"r": {"roles": ["`+role+`"]}}}`))
		expectLines(t, v.Warnings, "apps/worker called this less than a minute ago, 1 time this week, and may be refused")
	}
	probe("billing-read")
	probe("shop-read")
	storetest.ExpectPermitted(t, storetest.Second(n.DeleteServiceAccount(t.Context(), storetest.Elastic, "apps", "worker", true)))
	probe("billing-read")
}
