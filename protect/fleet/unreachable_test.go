package fleet

import (
	"context"
	"fmt"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"jeton/protect/lending"
)

func claim(k *Keeper, account, instance, cause, url string) {
	failures := map[string]lending.Failure{"shop/orders": {Cause: cause, URL: url}, "shop/without-port": {Cause: cause}}
	k.NoteProxy(account, "", ProxyReport{Instance: instance, Name: "own-text", Services: map[string]string{"shop/orders": ""}, About: lending.About{Failures: failures}})
}

func TestOnlyAnAdmittedProxyAtTheCurrentURLConcernsTheOwner(t *testing.T) {
	const url = "https://shop/orders"
	k := alone()
	claim(k, "other/web", "without a rule", "refused", url)
	claim(k, "bank/web", "with a previous url", "refused", "https://previous")
	claim(k, "bank/web", "with its own address", "refused", "")
	if got := listOf(k, "shop").Unreached; got != nil {
		t.Errorf("the owner sees %+v", got)
	}
	for i := range maxOfBudget {
		claim(k, "bank/web", fmt.Sprint(i), fmt.Sprint("own text ", i), url)
	}
	want := []Unreached{{Service: "shop/orders", URL: url, Accounts: []string{"bank/web"}, Causes: []string{otherCause}, Managed: true}}
	if got := listOf(k, "shop"); !reflect.DeepEqual(got.Unreached, want) || len(got.Instances)+len(got.Findings)+len(got.Truncated) > 0 {
		t.Errorf("the owner sees %+v", got)
	}
	if got := listOf(k, "other").Unreached; got != nil {
		t.Errorf("a team without a rule sees %+v", got)
	}
	if got := listOf(k); len(got.Findings) > 0 || len(got.Unreached) != 2 {
		t.Errorf("an administrator sees %+v and %+v", got.Findings, got.Unreached)
	}
}

func TestAReportToADifferentNodeEndsAClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first, second := alone(), alone()
		first.cfg.Ask = func(_ context.Context, r Request) ([]Response, []string) {
			return []Response{first.Respond(r), second.Respond(r)}, nil
		}
		claim(first, "bank/web", "a", "refused", "https://shop/orders")
		time.Sleep(time.Second)
		claim(second, "bank/web", "a", "", "")
		if got := listOf(first, "shop").Unreached; got != nil {
			t.Errorf("the owner sees %+v", got)
		}
	})
}
