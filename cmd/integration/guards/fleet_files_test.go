//go:build unix

package guards_test

import (
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/ops/finding"
)

func TestEveryViewShowsAFileThatIsInvalidOnEveryNode(t *testing.T) {
	token := "elastic/fleet-server/a-token-with-a-long-name:" + story.QuickHash(t, "a-secret").Text() + "\n"
	breakAndRepair(t, []brokenEstate{
		invalidFile("service_tokens", token[:80]+"\n"+token[80:], token),
		invalidFile("roles.yml", "ops:\n\tcluster: [monitor]\n", "ops:\n  cluster: [monitor]\n"),
		invalidFile("users", "kim:a-password\n", "kim:"+story.QuickHash(t, "a-password").Text()+"\n"),
		invalidFile("users_roles", "viewer:kim,\nlee\n", "viewer:kim,lee\n"),
	})
}

func invalidFile(file, invalid, corrected string) brokenEstate {
	saving := func(content string) func(*estate) {
		return func(e *estate) {
			for _, n := range e.cluster.Nodes {
				testkit.WriteFile(e.T, story.ConfigOf(n, file), content)
			}
			time.Sleep(20 * time.Second) // the console caches the comparison of the files
		}
	}
	return brokenEstate{
		name: file, nodes: 3, damage: saving(invalid),
		severity: finding.Warning, title: "node0 has an invalid file", state: finding.Enforced,
		runbook: "Correct the file", alert: "JetonFileInvalid",
		advice: "correct", repair: saving(corrected),
	}
}
