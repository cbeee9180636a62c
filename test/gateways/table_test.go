package gateways

import (
	"cmp"
	"debug/buildinfo"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

var update = flag.Bool("update", false, "write the table of entrances into docs/reference/entrances.md")

func TestEveryEntranceHasTheResultsOfTheTable(t *testing.T) {
	provider := signintest.NewProvider(t)
	s := newSite(t, 1, nodetest.Options{Settings: append(provider.Settings, story.AuditOn, story.TokenServiceOn)})
	s.signIn(t, provider)
	s.create(t, orders)
	for _, e := range entrances {
		t.Run(strings.Trim(e.name, "`"), func(t *testing.T) {
			for _, g := range table {
				if e.isProxy || !g.onlyProxies {
					t.Run(g.name(), func(t *testing.T) { g.run(t, s.deploy(t, e, g.setup)) })
				}
			}
		})
	}
}

// name has no comma, because Traefik would split the path of the test's directory there.
func (g group) name() string {
	return strings.NewReplacer(",", "", "`", "").Replace(cmp.Or(g.title, g.cases[0].request))
}

func (g group) run(t *testing.T, d *deployment) {
	for _, c := range g.cases {
		d.want = cmp.Or(c.except[d.name], c.result)
		if result, differs := c.except[atNewCaddy]; differs && d.name == atCaddy && caddyIsNew(t) {
			d.want = result
		}
		if got := c.try(t, d); got != d.want {
			t.Errorf("%s\n got: %s\nwant: %s", c.request, got, d.want)
		}
	}
}

// caddyIsNew reports whether the Caddy on PATH has the results of atNewCaddy.
func caddyIsNew(t *testing.T) bool {
	t.Helper()
	caddy := exec.CommandContext(t.Context(), "caddy", "version")
	out, err := caddy.Output()
	if err != nil {
		t.Fatal(err)
	}
	version := strings.TrimSpace(string(out))
	if version == "unknown" { // a Caddy from `go install` has its version only in its build information
		build, err := buildinfo.ReadFile(caddy.Path)
		if err != nil {
			t.Fatal(err)
		}
		version = build.Main.Version
	}
	var major, minor, patch int
	if _, err := fmt.Sscanf(strings.TrimPrefix(version, "v"), "%d.%d.%d", &major, &minor, &patch); err != nil {
		t.Fatalf("Caddy has the version %q: %v", version, err)
	}
	return slices.Compare([]int{major, minor, patch}, []int{2, 11, 5}) >= 0
}

func TestTheManualShowsTheTable(t *testing.T) {
	const path, marker = "../../docs/reference/entrances.md", "<!-- make generate writes the rest from test/gateways/cases_test.go -->\n"
	page := testkit.ReadFile(t, path)
	introduction, _, found := strings.Cut(page, marker)
	if !found {
		t.Fatalf("%s lacks the line %s", path, marker)
	}
	want := introduction + marker + comparison()
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if page != want {
		t.Errorf("%s is not current: run make generate", path)
	}
}

// comparison returns the table as Markdown. A group without a title continues the previous one.
func comparison() string {
	var text strings.Builder
	for _, g := range table {
		if g.title != "" {
			fmt.Fprintf(&text, "\n## %s\n\n| case | result | differences |\n|---|---|---|\n", g.title)
		}
		for _, c := range g.cases {
			if g.onlyProxies {
				c.request += " †"
			}
			fmt.Fprintf(&text, "| %s | %s | %s |\n", c.request, c.result, c.except)
		}
	}
	return text.String()
}

// String names each result once, after the entrances that have it.
func (d differences) String() string {
	var results, parts []string
	names := map[string][]string{}
	for _, e := range slices.Concat(entrances, []entrance{{name: atNewCaddy}}) {
		if result, differs := d[e.name]; differs {
			if !slices.Contains(results, result) {
				results = append(results, result)
			}
			names[result] = append(names[result], e.name)
		}
	}
	for _, result := range results {
		who := strings.Replace(strings.Join(names[result], ", "), strings.Join(gatewayNames, ", "), "all gateways", 1)
		parts = append(parts, who+": "+result)
	}
	return strings.Join(parts, "; ")
}
