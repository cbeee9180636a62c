package files

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"jeton/cluster/peer"
)

// answer is the response of a node whose tokens all have the same hash.
func answer(node string, tokens int, hash string) (a peer.Answer) {
	var d Digests
	for i := range tokens {
		d.Add([]byte("key"), ComparedTokens, fmt.Sprint("elastic/kibana/", i), hash)
	}
	a.Name = node
	a.Body, a.Err = json.Marshal(d)
	return a
}

func all(string) bool { return true }

func TestAReportOfManyEntriesIsShort(t *testing.T) {
	r := compare(peer.DecodeResponses[Digests]([]peer.Answer{answer("a", 5000, "x"), answer("b", 3000, "y")}))
	c := r.Report("", all)
	if c.Differing != 3000 || c.Partial != 2000 || len(c.Entries) != maxEntries || len(c.Warnings) != maxNamed+1 || len(c.Notes) != maxNamed+1 {
		t.Errorf("%+v", c)
	}
	if own, other := r.Report("elastic/kibana", all), r.Report("elastic/kib", all); len(own.Entries) != 5000 || other.Differing != 0 {
		t.Errorf("%d entries of the account, and %d of another", len(own.Entries), other.Differing)
	}
}

func TestARecentComparisonIsReusedAndEachHasANewKey(t *testing.T) {
	var c Comparer
	keys := map[string]bool{}
	for _, maxAge := range []time.Duration{time.Hour, time.Hour, 0} {
		c.Compare(t.Context(), maxAge, func(_ context.Context, key []byte) peer.Responses[Digests] {
			keys[string(key)] = true
			return nil
		})
	}
	if len(keys) != 2 {
		t.Errorf("%d keys, want 2", len(keys))
	}
}
