package greedy_test

import (
	"net/http"
	"testing"

	"jeton/client"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

func TestATeamCannotFillTheAuditLogWithDifferences(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := newWorld(t, story.AuditOn)
		other, g := w.newBystander(t), w.newTeam(t)
		p := g.at(t, http.MethodPut+" "+servicePath, g.member)
		// Each version shares no rule or path with the previous version.
		for _, version := range []func() string{mostRules, mostRules, mostSegments, mostSegments} {
			p.must(request{body: version()})
			var found client.AuditResult
			w.read(t, "/_jeton/audit?limit=1&action=put_service&service="+g.named(usual), &found)
			if len(found.Events) != 1 {
				t.Fatal("the search finds no change")
			}
			testkit.WantIn(t, string(found.Events[0].Event), `"differences":`)
			atMost(t, "the line", len(found.Events[0].Event), 64<<10)
		}
		other.isUnharmed(t)
	})
}
