package protect

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/auth/jwt"
	"jeton/fsm"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
	"jeton/model/keyfile"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/model/token"
)

// heap returns the bytes that are in use, and all that were ever allocated.
func heap() (live, allocated int64) {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc), int64(m.TotalAlloc)
}

// allocatedBy counts the bytes that a function allocates, which stand for its work.
func allocatedBy(f func()) int64 {
	_, before := heap()
	f()
	_, after := heap()
	return after - before
}

// repeated joins n formatted numbers with commas.
func repeated(n int, format string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(items, ",")
}

// longPaths is a service of about 100 KB with one rule for these accounts.
func longPaths(accounts string) string {
	return `{"allow":{"all":{"accounts":["` + accounts + `"],"paths":[` + repeated(200, `"/%d`+strings.Repeat("/a", 250)+`"`) + `]}},"mode":"enforce"}`
}

func TestReadsCompileNoServiceThatTheyDoNotNeed(t *testing.T) {
	n := protected(storetest.WithAccounts(t, "ads/api"))
	n.StoreRole("ads-admin", storetest.Delegating(`"ads/*"`, ``))
	bob, ctx := n.User("bob", "ads-admin"), t.Context()
	settings := longPaths("shop/web")
	for i := range 20 {
		n.StoreService(fmt.Sprint("shop/s", i), settings)
	}
	for name, read := range map[string]func() error{
		"account show": func() error { return storetest.Second(n.AccountCalls(ctx, bob, "ads/api")) },
		"status":       func() error { return storetest.Second(n.CallSummary(ctx, storetest.Elastic)) },
		"service list": func() error { return storetest.Second(n.Records(ctx, bob, resource.Services, nil)) },
	} {
		clear(n.policies.known)
		if cost := allocatedBy(func() { storetest.ExpectPermitted(t, read()) }); cost > int64(len(settings)) {
			t.Errorf("%s allocates %d bytes beside 20 services of %d bytes", name, cost, len(settings))
		}
	}
}

func TestAnAccountsViewCompilesOnlyTheServicesThatNameIt(t *testing.T) {
	const oddRole = `r&d "reader"`
	n := oneNode(t)
	n.StoreRole("reader", `{}`)
	n.StoreRole(oddRole, `{}`)
	storetest.ExpectPermitted(t, n.PutAs(storetest.Elastic, "ads/api", "reader", oddRole))
	for name, rule := range map[string]string{
		"own-team":     `"accounts": ["shop/*"], "paths": ["/*/api"]`,
		"other-role":   `"roles": ["readers"]`,
		"longer-name":  `"accounts": ["ads/api-2"]`,
		"yes-name":     `"accounts": ["ads/api"]`,
		"yes-odd-role": fmt.Sprintf(`"roles": [%q]`, oddRole),
		"yes-pattern":  `"accounts": ["shop/*", "*/a*"]`,
		"yes-role":     `"roles": ["reader"]`,
	} {
		n.PutService("shop/"+name, `{"allow": {"a": {`+rule+`}}}`)
	}
	clear(n.policies.known)
	view, err := n.AccountCalls(t.Context(), storetest.Elastic, "ads/api")
	storetest.ExpectPermitted(t, err)
	compiled, want := slices.Sorted(maps.Keys(n.policies.known)), []string{"shop/yes-name", "shop/yes-odd-role", "shop/yes-pattern", "shop/yes-role"}
	if len(view.MayCall) != len(want) || !slices.Equal(compiled, want) {
		t.Errorf("the account may call %v, and the node has compiled %v", view.MayCall, compiled)
	}
}

func TestAnAccountsViewStopsSearchingAnotherTeamsRulesAndSaysSo(t *testing.T) {
	n := protected(storetest.WithAccounts(t, "ads/api"))
	for i := range 30 {
		n.StoreService(fmt.Sprint("shop/s", i), longPaths("shop/*"))
	}
	n.PutService("wiki/pages", `{"allow": {"ads": {"accounts": ["ads/*"]}}}`)
	view, err := n.AccountCalls(t.Context(), storetest.Elastic, "ads/api")
	storetest.ExpectPermitted(t, err)
	if len(view.MayCall) != 1 || !slices.Equal(view.Truncated, []string{"shop"}) {
		t.Errorf("got %+v", view)
	}
}

