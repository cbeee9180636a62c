package protect

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"reflect"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testissuer"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/store/oauth"
	"jeton/store/tokens"
)

// calling sends GET /, and returns the caller that the service learns, "nobody", 401 or 403.
func (n *node) calling(name, authorization string) string {
	p, err := n.CheckService(n.World.T.Context(), ServiceRequest{
		Service: name, Request: service.Request{Method: "GET", Target: "/"}, Authorizations: []string{authorization},
	})
	switch _, forbidden := errors.AsType[*auth.PermissionError](err); {
	case forbidden:
		return "403"
	case auth.IsRefusal(err):
		return "401"
	case err != nil:
		return err.Error()
	case p.Caller.Username == "":
		return "nobody"
	}
	return p.Caller.Username
}

func (n *node) expectCall(name, authorization, want string) {
	n.World.T.Helper()
	if got := n.calling(name, authorization); got != want {
		n.World.T.Errorf("%s: %s, want %s", name, got, want)
	}
}

func TestAServiceAdmitsOnlyTheAccountsOfItsRules(t *testing.T) {
	n := protected(storetest.NarrowNode(t))
	full, narrow := storetest.Presented(n.CreateOwn("full", tokens.TokenOptions{})), storetest.Presented(n.CreateOwn("narrow", tokens.TokenOptions{Roles: []string{"read"}}))
	n.User("ann", "write")
	n.expectCall(storetest.OrdersName, full, "403")
	n.expectCall(storetest.OrdersName, "", "401")
	n.PutService(storetest.OrdersName, `{}`)
	n.expectCall(storetest.OrdersName, full, "403")

	n.PutService(storetest.OrdersName, `{"allow": {"writers": {"roles": ["write"]}}}`)
	n.expectCall(storetest.OrdersName, full, "apps/worker")
	n.expectCall(storetest.OrdersName, narrow, "403")
	n.expectCall(storetest.OrdersName, storetest.Basic("ann", "secret of ann"), "403")
	n.expectCall(storetest.OrdersName, storetest.AccessOf(n.StoreAccessToken(n.Native("ann"))), "403")
	n.Propose(&fsm.DeleteRole{Name: "write"})
	n.expectCall(storetest.OrdersName, full, "403")

	n.StoreService(storetest.OrdersName, `{"public": ["/"], "allow": {"all": {"accounts": ["*/*"]}}}`)
	for _, authorization := range []string{"", "Bearer wrong", full} {
		n.expectCall(storetest.OrdersName, authorization, "nobody")
	}
}

func TestANodeThatIsBehindCatchesUpBeforeItDecidesAboutAService(t *testing.T) {
	unprotected := storetest.TokenNodes(t, 2)
	nodes := []*node{protected(unprotected[0]), protected(unprotected[1])}
	leader, behind := nodes[0], nodes[1]
	leader.PutWorker(true)
	worker := storetest.Presented(leader.CreateOwn("", tokens.TokenOptions{}))
	behind.Log.WithoutLease = true
	for _, step := range []struct{ settings, authorization, want string }{
		{`{"mode": "observe"}`, "", "nobody"},
		{`{}`, "", "401"},
		{`{"allow": {"r": {"accounts": ["apps/*"]}}}`, worker, "apps/worker"},
		{`{"mode": "observe"}`, worker, "nobody"},
		{`{}`, "Bearer " + storetest.OldKey, "401"},
		{`{"mode": "observe", "public": ["/docs"]}`, "", "nobody"},
	} {
		leader.PutService(storetest.OrdersName, step.settings)
		behind.expectCall(storetest.OrdersName, step.authorization, step.want)
	}
	behind.Log.Failure = auth.ErrNoLeader
	behind.expectCall(storetest.OrdersName, "", auth.ErrNoLeader.Error())
}

func TestAnObservedServiceTakesOldKeysWithoutAskingTheLeader(t *testing.T) {
	n := protected(storetest.WithAccounts(t, "apps/worker"))
	storetest.ExpectImport(t, n.Node, storetest.Elastic, "1 0 0", storetest.KeyOf("apps/worker", "old", storetest.OldKey))
	n.PutService(storetest.OrdersName, `{"mode": "observe", "allow": {"r": {"accounts": ["apps/worker"]}}}`)
	foreign := testissuer.Offline("https://login.example", "ES256")
	old := []string{"", "Bearer " + storetest.OldKey + "x", "Token " + storetest.OldKey + "x", storetest.OldKey + "x", storetest.Basic("legacy", storetest.OldKey+"x"), "Bearer " + foreign.Sign(foreign.GitHub("orders"))}
	n.Log.Failure = auth.ErrNoLeader // the lease still holds
	for range 200 {                  // more than make a flood
		for _, authorization := range old {
			n.expectCall(storetest.OrdersName, authorization, "nobody")
		}
	}
	if n.Replica.Flooded() {
		t.Error("the old keys count as guesses")
	}
	n.expectCall(storetest.OrdersName, "Bearer "+storetest.OldKey, "apps/worker")
	n.Log.Failure = nil
	n.expectCall(storetest.OrdersName, "Bearer "+n.CreateToken("other").Encode(), "nobody")
}

