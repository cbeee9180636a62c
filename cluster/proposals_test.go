package cluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"jeton/cluster/peer"
)

// mailbox is a leader that answers when the test says so, and refuses entries that begin
// with "bad".
type mailbox struct {
	proposals
	messages []string
	answer   chan struct{}
}

func newMailbox() *mailbox {
	m := &mailbox{answer: make(chan struct{})}
	m.patience = time.Second
	m.send = func(entries [][]byte) (a commitAnswer, err error) {
		var texts []string
		for _, e := range entries {
			texts = append(texts, string(e[:min(8, len(e))]))
			if strings.HasPrefix(string(e), "bad") {
				err = &peer.Refusal{Reason: "bad"}
			}
		}
		m.messages = append(m.messages, strings.Join(texts, " "))
		<-m.answer
		a.Index = uint64(len(m.messages))
		return a, err
	}
	return m
}

// add proposes an entry in the background. Its error is at the returned place once the
// leader has answered.
func (m *mailbox) add(ctx context.Context, entry string) *error {
	result := errors.New("no answer yet")
	go func() { _, result = m.proposals.add(ctx, []byte(entry)) }()
	synctest.Wait()
	return &result
}

func (m *mailbox) expect(t *testing.T, want ...string) {
	t.Helper()
	for range want {
		m.answer <- struct{}{}
		synctest.Wait()
	}
	if !slices.Equal(m.messages, want) {
		t.Errorf("messages: %q, want %q", m.messages, want)
	}
}

func TestWhatWaitsForTheLeaderSharesTheNextMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMailbox()
		results := []*error{m.add(t.Context(), "a"), m.add(t.Context(), "b"), m.add(t.Context(), "c")}
		m.expect(t, "a", "b c")
		for i, err := range results {
			if *err != nil {
				t.Errorf("proposal %d: %v", i, *err)
			}
		}
	})
}

func TestARefusedProposalDoesNotFailThoseBesideIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMailbox()
		m.add(t.Context(), "first")
		bad, good := m.add(t.Context(), "bad"), m.add(t.Context(), "good")
		m.expect(t, "first", "bad good", "bad", "good")
		if *good != nil || !definite(*bad) {
			t.Errorf("good: %v; bad: %v", *good, *bad)
		}
	})
}

func TestAProposalThatIsGivenUpBeforeItsTurnIsNeverSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMailbox()
		ctx, giveUp := context.WithCancel(t.Context())
		sent, waiting := m.add(ctx, "sent"), m.add(ctx, "waiting")
		m.add(t.Context(), "other")
		giveUp()
		synctest.Wait()
		if !mayBeDone(*sent) || mayBeDone(*waiting) {
			t.Errorf("sent: %v; still waiting: %v", *sent, *waiting)
		}
		m.expect(t, "sent", "other")
	})
}

func TestLongProposalsDoNotShareAMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMailbox()
		m.add(t.Context(), "first")
		m.add(t.Context(), "long one"+strings.Repeat(" ", maxShared))
		m.add(t.Context(), "short")
		m.expect(t, "first", "long one", "short")
	})
}

// The connection may be dead although the leader is not.
func TestAMessageWithoutAnAnswerDoesNotHoldUpTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMailbox()
		m.add(t.Context(), "lost")
		m.add(t.Context(), "next")
		time.Sleep(2 * m.patience)
		synctest.Wait()
		if len(m.messages) != 2 {
			t.Errorf("only these messages were sent: %q", m.messages)
		}
		for range m.messages {
			m.answer <- struct{}{}
		}
	})
}

// afterMessageOf returns a mailbox whose leader has just answered a message of n entries. Other
// proposals were waiting for that.
func afterMessageOf(t *testing.T, n, waiting int) *mailbox {
	m := newMailbox()
	for range 1 + n {
		m.add(t.Context(), "earlier")
	}
	m.answer <- struct{}{}
	synctest.Wait()
	for range waiting {
		m.add(t.Context(), "waiting")
	}
	m.messages = nil
	close(m.answer)
	synctest.Wait()
	return m
}

func TestClientsThatWereAnsweredTogetherJoinThoseThatWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := afterMessageOf(t, lingerFrom, 1)
		for range lingerFrom {
			m.add(t.Context(), "again")
		}
		if want := []string{"waiting" + strings.Repeat(" again", lingerFrom)}; !slices.Equal(m.messages, want) {
			t.Errorf("messages: %q, want %q", m.messages, want)
		}
		time.Sleep(maxLinger) // until run has ended
	})
}

func TestAMessageLingersOnlyBrieflyForClientsThatDoNotReturn(t *testing.T) {
	for answered, want := range map[int]time.Duration{lingerFrom - 1: 0, 50: 5 * time.Millisecond, 1000: maxLinger} {
		synctest.Test(t, func(t *testing.T) {
			m, began := afterMessageOf(t, answered, 1), time.Now()
			if _, err := m.proposals.add(t.Context(), []byte("lone")); err != nil || time.Since(began) != want {
				t.Errorf("after %d entries: %v after %v, want success after %v", answered, err, time.Since(began), want)
			}
		})
	}
}

func TestALargeMessageDoesNotLinger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if m := afterMessageOf(t, lingerFrom, lingerBelow); len(m.messages) != 1 {
			t.Errorf("%d messages were sent at once, want 1", len(m.messages))
		}
		time.Sleep(maxLinger) // until run has ended
	})
}