func TestAnotherTeamsRulesDoNotMakeAnAccountsResponseLarge(t *testing.T) {
	n := protected(storetest.WithAccounts(t, "ads/api"))
	for i := range 20 {
		n.StoreService(fmt.Sprint("shop/s", i), longPaths("*/*"))
	}
	n.PutService("wiki/pages", `{"allow": {"ads": {"accounts": ["ads/api"]}}}`)
	calls, err := n.AccountCalls(t.Context(), storetest.Elastic, "ads/api")
	storetest.ExpectPermitted(t, err)
	response, _ := json.Marshal(calls)
	if len(response) > 300_000 || !strings.Contains(string(response), `"wiki/pages"`) || !strings.Contains(string(response), `"truncated":["shop"]`) {
		t.Errorf("the response has %d bytes, and ends with %s", len(response), response[len(response)-200:])
	}
}

// loseGuards records that this node has lost the sessions of guards with an outage time.
func (n *node) loseGuards(service string, count int) {
	now, id := n.Now().UnixMilli(), n.Member.ID
	for i := range count {
		guard := fsm.OutageGuard{Key: fmt.Sprintf("%s/%020d", service, i), Service: service, Node: id, Outage: time.Hour.Milliseconds(), Vanished: now}
		n.Propose(&fsm.NoteOutages{Node: fsm.OutageNode{ID: id, Horizon: now}, Now: now, Guard: &guard})
	}
}

func TestTheLongNamesOfVanishedGuardsAreNotSentWithEachRevocation(t *testing.T) {
	const guards = 100
	n, name := protected(storetest.WithAccounts(t, "ads/api")), "shop/"+strings.Repeat("s", 128)
	n.loseGuards(name, guards)
	if response, err := n.uninformedGuards(t.Context(), []byte("1")); err != nil || len(response) > 25*guards {
		t.Errorf("the response about %d guards has %d bytes: %v", guards, len(response), err)
	}
	storetest.ExpectPermitted(t, n.TokenAs(storetest.Elastic, "ads/api", "t"))
	ctx, report := auth.WithReport(auth.WithRequest(t.Context(), new(auth.Request)))
	storetest.ExpectPermitted(t, storetest.Second(n.DeleteServiceToken(ctx, storetest.Elastic, "ads", "api", "t")))
	if !strings.HasPrefix(report.Pending(), name+";until=") {
		t.Errorf("the revocation reports %q", report.Pending())
	}
}

func TestReplacedServicesLeaveNoCompiledRulesBehind(t *testing.T) {
	n := oneNode(t)
	for i := range 20 {
		name := fmt.Sprint("shop/s", i)
		n.StoreService(name, longPaths("shop/web"))
		n.policies.named(n.State.Current(), name)
		n.Propose(&fsm.DeleteRecord{Kind: fsm.ServiceKind, Name: name})
	}
	if cached := len(n.policies.known); cached > 1 {
		t.Errorf("%d policies are cached", cached)
	}
}

func TestAnImportsStepsCostWhatTheirKeysCost(t *testing.T) {
	n := protected(storetest.WithAccounts(t, "shop/api"))
	n.StoreRole("shop-admin", storetest.Delegating(`"shop/*"`, ``))
	ann := n.User("ann", "shop-admin")
	for i := range 2500 {
		n.Propose(&fsm.CreateServiceToken{Token: fsm.ServiceToken{Account: "shop/api", Name: fmt.Sprint("t", i), Hash: "native"}})
	}
	var before *fsm.State
	var entry []byte
	n.World.BeforeCommit = func(next []byte) { before, entry = n.State.Current(), next }
	n.Log.BeforeApply = func() {
		step, err := fsm.Decode(entry)
		storetest.ExpectPermitted(t, err)
		if cost := allocatedBy(func() { before.Try(step.Command) }); cost > 100*int64(len(entry)) {
			t.Errorf("an entry of %d bytes allocates %d", len(entry), cost)
		}
	}
	for i := range 2 {
		_, err := n.ImportKeys(t.Context(), ann, keyfile.Request{Keys: []keyfile.Key{storetest.KeyOf("shop/api", fmt.Sprint("k", i), fmt.Sprint(storetest.OldKey, i))}})
		storetest.ExpectPermitted(t, err)
	}
	if receipts := n.State.Current().Counts().UsedJWTs; receipts != 2502 {
		t.Errorf("%d receipts", receipts)
	}
}

