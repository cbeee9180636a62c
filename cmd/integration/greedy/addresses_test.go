package greedy_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"jeton/client"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/protect/lending"
)

func TestAGuardCannotFillTheAuditLogWithAddresses(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := newWorld(t, story.AuditOn)
		other, g := w.newBystander(t), w.newTeam(t)
		p := g.at(t, "POST "+servicePath+"/_lease", g.member)
		session := p.openSession()
		loan := p.on("GET /_jeton/auth").borrow(session, p.token).ID
		var distinct []lending.Addresses
		for from := range slices.Chunk(numbered("2001:db8::", 9999), lending.MaxAddresses) {
			distinct = append(distinct, lending.Addresses{From: from})
		}
		huge := strings.Repeat("x", 400_000)
		for _, c := range []struct {
			name     string
			reported []lending.Addresses
			want     string
		}{
			{"none", nil, "0 addresses, overflow false, unknown true"},
			{"huge", []lending.Addresses{{From: []string{huge, "fe80::1%" + huge}}}, "0 addresses, overflow false, unknown true"},
			{"invalid", []lending.Addresses{{From: []string{p.token, "<b>\n", "10.0.0.1:80", "10.0.0.1"}}}, "1 addresses, overflow false, unknown true"},
			{"a long list", []lending.Addresses{{From: numbered("2001:db8::", 9999)}}, "4 addresses, overflow true, unknown false"},
			{"many lists", distinct, "1000 addresses, overflow true, unknown false"},
		} {
			uses := slices.Repeat([][3]uint64{{loan, 0, 1}}, max(1, len(c.reported)))
			p.as(p.token).must(request{body: encode(lending.Request{Session: session, Uses: uses, Addresses: c.reported})})
			var found client.AuditResult
			w.read(t, "/_jeton/audit?limit=1&action=access_granted&service="+g.named(usual), &found)
			if len(found.Events) != 1 || found.Events[0].GuardAddresses == nil {
				t.Fatalf("%s: the search finds no summary", c.name)
			}
			a := found.Events[0].GuardAddresses
			if got := fmt.Sprintf("%d addresses, overflow %t, unknown %t", len(a.Claimed), a.Overflow, a.Unknown); got != c.want {
				t.Errorf("%s: got %s, want %s", c.name, got, c.want)
			}
			atMost(t, "the line", len(found.Events[0].Event), 48<<10)
		}
		other.isUnharmed(t)
	})
}
