package cluster

import (
	"context"
	"slices"
	"testing"
	"time"

	"jeton/client/sleep"
	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

// answerSlowly stands for a request with much work, such as a search of the audit log.
func answerSlowly(ctx context.Context, _ []byte) ([]byte, error) {
	sleep.For(ctx, 2*notAnsweringPatience)
	return nil, ctx.Err()
}

func TestAMemberThatIsBackGetsTheWholeTimeForASlowRequest(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3)
		asker, cut := tm.leader(), tm.follower()
		answers := func(topic string, d time.Duration) bool {
			return slices.ContainsFunc(asker.Ask(within(t, d), topic, nil), func(a peer.Answer) bool { return a.ID == cut.self.ID && a.Err == nil })
		}
		tm.split([]*member{cut}, tm.others(cut))
		if answers("name", time.Second) {
			t.Fatal("a member that is cut off has answered")
		}
		tm.heal()
		tm.eventually("its slow answer", func() bool { return answers("slow", patience) })
	})
}
