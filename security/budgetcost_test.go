package security

import (
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"jeton/fsm"
	"jeton/internal/resource"
	"jeton/security/keyfile"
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
	n := withAccounts(t, "ads/api")
	n.putRole("ads-admin", delegating(`"ads/*"`, ``))
	bob, ctx := n.user("bob", "ads-admin"), t.Context()
	settings := longPaths("shop/web")
	for i := range 20 {
		n.storeService(fmt.Sprint("shop/s", i), settings)
	}
	for name, read := range map[string]func() error{
		"account show": func() error { return second(n.AccountCalls(ctx, bob, "ads/api")) },
		"status":       func() error { return second(n.CallSummary(ctx, elastic)) },
		"service list": func() error { return second(n.Records(ctx, bob, resource.Services, nil)) },
	} {
		clear(n.directory.policies.known)
		if cost := allocatedBy(func() { expectPermitted(t, read()) }); cost > int64(len(settings)) {
			t.Errorf("%s allocates %d bytes beside 20 services of %d bytes", name, cost, len(settings))
		}
	}
}

func TestAnotherTeamsRulesDoNotMakeAnAccountsResponseLarge(t *testing.T) {
	n := withAccounts(t, "ads/api")
	for i := range 20 {
		n.storeService(fmt.Sprint("shop/s", i), longPaths("*/*"))
	}
	n.putService("wiki/pages", `{"allow": {"ads": {"accounts": ["ads/api"]}}}`)
	calls, err := n.AccountCalls(t.Context(), elastic, "ads/api")
	expectPermitted(t, err)
	response, _ := json.Marshal(calls)
	if len(response) > 300_000 || !strings.Contains(string(response), `"wiki/pages"`) || !strings.Contains(string(response), `"truncated":["shop"]`) {
		t.Errorf("the response has %d bytes, and ends with %s", len(response), response[len(response)-200:])
	}
}

func TestReplacedServicesLeaveNoCompiledRulesBehind(t *testing.T) {
	n := oneNode(t)
	for i := range 20 {
		name := fmt.Sprint("shop/s", i)
		n.storeService(name, longPaths("shop/web"))
		n.directory.policies.named(n.State.Current(), name)
		n.propose(&fsm.DeleteRecord{Kind: fsm.ServiceKind, Name: name})
	}
	if cached := len(n.directory.policies.known); cached > 1 {
		t.Errorf("%d policies are cached", cached)
	}
}

func TestAnImportsStepsCostWhatTheirKeysCost(t *testing.T) {
	n := withAccounts(t, "shop/api")
	n.putRole("shop-admin", delegating(`"shop/*"`, ``))
	ann := n.user("ann", "shop-admin")
	for i := range 2500 {
		n.propose(&fsm.CreateServiceToken{Token: fsm.ServiceToken{Account: "shop/api", Name: fmt.Sprint("t", i), Hash: "native"}})
	}
	var before *fsm.State
	var entry []byte
	n.world.BeforeCommit = func(next []byte) { before, entry = n.State.Current(), next }
	n.Log.BeforeApply = func() {
		step, err := fsm.Decode(entry)
		expectPermitted(t, err)
		if cost := allocatedBy(func() { before.Try(step.Command) }); cost > 100*int64(len(entry)) {
			t.Errorf("an entry of %d bytes allocates %d", len(entry), cost)
		}
	}
	for i := range 2 {
		_, err := n.ImportKeys(t.Context(), ann, keyfile.Request{Keys: []keyfile.Key{keyOf("shop/api", fmt.Sprint("k", i), fmt.Sprint(oldKey, i))}})
		expectPermitted(t, err)
	}
	if receipts := n.State.Current().Counts().UsedJWTs; receipts != 2502 {
		t.Errorf("%d receipts", receipts)
	}
}
