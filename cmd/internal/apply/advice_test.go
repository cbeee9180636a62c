package apply

import (
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func withRule(line string) string {
	return "services:\n  shop/orders:\n    allow:\n      web:\n        accounts: [shop/web]\n        " + line + "\n"
}

func TestNoAdviceTurnsADenialIntoAGrant(t *testing.T) {
	for _, text := range []string{
		withRule("notPaths: [/admin]"), withRule("not_methods: [DELETE]"), withRule("notaccounts: [a/b]"), withRule("no-roles: [a]"),
		withRule(`"!paths": [/admin]`), withRule("pathsNot: [/admin]"), withRule("except: [/admin]"), withRule("excludePaths: [/admin]"),
		withRule("action: DENY"), withRule("paths: {not: /admin}"),
		"services: {a/b: {disallow: {}}}", "services: {a/b: {deny: {}}}", "services: {a/b: {nonpublic: [/admin]}}",
		"accounts: {a/b: {notRoles: [admin]}}", "accounts: {a/b: {trusts: {c: {not_claims: {ref: main}}}}}", "roles: {a: {no_cluster: [all]}}",
	} {
		if _, err := Read(filesOf(text)); err == nil || !strings.Contains(err.Error(), "no negations") || strings.Contains(err.Error(), "did you mean") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestAdviceFitsTheMistake(t *testing.T) {
	for text, want := range map[string]string{
		withRule("path: [/a]"):               `did you mean "paths"?`,
		"services: {a/b: {discription: x}}":  `did you mean "description"?`,
		"accounts: {a/b: {disabled: true}}":  "`enabled: false`",
		withRule("methods: GET, POST"):       "such as [GET, POST]",
		withRule("paths: {prefix: /a}"):      "such as [/orders, /carts]",
		withRule("paths: [/orders/{id}]"):    ":6: the line has { or [ inside a value of a list: write *",
		withRule("paths: [/a, /b/[0-9]+/c]"): "write *",
		withRule("paths: [/v{n}/a]"):         "write *",
	} {
		_, err := Read(filesOf(text))
		testkit.WantError(t, err, want)
	}
}

func TestAPlanSaysThatAnOpenServiceIsNotProtected(t *testing.T) {
	const file = "services:\n  a/b:\n    public: [/*]\n"
	if plan := NewPlan(mustRead(t, file), clusterWith(t, "services: {a/b: {}}"), false); !strings.Contains(plan.String(), "NOT PROTECTED") {
		t.Error(plan)
	}
	plan := NewPlan(mustRead(t, file), clusterWith(t, file), false)
	if len(plan.Warnings) != 1 || !strings.Contains(plan.Warnings[0], ":3: service a/b: this service is not protected") {
		t.Errorf("%q", plan.Warnings)
	}
}
