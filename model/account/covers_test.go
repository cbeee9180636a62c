package account_test

import (
	"testing"

	"jeton/model/account"
)

func TestARoleCoversOnlyWhatItCertainlyGrants(t *testing.T) {
	index := func(names, privileges, more string) string {
		return `{"indices":[{"names":[` + names + `],"privileges":[` + privileges + `]` + more + `}]}`
	}
	application := func(name, privileges, resources string) string {
		return `{"applications":[{"application":"` + name + `","privileges":[` + privileges + `],"resources":[` + resources + `]}]}`
	}
	team := func(names, roles string) string {
		return `{"global":{"service_account":{"manage":{"names":[` + names + `],"roles":[` + roles + `]}}}}`
	}
	logs := index(`"logs-*"`, `"read"`, "")
	// In each row, the first role grants more than the second.
	for _, roles := range [][2]string{
		{`{"cluster":["monitor"]}`, `{"description":"nothing"}`},
		{`{"cluster":["all"]}`, `{"cluster":["monitor","manage_security"]}`},
		{`{"cluster":["manage","manage_security"]}`, `{"cluster":["manage"]}`},
		{`{"run_as":["*"]}`, `{"run_as":["ann"]}`},
		{index(`"*"`, `"read"`, ""), logs},
		{index(`"logs-*"`, `"all"`, ""), logs},
		{index(`"logs-*"`, `"read"`, `,"allow_restricted_indices":true`), logs},
		{logs, index(`"logs-*"`, `"read"`, `,"query":"{\"term\":{\"team\":\"a\"}}"`)},
		{logs, index(`"logs-*"`, `"read"`, `,"field_security":{"grant":["*"],"except":["secret"]}`)},
		{application("shop", `"read","write"`, `"a"`), application("shop", `"read"`, `"a"`)},
		{application("sho*", `"*"`, `"*"`), application("shop", `"read"`, `"a"`)},
		{application("shop", `"data:*"`, `"a"`), application("shop", `"data:read"`, `"a"`)},
		{team(`"*/*"`, `"a"`), team(`"shop/*"`, `"a"`)},
		{team(`"shop/*"`, `"a","b"`), team(`"shop/*"`, `"a"`)},
		{`{"remote_cluster":[{"clusters":["*"],"privileges":["monitor_stats"]}]}`, `{"remote_cluster":[{"clusters":["a"],"privileges":["monitor_stats"]}]}`},
		{`{"remote_indices":[{"clusters":["*"],"names":["a"],"privileges":["read"]}]}`, `{"remote_indices":[{"clusters":["a"],"names":["a"],"privileges":["read"]}]}`},
	} {
		wide, narrow, w := parse(t, roles[0]), parse(t, roles[1]), account.NewWork(t.Context())
		if !w.Covers(wide, narrow) || !w.Covers(narrow, narrow) {
			t.Errorf("%s does not cover %s", roles[0], roles[1])
		}
		if w.Covers(narrow, wide) {
			t.Errorf("%s covers %s", roles[1], roles[0])
		}
	}
	// The name of a privilege can stand for any action.
	if account.NewWork(t.Context()).Covers(parse(t, application("shop", `"r*"`, `"a"`)), parse(t, application("shop", `"read"`, `"a"`))) {
		t.Error("a pattern of actions covers the name of a privilege")
	}
}
