package service

import (
	"encoding/json"
	"strings"
	"testing"
)

func valid(t *testing.T, text string) Service {
	t.Helper()
	s := Service{Mode: Enforce}
	if err := json.Unmarshal([]byte(text), &s); err != nil || s.CheckForm("") != nil {
		t.Fatalf("%s: %v, %q", text, err, s.CheckForm(""))
	}
	return s
}

func TestEveryWayToOpenAServiceIsRecognized(t *testing.T) {
	for text, want := range map[string]bool{
		`{"mode":"observe"}`:          true,
		`{"public":["/healthz","/"]}`: true,
		`{"public":["/*"]}`:           true,
		`{"public":["/*/"]}`:          true,
		`{"public":["/*/*"]}`:         true,
		`{"url":"https://a.example/shop/","public":["/%73hop"]}`:      true,
		`{"url":"https://a.example/shop/v1","public":["/shop"]}`:      true,
		`{"url":"https://a.example/shop","public":["/shop/*"]}`:       true,
		`{"url":"https://a.example/shop","public":["/shop/healthz"]}`: false,
		`{"url":"https://a.example/shop","public":["/shop-docs"]}`:    false,
		`{"public":["/healthz","/*/healthz","/docs/*"]}`:              false,
		`{}`: false,
	} {
		s := valid(t, text)
		if warned := strings.Contains(strings.Join(ChangeWarnings(nil, s), "\n"), "not protected"); Unprotected(s) != want || warned != want {
			t.Errorf("%s: unprotected is %t, and warned is %t", text, Unprotected(s), warned)
		}
	}
}

func TestAChangeThatTakesProtectionAwayGetsOneWarning(t *testing.T) {
	const before = `{"url":"https://a.example","upstream":"https://10.0.0.1","public":["/docs"],
		"allow":{"web":{"accounts":["shop/web"],"roles":["clerk"],"methods":["GET"],"paths":["/orders"]}}}`
	for _, c := range []struct{ from, to, want string }{
		{`"/docs"`, `"/docs/v1"`, ""},
		{`"GET"`, `"GET","POST"`, ""},
		{`"allow":{`, `"allow":{"new":{"accounts":["bank/*"]},`, ""},
		{`"/docs"`, `"/docs","/admin"`, "[/admin] becomes public"},
		{`"/docs"`, `"/"`, "not protected"},
		{`,"paths":["/orders"]`, ``, "no longer limited by [paths]"},
		{`"/orders"`, `"/*"`, "no longer limited by [paths]"},
		{`"/orders"`, `"/docs/internal"`, "does not protect [/docs/internal]"},
		{`"methods":["GET"],`, ``, "no longer limited by [methods]"},
		{`"roles":["clerk"],`, ``, "no longer limited by [roles]"},
		{`"shop/web"`, `"*/*"`, "no longer limited by [accounts]"},
		{`"allow":{`, `"allow":{"new":{"accounts":["*/*"]},`, "every account of every team"},
		{`"allow":{`, `"allow":{"deny-bank":{"accounts":["bank/*"]},`, "whatever its name says"},
		{`"url":"https://a.example",`, ``, "no longer bound"},
		{`https://a.`, `http://a.`, "[url] no longer has TLS"},
		{`https://10`, `http://10`, "[upstream] no longer has TLS"},
		{`{`, `{"forward_keys":true,`, "imported keys"},
		{`{`, `{"cors_preflight":true,`, "preflight"},
		{`{`, `{"token_header":"X-API-Key",`, ""},
	} {
		got := ChangeWarnings(new(valid(t, before)), valid(t, strings.Replace(before, c.from, c.to, 1)))
		if len(got) != min(len(c.want), 1) || !strings.Contains(strings.Join(got, ""), c.want) {
			t.Errorf("%s to %s: %q, want %q", c.from, c.to, got, c.want)
		}
	}
}

func TestEachForeignValueGetsAWarningUpToALimit(t *testing.T) {
	s := valid(t, `{"public":["/healthz$"],"allow":{"a":{"accounts":["shop/.*"],"roles":["!admin"],"methods":["ALL"],"paths":["/a/<id>","/b/[id]"]}}}`)
	if got := Warnings(s); len(got) != 6 {
		t.Errorf("%q", got)
	}
	if got := Warnings(valid(t, `{"public":[`+strings.Repeat(`"/a/<id>",`, 100)+`"/b"]}`)); len(got) != maxWarnings+1 {
		t.Errorf("%d warnings", len(got))
	}
}

func TestAValueThatLooksLikeACredentialIsNotTakenForAPattern(t *testing.T) {
	secret := "AQEB" + strings.Repeat("x", 52)
	for _, messages := range [][]string{
		Warnings(valid(t, `{"public":["/files/`+secret+`"]}`)),
		Warnings(valid(t, `{"allow":{"a":{"accounts":["*/*"],"paths":["/files/`+secret+`"]}}}`)),
	} {
		got := strings.Join(messages, "\n")
		if !strings.Contains(got, "looks like a credential") || strings.Contains(got, secret) || strings.Contains(got, "matches nothing") {
			t.Errorf("%q", got)
		}
	}
}

func TestTheRefusalOfAnInvalidPathNeitherRepeatsNorMisreadsASecret(t *testing.T) {
	token := "AQEB" + strings.Repeat("x", 52)
	for path, ending := range map[string]string{
		"/files?key=" + token:     `?, #, ; or \`,
		"/files?password=hunter2": `?, #, ; or \`,
		"!/files/" + token:        "so list only what is allowed",
	} {
		got := strings.Join(Service{Mode: Enforce, Public: []string{path}}.CheckForm(""), "\n")
		if !strings.HasSuffix(got, ending) || strings.Contains(got, token) || strings.Contains(got, "hunter2") {
			t.Errorf("%.20s: %q", path, got)
		}
	}
}
