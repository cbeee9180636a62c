package main

import (
	"strings"
	"testing"
)

func TestATeamSeesItsBudgetAndIsWarnedBeforeItIsRefused(t *testing.T) {
	admin := newOperator(t)
	admin.must("role", "create", "shop-admin", "--manage", "shop/*")
	admin.must("user", "create", "ann", "--role", "shop-admin")
	admin.must("account", "create", "billing/api")
	if status := admin.must("status"); strings.Contains(status, "budget") {
		t.Errorf("a new cluster needs no advice:\n%s", status)
	}
	admin.must("settings", "set", "namespace.budget=1kb")

	ann := admin
	ann.env = append(admin.env[:2:2], "JETON_USER=ann", "JETON_PASSWORD=a-new-password")
	ann.must("account", "create", "shop/api")
	ann.must("token", "create", "shop/api", "a")
	if shown := ann.must("budget"); !strings.Contains(shown, "of 1kb (81%)") || strings.Contains(shown, "billing") {
		t.Error(shown)
	}
	if status := admin.must("status"); !strings.Contains(status, "the namespace [shop] uses 81% of its budget") {
		t.Error(status)
	}
	ann.run("token", "create", "shop/api", "b").expect(t, exitFailed, "", "raise the cluster setting [namespace.budget]")
	ann.must("token", "rotate", "shop/api", "a")
}