func TestAServiceGetsOldKeysButNoCredentialOfJeton(t *testing.T) {
	p := storetest.GitHub(t)
	n := protected(p.Node)
	p.Trust(fsm.Trust{}, "iss="+p.URL)
	n.User("ann")
	storetest.ExpectImport(t, n.Node, storetest.Elastic, "1 0 0", storetest.KeyOf("apps/deploy", "old", storetest.OldKey))
	jwt, deleted := p.SignNow(p.Job()), n.CreateToken("deleted")
	n.Propose(&fsm.DeleteServiceToken{Account: storetest.Fleet, Name: "deleted"})
	refreshable := n.Grant(storetest.Elastic, storetest.PasswordGrant("ann"))
	foreign := testissuer.Offline("https://login.example", "ES256")
	encoded := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

	forwarded := func(header string) bool {
		inHeader, err1 := n.CheckService(t.Context(), ServiceRequest{Service: storetest.OrdersName, Authorizations: []string{header}})
		inKey, err2 := n.CheckService(t.Context(), ServiceRequest{Service: storetest.OrdersName, Authorizations: []string{"Bearer " + jwt}, Keys: []string{header}})
		if err := errors.Join(err1, err2); err != nil || inHeader.Authorization != inKey.Key || inKey.Authorization != "" {
			t.Fatalf("%q, %q and %q, %v", inHeader.Authorization, inKey.Key, inKey.Authorization, err)
		}
		return inKey.Key == header
	}
	n.PutService(storetest.OrdersName, `{"mode": "observe"}`)
	if forwarded("Bearer " + storetest.OldKey) {
		t.Error("a key is forwarded without forward_keys")
	}
	n.PutService(storetest.OrdersName, `{"mode": "observe", "forward_keys": true}`)
	for name, c := range map[string]struct {
		value string
		want  bool
	}{
		"an imported key": {storetest.OldKey, true}, "an unknown key": {"AQEfGh+unknown/key==", true}, "a foreign JWT": {foreign.Sign(foreign.GitHub("orders")), true},
		"a long key":      {strings.Repeat("k", 16<<10), true},
		"a service token": {n.CreateToken("valid").Encode(), false}, "a deleted token": {deleted.Encode(), false}, "a workload's JWT": {jwt, false},
		"an access token": {refreshable.AccessToken, false}, "a refresh token": {refreshable.RefreshToken, false},
	} {
		for i, header := range []string{
			c.value, "Bearer " + c.value, "bearer  " + c.value, "Bearer\t" + c.value, "Bearer Bearer " + c.value, "ApiKey " + c.value, "Token token=" + c.value,
			`Token a="b", token="` + c.value + `"`, "me:" + c.value, "Bearer " + url.QueryEscape(c.value), storetest.Basic("me", c.value), storetest.Basic(c.value, ""),
			storetest.Basic(c.value, "x-oauth-basic"), "Basic " + encoded(c.value), "ApiKey " + encoded("id:"+c.value), "Basic " + c.value,
		} {
			if forwarded(header) != c.want {
				t.Errorf("%s in form %d: forwarded is %t", name, i, !c.want)
			}
		}
	}
	for _, user := range []string{"ann", auth.ReservedUser, "legacy"} {
		pair := user + ":any password"
		for i, header := range []string{pair, "Basic " + pair, "Basic " + encoded(pair), "BASIC  " + strings.TrimRight(encoded(pair), "="), "ApiKey " + encoded(pair)} {
			if got := forwarded(header); got != (user == "legacy") {
				t.Errorf("the password of %s in form %d: forwarded is %t", user, i, got)
			}
		}
	}

	n.PutService(storetest.OrdersName, `{"forward_keys": true, "allow": {"r": {"accounts": ["apps/deploy"]}}}`)
	if got, err := n.CheckService(t.Context(), ServiceRequest{Service: storetest.OrdersName, Keys: []string{storetest.OldKey}}); got.Key != storetest.OldKey || got.Caller.Username != "apps/deploy" {
		t.Errorf("in mode enforce: %+v, %v", got, err)
	}
	n.expectCall(storetest.OrdersName, "Bearer unknown", "401")
}

