package security

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/testkit"
	"jeton/security/internal/oauthledger"
)

// maxNotedUses is the documented limit of one entry.
const maxNotedUses = 1000

func (n *node) noteUses() {
	n.world.T.Helper()
	if err := n.NoteUses(n.world.T.Context()); err != nil {
		n.world.T.Fatal(err)
	}
}

// lastUsed is when the node's state says that a token of fleet-server was used.
func (n *node) lastUsed(name string) int64 {
	n.world.T.Helper()
	t, ok := n.state.Current().ServiceToken(fleet, name)
	if !ok {
		n.world.T.Fatalf("there is no token %s", name)
	}
	return t.LastUsed
}

func TestTenThousandUsesInOneHourAreOneEntry(t *testing.T) {
	n := oneNode(t)
	b := n.create("token1")
	n.Log.ExpectTrips(1, 0)
	hour := n.world.Now
	for i := range 10_000 {
		n.world.Now = hour.Add(time.Duration(i) * 300 * time.Millisecond) // 50 minutes in all
		n.expectAccepted(presented(b))
		if i%100 == 99 {
			n.noteUses()
		}
	}
	n.Log.ExpectTrips(1, 0)
	if at := n.lastUsed("token1"); at != hour.UnixMilli() {
		t.Errorf("last used at %v, want %v", at, hour)
	}

	n.world.Now = hour.Add(time.Hour + 59*time.Minute)
	n.expectAccepted(presented(b))
	n.noteUses()
	n.Log.ExpectTrips(1, 0)
	if at := n.lastUsed("token1"); at != hour.Add(time.Hour).UnixMilli() {
		t.Errorf("last used at %v, want the beginning of the hour", at)
	}
}

func TestNothingIsProposedWithoutAUse(t *testing.T) {
	n := oneNode(t)
	b := n.create("token1")
	n.expectRefused(bearer(fleet, "token1", "a wrong secret"), badToken(fleet, "token1"))
	n.Log.ExpectTrips(1, 1)
	n.noteUses()
	n.Log.ExpectTrips(0, 0)
	n.expectAccepted(presented(b))
	n.noteUses()
	n.noteUses()
	n.Log.ExpectTrips(1, 0)
}

func TestAUseThatAnotherNodeHasRecordedIsNotRepeated(t *testing.T) {
	w := newWorld(t)
	here, there := w.node(), w.node()
	here.bootstrap()
	b := here.create("token1")
	there.expectAccepted(presented(b))
	here.expectAccepted(presented(b))
	here.noteUses()
	there.Log.ExpectTrips(0, 1)
	there.catchUpNow()
	there.noteUses()
	there.Log.ExpectTrips(0, 0)
}

func TestAUseThatCouldNotBeRecordedIsKept(t *testing.T) {
	n := oneNode(t)
	b := n.create("token1")
	n.expectAccepted(presented(b))
	n.Log.Failure = ErrNoLeader
	if err := n.NoteUses(t.Context()); !errors.Is(err, ErrNoLeader) {
		t.Errorf("%v", err)
	}
	n.Log.Failure = nil
	n.noteUses()
	if n.lastUsed("token1") == 0 {
		t.Error("the use was lost")
	}
}

func TestAUseOfADeletedTokenIsNotRecordedForItsSuccessor(t *testing.T) {
	w := newWorld(t)
	here, there := w.node(), w.node()
	here.bootstrap()
	previous := here.create("token1")
	there.expectAccepted(presented(previous))

	here.expectDeleted("fleet-server", "token1", true)
	here.create("token1")
	there.noteUses() // does not know of the other one yet
	if at := there.lastUsed("token1"); at != 0 {
		t.Errorf("the new token was used at %v", at)
	}
	there.Log.ExpectTrips(1, 1)
	there.noteUses()
	there.Log.ExpectTrips(0, 0)
}

func TestUsesAreRecordedInLimitedSteps(t *testing.T) {
	n := oneNode(t)
	for i := range maxNotedUses + 1 {
		record := fsm.ServiceToken{Account: fleet, Name: fmt.Sprint("token", i), ID: "id"}
		n.propose(&fsm.CreateServiceToken{Token: record})
		n.Uses().NoteToken(&record, record.Hash, n.world.Now)
	}
	n.Log.ExpectTrips(maxNotedUses+1, 0)
	n.noteUses()
	n.noteUses()
	n.Log.ExpectTrips(2, 0)
	for tok := range n.state.Current().ServiceTokens(fleet) {
		if tok.LastUsed == 0 {
			t.Errorf("the use of %s was lost", tok.Name)
		}
	}
}

// Each pending use must be looked up once. Allocations count that work without a clock.
func TestRecordingAUseCostsTheSameHoweverManyArePending(t *testing.T) {
	testkit.Long(t)
	costPerUse := func(tokens int) float64 {
		n := oneNode(t)
		for i := range tokens {
			n.put(&fsm.CreateServiceToken{Token: fsm.ServiceToken{Account: fleet, Name: fmt.Sprint("token", i), ID: "id"}})
		}
		return testing.AllocsPerRun(1, func() {
			n.world.Later(time.Hour)
			for record := range n.state.Current().ServiceTokens(fleet) {
				n.Uses().NoteToken(&record, record.Hash, n.world.Now)
			}
			n.noteUses()
		}) / float64(tokens)
	}
	if few, many := costPerUse(maxNotedUses), costPerUse(20*maxNotedUses); many > 1.75*few {
		t.Errorf("%.0f allocations for each of many uses, %.0f for each of few", many, few)
	}
}

