package gateway

import (
	"errors"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestAnInvalidRequirementIsRefused(t *testing.T) {
	for query, want := range map[string]string{
		"":                             "states no requirement",
		"users=true&audience=urn:a":    "states no requirement",
		"role=a&secret=hunter2":        "must begin with",
		"role=a;users=true":            "invalid escape",
		"role=100%":                    "invalid escape",
		"role=":                        "role=NAME",
		"role=,a":                      "role=NAME",
		"role=a,,b":                    "role=NAME",
		`role=a\,,`:                    "role=NAME",
		"privilege=hunter2":            "APPLICATION:PRIVILEGE",
		"role=a&users=hunter2":         "true or false",
		"role=a&challenge=bearer":      "challenge=basic",
		"role=a&audience=":             "audience=URI",
		"role=a&audience=x&audience=y": "repeats audience",
	} {
		if _, err := ParseRequirement(query); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v", query, err)
		}
	}
}

// A list that has always admitted its first account must go on doing so.
func TestOnlyVetRefusesAValueThatNobodyMatches(t *testing.T) {
	r, err := ParseRequirement("account=apps/ci,%20apps/cron")
	if _, refused := errors.AsType[*RequirementError](r.Vet()); err != nil || !refused {
		t.Errorf("%v, then %v", err, r.Vet())
	}
}

func FuzzParseAgreesWithTheStandardLibrary(f *testing.F) {
	for _, query := range []string{"role=a+b,c%2Cd&&users=true", `%72ole=a\,&role=\,b&audience=https://a.example/?x%3D1`, "account=*&challenge=basic"} {
		f.Add(query)
	}
	f.Fuzz(func(t *testing.T, query string) {
		r, err := ParseRequirement(query)
		if err != nil {
			return
		}
		got := url.Values{}
		for _, p := range r {
			got.Add(p.Name, p.Value)
			if p.IsCondition() && slices.Contains(p.Values(), "") {
				t.Errorf("%q has an empty value", p)
			}
		}
		for _, text := range []string{query, r.String()} {
			if want, err := url.ParseQuery(text); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: %v, want %v, %v", text, got, want, err)
			}
		}
	})
}