func TestTheRulesChooseAmongTheTrustsThatAJWTMatches(t *testing.T) {
	p := storetest.GitHub(t)
	n := protected(p.Node)
	p.Account("ads/squatter", false)
	p.Trust(fsm.Trust{}, "iss="+p.URL)
	p.Trust(fsm.Trust{Account: "ads/squatter", Roles: []string{"read"}}, "iss="+p.URL)
	for rule, want := range map[string]string{
		`"accounts": ["apps/*"]`: "apps/deploy",
		`"accounts": ["ads/*"]`:  "ads/squatter",
		`"roles": ["write"]`:     "apps/deploy",
		`"accounts": ["*/*"]`:    "401",
	} {
		n.PutService(storetest.OrdersName, `{"allow": {"r": {`+rule+`}}}`)
		n.expectCall(storetest.OrdersName, "Bearer "+p.SignNow(p.Job()), want)
	}
}

func TestATeamChangesTheRulesOfItsServicesButNotTheirAddresses(t *testing.T) {
	n, ann := shop(t)
	const addresses = `"url": "https://orders.example", "upstream": "http://127.0.0.1:8080", "forward_keys": true`
	n.PutService(storetest.OrdersName, `{`+addresses+`}`)
	for _, c := range []struct{ name, settings, refusal string }{
		{"shop/new", `{"allow": {"r": {"accounts": ["billing/*"], "roles": ["billing-read"]}}}`, ""},
		{storetest.OrdersName, `{"mode": "observe", "public": ["/docs"], ` + addresses + `}`, ""},
		{"billing/api", `{}`, "is not delegated"},
		{"shop/other", `{"url": "https://billing.example"}`, "[url]"},
		{"shop/new", `{"upstream": "http://billing:80"}`, "[upstream]"},
		{"shop/new", `{"forward_keys": true}`, "[forward_keys]"},
		{storetest.OrdersName, `{}`, "[url, upstream, forward_keys]"},
	} {
		v := n.DryRun(ann).Put(t.Context(), resource.Services, resource.Services.Split(c.name), storetest.ServiceSettings(t, c.settings))
		for _, err := range []error{errors.Join(v.Err, v.Denied), n.ServiceAs(ann, c.name, c.settings)} {
			if c.refusal == "" {
				storetest.ExpectPermitted(t, err)
			} else {
				storetest.ExpectOutside(t, err, c.refusal)
			}
		}
	}
	n.PutService("billing/api", `{}`)
	if seen, err := n.Records(t.Context(), ann, resource.Services, nil); err != nil || len(seen) != 2 {
		t.Errorf("ann sees %v, %v", seen, err)
	}
	_, err := n.Delete(t.Context(), ann, resource.Services, resource.Name{"billing", "api"}, false)
	storetest.ExpectOutside(t, err, "is not delegated")

	// An administrator's change arrives between the team's check and its commit.
	for name, teams := range map[string]string{storetest.OrdersName: `{` + addresses + `}`, "shop/newer": `{}`} {
		n.World.BeforeCommit = func([]byte) {
			n.World.BeforeCommit = nil
			n.PutService(name, `{"upstream": "http://moved:80"}`)
		}
		storetest.ExpectOutside(t, n.ServiceAs(ann, name, teams), "upstream")
	}
}

func TestTwoServicesCannotHaveOneURL(t *testing.T) {
	n := oneNode(t)
	taken := &auth.ArgumentError{Reason: "another service has the same [url]: change or delete that one first"}
	n.World.BeforeCommit = func([]byte) {
		n.World.BeforeCommit = nil
		n.PutService(storetest.OrdersName, `{"url": "https://orders.example"}`)
	}
	const respelled = `{"url": "https://ORDERS.example:443/"}`
	storetest.ExpectError(t, n.ServiceAs(storetest.Elastic, "ads/copy", respelled), taken)
	storetest.ExpectError(t, n.DryRun(storetest.Elastic).Put(t.Context(), resource.Services, resource.Name{"ads", "copy"}, storetest.ServiceSettings(t, respelled)).Err, taken)
	n.PutService(storetest.OrdersName, respelled)
	n.PutService(storetest.OrdersName, `{}`)
	n.PutService("ads/copy", respelled)
}

