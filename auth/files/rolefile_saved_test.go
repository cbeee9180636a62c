package files_test

import (
	"slices"
	"strings"
	"testing"

	"jeton/auth/files"
	"jeton/internal/testing/testkit"
)

func TestRolesAreTheSameHoweverTheyAreSaved(t *testing.T) {
	for way, save := range testkit.WaysToSave() {
		roles, wrong := files.ParseRoles([]byte(save(example)))
		if expectRoleNames(t, roles, "click_admins", "watcher"); wrong != nil {
			t.Errorf("%s: %v", way, wrong)
		}
	}
}

func TestHarmlessUntidinessLosesNoRole(t *testing.T) {
	for _, text := range []string{
		"a:\n  cluster: [all]\n  description:\n",
		"a:\n  cluster: [all]\n  run_as:\n#    - bob\n  indices:\n  metadata: ~\n",
		"a:\n  cluster: [all]\n  description: 2024\n",
		"  # an indented heading\na:\n\t# a tab before a comment\n  cluster: [all]\n",
		"%YAML 1.1\n--- # roles\na:\n  cluster: [all]\n...\n",
		"# caf\xe9\r\na: # \x96\r\n  # \x93x\x94\r\n  cluster: [all] # \x80\r\n  description: é\r\n",
		"a: {\n  cluster: [all]\n}\n",
	} {
		roles, wrong := files.ParseRoles([]byte(text))
		if d, ok := roles.Lookup("a"); wrong != nil || !ok || !slices.Equal(d.Cluster, []string{"all"}) {
			t.Errorf("%q: found %v, %v", text, ok, wrong)
		}
	}
}

func TestAMistakeIsNamedWithItsLine(t *testing.T) {
	for text, want := range map[string]string{
		"a:\n  cluster:\n  \t- all\n":                          "line 3 is indented with a tab",
		"a:\n  cluster: [all]\n\trun_as: [b]\n":                "line 3 is indented with a tab",
		"a:\n  description: caf\xe9\n":                         "line 2 is not UTF-8 text, but perhaps Windows-1252",
		"a: # \xe9\n  description: 'a # caf\xe9'\n":            "line 2 is not UTF-8 text",
		"a:\n  description: |\n    # caf\xe9\n":                "line 2 is not UTF-8 text",
		"a:\n  run_as: [b]\n# end\uFEFFb:\n  cluster: [all]\n": "byte order mark",
		"a:\n  misplaced_role:\n  cluster: [all]\n":            "misplaced_role",
		"a:\n  metadata: " + strings.Repeat("[", 500_000):      "is nested too deeply",
	} {
		if roles, wrong := files.ParseRoles([]byte(text)); roles.Len() != 0 || len(wrong) != 1 || !strings.Contains(wrong[0].Error(), want) {
			t.Errorf("%.40q: %v, %v", text, roles, wrong)
		}
	}
}
