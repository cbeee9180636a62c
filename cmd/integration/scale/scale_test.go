package scale_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/program"
	"jeton/cmd/internal/commandtest"
	"jeton/console"
	"jeton/internal/testing/signintest"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestTheBytesFollowTheAnswer(t *testing.T) {
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		provider := signintest.NewProvider(t)
		start := func(s size) *world {
			node := nodetest.StartWith(t, 1, nodetest.Options{Settings: nodeSettings(provider)}).Nodes[0]
			return newWorld(t, node.URL(), provider, s, func(environ, args []string) commandtest.Outcome {
				return commandtest.Jeton(t, environ, "", args...)
			})
		}
		s := size{tokens: 500, accounts: 100} // enough to fill a page of the console
		small, large := start(s), start(s.tenfold())
		for _, r := range rows {
			if few, many := small.run(t, r), large.run(t, r); many > r.aim.bytes*few {
				t.Errorf("%s: %.0f bytes become %.0f with ten times the records, want at most %g times as many", r.line, few, many, r.aim.bytes)
			}
		}
	})
}

func TestEveryListShowAndPageHasARow(t *testing.T) {
	names := listsAndShows(program.Root(&cli.Program{}))
	for _, pattern := range console.New(console.Config{}).(interface{ Patterns() []string }).Patterns() {
		if page, ok := strings.CutPrefix(pattern, "GET /_console/"); ok {
			names = append(names, "/"+strings.TrimSuffix(page, "{$}"))
		}
	}
	for _, name := range names {
		runsIt := func(r row) bool {
			return strings.HasPrefix(r.line+" ", name+" ") || strings.HasPrefix(r.line, name+"?")
		}
		if !slices.ContainsFunc(rows, runsIt) && !slices.Contains(withoutRow, name) {
			t.Errorf("%s has no row; add one to rows_test.go", name)
		}
	}
}

func listsAndShows(cmd *cobra.Command) (names []string) {
	if cmd.Name() == "list" || cmd.Name() == "show" {
		names = append(names, strings.TrimPrefix(cmd.CommandPath(), "jeton "))
	}
	for _, child := range cmd.Commands() {
		names = append(names, listsAndShows(child)...)
	}
	return names
}