func TestAFullNamespaceTakesAboutItsBudgetWhateverItsShape(t *testing.T) {
	testkit.Long(t)
	const limit = 3 << 20
	serviceOf := func(settings string) func(string) fsm.Command {
		return func(name string) fsm.Command {
			return &fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: "shop/" + name, Fields: fsm.Fields{JSON: []byte(settings)}}}
		}
	}
	trustOf := func(claims int, pattern string) func(string) fsm.Command {
		return func(name string) fsm.Command {
			trust := fsm.Trust{Account: "shop/api", Name: name, ID: rand.Text(), Issuer: "ci", Claims: map[string]string{}}
			for i := range claims {
				trust.Claims[fmt.Sprint("c", i)] = name + pattern
			}
			return &fsm.PutTrust{Trust: trust, BuiltIn: true}
		}
	}
	roles, hash := strings.Split(repeated(1000, "%d"), ","), fsm.Sensitive(token.HashFast(token.NewSecret()).Text())
	for shape, record := range map[string]func(name string) fsm.Command{
		"long paths":    serviceOf(longPaths("shop/web")),
		"short paths":   serviceOf(`{"allow":{"a":{"roles":["a"],"paths":[` + repeated(4999, `"/%d"`) + `]}}}`),
		"short roles":   serviceOf(`{"allow":{"a":{"roles":[` + repeated(5000, `"%d"`) + `]}}}`),
		"long accounts": serviceOf(`{"allow":{"a":{"accounts":[` + repeated(200, `"%d/`+strings.Repeat("a", 500)+`"`) + `]}}}`),
		"short rules":   serviceOf(`{"allow":{` + repeated(1000, `"%d":{"roles":["a"],"paths":["/"]}`) + `}}`),
		"small trusts":  trustOf(3, ""),
		"medium trusts": trustOf(8, ""),
		"large trusts":  trustOf(32, "*a*b"),
		"namespaces": func(name string) fsm.Command {
			return &fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop" + name + "/api"}}
		},
		"accounts with roles": func(name string) fsm.Command {
			return &fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/" + name, Roles: roles}}
		},
		"rotated tokens": func(name string) fsm.Command {
			return &fsm.CreateServiceToken{Token: fsm.ServiceToken{Account: "shop/api", Name: name, ID: rand.Text(), Hash: hash, Previous: &fsm.PreviousSecret{Hash: hash}}}
		},
	} {
		machine := fsm.New()
		clustertest.Apply(t, machine, &fsm.PutIssuer{Issuer: fsm.Issuer{Name: "ci"}})
		policies, trusts := &policyCache{state: machine, known: map[string]*policy{}}, new(jwt.TrustIndex)
		before, _ := heap()
		for i := 0; machine.Current().Stored("") < limit; i++ {
			if code := clustertest.Apply(t, machine, record(fmt.Sprint(i))); code != fsm.OK {
				t.Fatalf("%s: %s", shape, code)
			}
		}
		state := machine.Current()
		for r := range state.Records(fsm.ServiceKind) {
			policies.named(state, r.Name).Admits(service.Caller{Account: "shop/web", Roles: []string{"a"}}, service.Request{Target: "/other"})
		}
		trusts.Matching(state, nil, []string{"ci"}, nil, time.Time{}, func(*fsm.Trust) bool { return true })
		after, _ := heap()
		if ratio := float64(after-before) / float64(state.Stored("")); ratio < 0.25 || ratio > 1.6 {
			t.Errorf("%s take %.2f times their charge", shape, ratio)
		}
		runtime.KeepAlive(policies)
		runtime.KeepAlive(trusts)
	}
}