func TestAServicesURLBindsATokenLikeAListedAudience(t *testing.T) {
	n := protected(storetest.NarrowNode(t))
	const ordersURL, billingURL, listed = "https://orders.example", "https://billing.example", "urn:listed"
	for name, address := range map[string]string{storetest.OrdersName: ordersURL, "shop/billing": billingURL, "shop/plain": ""} {
		n.PutService(name, `{"url": "`+address+`", "allow": {"all": {"accounts": ["*/*"]}}}`)
	}
	worker := n.WorkerWithRoles(nil)
	// expect lists where a token for the audiences is valid, after the aud that its client is told.
	expect := func(want string, audiences ...string) {
		t.Helper()
		issued := n.LimitedAccess(worker, oauth.AccessRequest{Audiences: audiences})
		got := fmt.Sprint(issued.Authentication.Audiences)
		if who, err := n.Authenticate(t.Context(), storetest.AccessOf(issued), ""); err == nil && who.May("cluster:monitor/main") {
			got += " API"
		}
		who, active := n.Introspect(issued.AccessToken)
		if !active || !reflect.DeepEqual(who.Audiences, issued.Authentication.Audiences) {
			t.Errorf("%v: introspection has %v", audiences, who.Audiences)
		}
		for _, name := range []string{storetest.OrdersName, "shop/billing", "shop/plain"} {
			if n.calling(name, storetest.AccessOf(issued)) == "apps/worker" {
				got += " " + name
			}
		}
		for _, audience := range []string{"", ordersURL, billingURL, listed} {
			want := storetest.Requires(auth.RequireAccount, "*")
			if want.Audience = audience; n.passes(who, want) {
				got += " audience=" + strings.TrimPrefix(audience, "https://")
			}
		}
		if got != want {
			t.Errorf("%v:\n got %s\nwant %s", audiences, got, want)
		}
	}
	const everywhere = "[] API shop/orders shop/billing shop/plain audience= audience=orders.example audience=billing.example audience=urn:listed"
	expect(everywhere, "")
	expect("[https://orders.example] shop/orders audience=orders.example", ordersURL)
	expect("[https://Orders.example/ https://orders.example] shop/orders audience=orders.example", ordersURL, "https://Orders.example/")

	n.Propose(&fsm.PutSettings{Audiences: &[]string{billingURL, listed}})
	expect("[https://orders.example] shop/orders audience=orders.example", ordersURL)
	expect("[https://billing.example] shop/billing audience=billing.example", billingURL)
	expect("[https://orders.example urn:listed] shop/orders audience=orders.example audience=urn:listed", listed, ordersURL)
	_, err := n.CreateAccessTokenFor(t.Context(), worker, oauth.AccessRequest{Audiences: []string{ordersURL, "unknown"}})
	storetest.ExpectCode(t, err, "invalid_target", "the url of a service")
}

func TestAnExplanationRevealsNoMoreThanACall(t *testing.T) {
	n, ann := shop(t)
	n.StoreRole("billing-admin", storetest.Delegating(`"billing/*"`, ``))
	bob := n.User("bob", "billing-admin")
	storetest.ExpectPermitted(t, n.PutAs(storetest.Elastic, "billing/reader", "billing-read"), n.PutAs(storetest.Elastic, "billing/plain"))
	n.PutService(storetest.OrdersName, `{"allow": {"readers": {"roles": ["billing-read"]}, "secret": {"accounts": ["ads/*"]}}}`)
	explain := func(who auth.Identity, name string, q service.Question, want string) string {
		t.Helper()
		e, err := n.ExplainService(t.Context(), who, name, q)
		got := fmt.Sprint(e, err)
		if !strings.Contains(got, want) {
			t.Errorf("%s about %+v: %s, want %s", who.Username, q, got, want)
		}
		return strings.ReplaceAll(got, q.Account, "")
	}
	reader, plain, missing := service.Question{Account: "billing/reader"}, service.Question{Account: "billing/plain"}, service.Question{Account: "billing/missing"}
	explain(storetest.Elastic, storetest.OrdersName, reader, "{allowed readers")
	explain(storetest.Elastic, storetest.OrdersName, service.Question{Account: "billing/reader", Roles: []string{}}, "needs one of the roles [billing-read], and the credential has []")
	explain(storetest.Elastic, storetest.OrdersName, service.Question{Account: "ads/missing"}, "{refused  false [The account [ads/missing] does not exist")
	explain(storetest.Elastic, storetest.OrdersName, service.Question{}, "{refused  false [The path is not public")
	explain(storetest.Elastic, storetest.OrdersName, service.Question{Account: "web"}, "NAMESPACE/SERVICE")

	// The owner cannot tell another team's accounts apart.
	if one := explain(ann, storetest.OrdersName, reader, "{unknown"); one != explain(ann, storetest.OrdersName, plain, "") || one != explain(ann, storetest.OrdersName, missing, "") {
		t.Error("the owner learns about the accounts of another team")
	}
	explain(ann, storetest.OrdersName, service.Question{Account: "billing/missing", Roles: []string{"billing-read"}}, "{allowed readers")
	explain(ann, "shop/missing", reader, (&auth.NotFoundError{Kind: "service", Name: "shop/missing"}).Error())

	// The caller's team sees only the rules that name its account.
	explain(bob, storetest.OrdersName, reader, "{allowed readers")
	if explain(bob, storetest.OrdersName, plain, "{refused  false [No rule names") != explain(bob, "shop/missing", plain, "") {
		t.Error("the caller's team learns about the service")
	}
	for _, q := range []service.Question{{}, {Account: "ads/api"}} {
		_, err := n.ExplainService(t.Context(), bob, storetest.OrdersName, q)
		storetest.ExpectOutside(t, err, "is not delegated")
	}
}
