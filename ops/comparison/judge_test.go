package comparison

import (
	"log/slog"
	"path/filepath"
	"testing"

	"jeton/cluster/peer"
	"jeton/fsm"
)

// voter is the first of three voters. The other two always have the digest "usual".
type voter struct {
	*Comparer
	diverged bool
}

// newVoter returns a voter that has agreed with the other two.
func newVoter(t *testing.T) *voter {
	v := new(voter)
	v.Comparer = New(Config{
		Self: "a", File: filepath.Join(t.TempDir(), "comparison.json"), State: fsm.New(),
		Diverged: func([]string) { v.diverged = true }, Logger: slog.New(slog.DiscardHandler),
	})
	v.compare("usual", fsm.Level)
	return v
}

// compare is one comparison, in which the voter has a digest, and the releases of the other two have a level.
func (v *voter) compare(digest string, othersLevel int) {
	own := result{Level: fsm.Level, Lineage: v.history.lineageAt(1), Digests: map[string]string{"user": digest}}
	theirs := result{Level: othersLevel, Lineage: "unchanged", Digests: map[string]string{"user": "usual"}}
	memberWith := func(id string, r *result) member {
		return v.memberOf(peer.Response[answer]{Member: peer.Member{Node: peer.Node{ID: id}, Voter: true}, Value: answer{Result: r}}, r)
	}
	v.judge(own, []member{memberWith("a", &own), memberWith("b", &theirs), memberWith("c", &theirs)})
}

func TestADifferenceCountsOnlyIfTheNextComparisonConfirmsIt(t *testing.T) {
	v := newVoter(t)
	for _, digest := range []string{"odd", "usual", "odd"} {
		if v.compare(digest, fsm.Level); v.diverged || v.Differences() != nil {
			t.Fatalf("a single difference counts after the digest %q", digest)
		}
	}
	if v.compare("odd", fsm.Level); !v.diverged {
		t.Error("a confirmed difference does not count")
	}
}

func TestReleasesThatEncodeTheStateDifferentlyAreNotCompared(t *testing.T) {
	v := newVoter(t)
	for range 3 {
		v.compare("odd", fsm.Level+1)
	}
	if v.diverged || v.Differences() != nil {
		t.Error("the digests were compared")
	}
}
