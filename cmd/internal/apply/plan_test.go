package apply

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"jeton/client"
	"jeton/internal/text/safetext"
	"jeton/model/account"
)

// clusterWith returns the records of a cluster to which the text was applied.
func clusterWith(t *testing.T, text string) (c client.Configuration) {
	t.Helper()
	for id, r := range mustRead(t, text).records {
		c.Records = append(c.Records, client.Record{Kind: id.Kind, Name: id.Name, Body: r.body})
	}
	return c
}

func TestThePlanShowsWhatChanges(t *testing.T) {
	changed := strings.NewReplacer(
		"refs/heads/main", "refs/tags/*", "enabled: false", "enabled: true\n  shop/new: {description: \"a\\eb\"}", "[shop-write, shop-read]", "shop-read",
	).Replace(sample(t))
	want := `~ account shop/api
    roles: ["shop-read","shop-write"] -> ["shop-read"]
~ account shop/legacy (ENABLES it: its tokens and trusts work again)
    enabled: false -> true
+ account shop/new
    description: "a\u001bb"
    roles: []
~ trust shop/api/main (revokes the access tokens obtained through it)
    claims.ref: "refs/heads/main" -> "refs/tags/*"

Plan: 1 to create, 3 to update, 0 to delete.
`
	if got := NewPlan(mustRead(t, changed), clusterWith(t, sample(t)), false).String(); got != want {
		t.Errorf("got\n%s", got)
	}
}

func TestWhatIsDeletedAndInWhichOrder(t *testing.T) {
	actual := clusterWith(t, `
roles: {shop: {}}
issuers: {shop: {}}
accounts:
  shop/a: {trusts: {t: {}}}
  shop/b: {trusts: {t: {}}}
  shopping/c: {trusts: {t: {}}}`)
	for _, c := range []struct {
		text, caller string
		prune        bool
		want         []string
	}{
		{text: "accounts: {}", prune: true},
		{text: "roles: {shop: {}}", prune: true},
		{text: "accounts: {shop/a: {}}"},
		{text: "accounts: {shop/a: {trusts: {}}}", want: []string{"delete trust shop/a/t"}},
		{text: "accounts: {shop/a: {}}", prune: true, want: []string{"delete trust shop/a/t", "delete trust shop/b/t", "delete account shop/b"}},
		{text: "accounts: {shop/a: {roles: x, trusts: {u: {}}}}", prune: true, caller: "shop/a", want: []string{
			"delete trust shop/b/t", "delete account shop/b", "update account shop/a", "create trust shop/a/u", "delete trust shop/a/t",
		}},
	} {
		actual.Account = c.caller
		var got []string
		for _, s := range NewPlan(mustRead(t, c.text), actual, c.prune).Steps {
			got = append(got, string(s.Action)+" "+s.String())
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s, prune %v: %q", c.text, c.prune, got)
		}
	}
}

func TestAnExportAppliesWithoutAChange(t *testing.T) {
	traps := rapid.SampledFrom([]string{
		"no", "Null", "~", "042", "1e3", "<<", "*", "a: b", "a #b", "a:", "a, b", "- a", "“a”", "a ", "a\n", "2024-01-02", "\u00a0a: \u00a0", "\u202e", "\U000e0041",
		"\ufeffa", "a\u0085b", "-----BEGIN CERTIFICATE-----\nAB==\n-----END CERTIFICATE-----\n", strings.Repeat("long ", 40) + "\u00a0x",
	})
	texts := rapid.OneOf(traps, rapid.StringN(0, 20, -1))
	numbers := rapid.SampledFrom([]json.Number{"1.0", "-0", "-0.0", "1e3", "1E-7", "1e20", "0.1", "9007199254740993", "18446744073709551615", "123456789012345678901234"})
	rapid.Check(t, func(t *rapid.T) {
		text := func() string { return texts.Draw(t, "text") }
		var actual client.Configuration
		add := func(kind Kind, name string, body any) {
			actual.Records = append(actual.Records, client.Record{Kind: kind, Name: name, Body: json.RawMessage(compact(body))})
		}
		add(Role, "042", account.Descriptor{Description: text(), Metadata: object{"k": object{text(): []any{text(), numbers.Draw(t, "number"), nil, true, object{}}}}})
		add(Role, "null", account.Descriptor{Global: account.Delegation{Names: []string{"shop/*"}}.Global()})
		add(Issuer, "no", object{"ca": text(), "jwks": object{"keys": []any{object{"kid": text()}}}})
		add(Account, "1/2", object{"roles": []string{text()}, "enabled": rapid.Bool().Draw(t, "enabled"), "description": text()})
		add(Trust, "1/2/all", object{"issuer": "no", "claims": object{text(): text()}, "single_use": false})
		add(Trust, "1/2/none", object{"issuer": "no", "roles": []string{}, "single_use": true})

		file, err := Export(actual, nil, "here")
		if err != nil || safetext.Lines(string(file)) != string(file) {
			t.Fatalf("%v\n%q", err, file)
		}
		w, err := Read(filesOf(string(file)))
		if err != nil {
			t.Fatalf("%v\n%s", err, file)
		}
		if plan := NewPlan(w, actual, true); len(plan.Steps) > 0 {
			t.Fatalf("%s\n%s", plan, file)
		}
	})
}

func TestATrustThatIsWithdrawnNeverAdmitsToAStrongerAccount(t *testing.T) {
	actual := clusterWith(t, "accounts: {shop/a: {enabled: false, roles: read, trusts: {old: {}}}}")
	for account, want := range map[string][]string{
		"{enabled: true, roles: read, trusts: {new: {}}}":              {"create trust", "delete trust", "update account"},
		"{enabled: true, roles: read, trusts: {old: {issuer: other}}}": {"update trust", "update account"},
		"{enabled: false, roles: [read, write], trusts: {}}":           {"delete trust", "update account"},
		// A delegate may change the trusts only after the account has lost a role that it cannot grant.
		"{enabled: false, roles: [], trusts: {old: {issuer: other}}}": {"update account", "update trust"},
	} {
		var got []string
		for _, s := range NewPlan(mustRead(t, "accounts: {shop/a: "+account+"}"), actual, false).Steps {
			got = append(got, string(s.Action)+" "+s.Kind)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q", account, got)
		}
	}
}
