package apply

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"jeton/client"
	"jeton/internal/testing/testkit"
	"jeton/model/resource"
)

// anySettings is the struct of the kinds that only these tests have.
type anySettings struct{}

func (anySettings) CheckForm(string) []string { return nil }

// addKinds adds zones, and badges that teams own and that refer to a zone.
func addKinds(t *testing.T) {
	before := resource.Kinds
	t.Cleanup(func() { resource.Kinds = before })
	zones := &resource.Kind{Name: "zone", Path: "/_jeton/zone/:name", Fields: []resource.Field{{Key: "url", Type: resource.Word}}}
	badges := &resource.Kind{Name: "badge", Path: "/_jeton/badge/:namespace/:name", Teams: true, Fields: []resource.Field{
		{Key: "zone", Type: resource.Word, Refers: zones, Revokes: "its passes"},
		{Key: "active", Type: resource.Bool, Default: "true"},
		{Key: "doors", Type: resource.Limit},
	}}
	zones.New = func() resource.Settings { return new(anySettings) }
	badges.New = zones.New
	resource.Kinds = append(slices.Clip(before), zones, badges)
}

const withBadges = `accounts:
  shop/a:
    roles: []
    trusts:
      t: {}
zones:
  east: {}
badges:
  bank/a: {}
  shop/a:
    zone: east
    doors: []
  shop/b:
    active: false
`

func TestANewKindIsPlannedFromItsRow(t *testing.T) {
	addKinds(t)
	w := mustRead(t, "badges: {shop/a: {zone: west, active: no, doors: []}, bank/a: {active: yes}}\nzones: {west: {url: x}}")
	plan := NewPlan(w, clusterWith(t, withBadges), true)
	const want = `+ zone west
    url: "x"
~ badge shop/a (revokes its passes)
    active: true -> false
    zone: "east" -> "west"
- badge shop/b

Plan: 1 to create, 1 to update, 1 to delete.
`
	if plan.String() != want || plan.Deletions() != "accounts (0), trusts (0) and badges (1)" {
		t.Errorf("got\n%s%s", plan, plan.Deletions())
	}
	if got := needs(plan.Steps[1].ID, plan.Steps[1].Body); !slices.Equal(got, []ID{{"zone", "west"}}) {
		t.Errorf("the badge needs %v", got)
	}
}

func TestAKindIsPrunedOnlyWhereTheFilesHaveIt(t *testing.T) {
	addKinds(t)
	for text, want := range map[string]string{
		"{badges: {}, zones: {}}":             "",
		"accounts: {shop/a: {trusts: {}}}":    "accounts (0) and trusts (1)",
		"badges: {bank/new: {}}":              "accounts (0), trusts (0) and badges (1)",
		"{zones: {west: {}}, roles: {r: {}}}": "",
	} {
		if got := NewPlan(mustRead(t, text), clusterWith(t, withBadges), true).Deletions(); got != want {
			t.Errorf("%s deletes %q", text, got)
		}
	}
	w := mustRead(t, "badges: {bank/new: {}}", "badges:\nzones: {}")
	testkit.WantError(t, w.checkPruning(NewPlan(w, clusterWith(t, withBadges), true), Found{}), "b.yml:1: badges has no value")
}

func TestANewKindIsExportedAndItsMistakesAreNamed(t *testing.T) {
	addKinds(t)
	actual := clusterWith(t, withBadges)
	if file, err := Export(actual, nil, "here"); err != nil || string(file) != withBadges {
		t.Errorf("%v\n%s", err, file)
	}
	if file, err := Export(actual, []string{"bank"}, "here"); err != nil || string(file) != "accounts: {}\nbadges:\n  bank/a: {}\n" {
		t.Errorf("%v\n%s", err, file)
	}
	for text, want := range map[string]string{
		"bagdes: {}":                 `did you mean "badges"?`,
		"badges: {a: {}}":            "the form NAMESPACE/NAME, such as apps/ci; if this is a key of a badge,",
		"badges: {a/b: {zon: east}}": `did you mean "zone"?`,
		"badges: {a/b: {doors: }}":   "write [] for no doors, or remove the line for all doors",
	} {
		_, err := Read(filesOf(text))
		testkit.WantError(t, err, want)
	}
}

func TestWhatALaterReleaseHasAddedIsNotLostSilently(t *testing.T) {
	actual := client.Configuration{Records: []client.Record{
		{Kind: Account, Name: "shop/a", Body: json.RawMessage(`{"roles":[],"networks":["10.0.0.0/8"]}`)},
		{Kind: "badge", Name: "shop/a", Body: json.RawMessage(`{}`)},
	}}
	plan := NewPlan(mustRead(t, "accounts: {shop/a: {}}"), actual, true)
	if len(plan.Steps) != 0 || len(plan.Warnings) != 1 || !strings.Contains(plan.Warnings[0], "does not know (networks)") {
		t.Errorf("%s%q", plan, plan.Warnings)
	}
	plan = NewPlan(mustRead(t, "accounts: {shop/a: {roles: read}}"), actual, true)
	if len(plan.Steps) != 1 || string(plan.Steps[0].Body) != `{"networks":["10.0.0.0/8"],"roles":["read"]}` {
		t.Errorf("%+v", plan.Steps)
	}
	file, err := Export(actual, nil, "here")
	if err != nil || !strings.HasPrefix(string(file), "# This file lacks records") {
		t.Errorf("%v\n%s", err, file)
	}
	_, err = Read(filesOf(string(file)))
	testkit.WantError(t, err, `unknown key "networks"`)
}