func TestAUseInTheNextHourIsKeptWhileThePreviousIsRecorded(t *testing.T) {
	n := oneNode(t)
	b := n.create("token1")
	n.expectAccepted(presented(b))
	n.Log.BeforeApply = func() {
		n.Log.BeforeApply = nil
		n.world.Later(time.Hour)
		n.expectAccepted(presented(b))
	}
	n.noteUses()
	n.noteUses()
	if at := n.lastUsed("token1"); at != n.world.Now.UnixMilli() {
		t.Errorf("last used at %v, want %v", at, n.world.Now)
	}
}

func (n *node) purgeStep() (more bool) {
	n.world.T.Helper()
	more, err := n.Purge(n.world.T.Context())
	if err != nil {
		n.world.T.Fatal(err)
	}
	return more
}

// oauthToken adds a record whose life ends so long from now.
func (n *node) oauthToken(id string, life time.Duration) {
	n.world.T.Helper()
	until := n.world.Now.Add(life).UnixMilli()
	n.propose(&fsm.CreateOAuthToken{Token: fsm.OAuthToken{
		ID: id, Access: "access", Refresh: "refresh", Created: n.world.Now.UnixMilli(), Expires: until, Until: until,
		Owner: fsm.Owner{Username: "joe", Realm: "default_native"},
	}})
}

// refresh adds a replacement pair with the current time.
func (n *node) refresh(id, newID string) {
	n.world.T.Helper()
	n.propose(&fsm.RefreshOAuthToken{
		ID: id, Refresh: "refresh", Now: n.world.Now.UnixMilli(), Sealed: "sealed",
		New: fsm.OAuthToken{ID: newID, Access: "access", Refresh: "refresh", Until: n.world.Now.Add(24 * time.Hour).UnixMilli()},
	})
}

func count[T any](records func(func(T) bool)) int {
	n := 0
	for range records {
		n++
	}
	return n
}

func TestNothingIsPurgedBeforeItExpires(t *testing.T) {
	n := oneNode(t)
	n.oauthToken("a", time.Hour)
	n.refresh("a", "b")
	if _, err := n.CreateServiceToken(t.Context(), elastic, "elastic", "fleet-server", "short", TokenOptions{Expiration: time.Minute}); err != nil {
		t.Fatal(err)
	}
	n.create("for-ever")
	n.Log.ExpectTrips(4, 0)

	n.world.Now = n.world.Now.Add(2 * oauthledger.RefreshWindow)
	if n.purgeStep() {
		t.Error("there is more to purge")
	}
	n.Log.ExpectTrips(0, 0)

	n.world.Now = n.world.Now.Add(time.Millisecond)
	n.purgeStep()
	n.Log.ExpectTrips(1, 0)
	if _, there := n.state.Current().ReplacementPair("a"); there {
		t.Error("the replacement pair is still there")
	}
	if count(n.state.Current().OAuthTokens()) != 2 || count(n.state.Current().ServiceTokens(fleet)) != 2 {
		t.Error("a token is gone before its time")
	}
}

func TestExpiredOAuthTokensArePurged(t *testing.T) {
	n := oneNode(t)
	n.oauthToken("a", time.Hour)
	n.oauthToken("b", 2*time.Hour)
	n.world.Now = n.world.Now.Add(time.Hour)
	n.purgeStep()
	state := n.state.Current()
	if _, there := state.OAuthToken("a"); there {
		t.Error("an expired token is still there")
	}
	if _, there := state.OAuthToken("b"); !there {
		t.Error("a token is gone before its time")
	}
}

func TestAnExpiredServiceTokenIsListedForAWeek(t *testing.T) {
	n := oneNode(t)
	if _, err := n.CreateServiceToken(t.Context(), elastic, "elastic", "fleet-server", "short", TokenOptions{Expiration: time.Minute}); err != nil {
		t.Fatal(err)
	}
	n.create("for-ever")
	n.world.Now = n.world.Now.Add(time.Minute + 7*24*time.Hour)
	n.purgeStep()
	if _, there := n.credentials(fleet)["short"]; !there {
		t.Error("the token is gone within the week")
	}
	n.world.Now = n.world.Now.Add(time.Millisecond)
	n.purgeStep()
	listed := n.credentials(fleet)
	_, short := listed["short"]
	if _, forever := listed["for-ever"]; short || !forever {
		t.Errorf("listed are %v", listed)
	}
}

func TestAPurgeGoesInBoundedSteps(t *testing.T) {
	const maxPurged = 500
	n := oneNode(t)
	for i := range maxPurged + 10 {
		n.oauthToken(fmt.Sprintf("%04d", i), time.Hour)
	}
	for i := range maxPurged {
		n.refresh(fmt.Sprintf("%04d", i), fmt.Sprintf("new%04d", i))
	}
	n.world.Now = n.world.Now.Add(time.Hour)
	size := func() int {
		return count(n.state.Current().OAuthTokens()) + count(n.state.Current().ReplacementPairs())
	}
	before := n.world.Entries()
	if more, entries := n.purgeStep(), n.world.Entries()-before; more || entries != 3 {
		t.Errorf("one scan has dropped 1,010 records in %d entries, want 3; more: %t", entries, more)
	}
	if size() != maxPurged {
		t.Errorf("%d records are left, want the %d tokens that are good", size(), maxPurged)
	}
}

func TestAPurgeThatFailsIsTriedAgain(t *testing.T) {
	n := oneNode(t)
	n.oauthToken("a", 0)
	n.Log.Failure = ErrNoLeader
	if more, err := n.Purge(t.Context()); more || !errors.Is(err, ErrNoLeader) {
		t.Errorf("more %v, %v", more, err)
	}
	n.Log.Failure = nil
	n.purgeStep()
	if count(n.state.Current().OAuthTokens()) != 0 {
		t.Error("the token is still there")
	}
}
