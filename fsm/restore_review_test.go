package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// takingAll returns the review with the decision to take every version of the staged backup.
func (s *story) takingAll(stage string, review RestoreReview) *RestoreReview {
	for d := range s.Current().StagedDifferences(stage) {
		review.Take = append(review.Take, d.ID)
	}
	slices.Sort(review.Take)
	return &review
}

// reviewed stages a backup, and returns a confirmed restore that takes all of its versions.
func (s *story) reviewed(backup *State) *CommitRestore {
	commit := s.staged(slices.Collect(backup.Restorables)...)
	commit.Review = s.takingAll(commit.Stage, RestoreReview{Confirmed: true})
	return commit
}

func (s *story) listed() string {
	var rows []string
	for _, l := range s.Current().Restored().Listings {
		rows = append(rows, fmt.Sprint(l.Kind, " ", l.What, " ", l.Names))
	}
	return strings.Join(rows, "; ")
}

func TestADecisionDoesNotHoldForARecordThatHasChangedSince(t *testing.T) {
	s := bootstrapped(t)
	s.mustDo(&PutRole{Role: role("a", `{"v":1}`)}, &PutRole{Role: role("b", `{"v":1}`)})
	backup := s.Current()
	s.do(&PutRole{Role: role("a", `{"v":2}`)})
	s.do(&PutRole{Role: role("b", `{"v":2}`)})
	commit := s.reviewed(backup)

	s.do(&PutRole{Role: role("b", `{"v":0}`)})
	s.mustDo(commit)
	want(t, "the report", s.listed(), "role overwritten [a]; role not_restored [b]")
	b, _ := s.Current().Role("b")
	want(t, "the role that has changed", string(b.Descriptor), `{"v":0}`)
}

func TestTheLogEntryChecksWhatHasChangedSinceThePreview(t *testing.T) {
	s := bootstrapped(t)
	commit := s.reviewed(s.Current())
	commit.Review.Confirmed = false

	s.mustDo(&PutRole{Role: role("late", `{}`)})
	want(t, "after a new record", s.do(commit), Unconfirmed)

	commit.Review.Confirmed = true
	s.mustDo(&SetUserEnabled{Name: "elastic"})
	want(t, "after the last superuser was disabled", s.do(commit), NoSuperuser)
	_, there := s.Current().Role("late")
	want(t, "the new record is there", there, true)
}

func TestARestoredTrustRevivesNothingThatWasObtainedThroughIt(t *testing.T) {
	s := trusting(t)
	backup := s.Current()
	was, _ := backup.Trust(worker, "main")
	wider := *was
	wider.ID, wider.Claims = "wider", map[string]string{"sub": "*"}
	want(t, "the change", s.do(&PutTrust{Trust: wider}), Replaced)

	s.mustDo(s.reviewed(backup))
	is, _ := s.Current().Trust(worker, "main")
	want(t, "the settings", is.ETag(), was.ETag())
	if is.ID == was.ID || is.ID == wider.ID {
		t.Errorf("the trust has the earlier id %s", is.ID)
	}
}

func TestOnlyAnOldBackupLeavesAKindAlone(t *testing.T) {
	for _, old := range []bool{false, true} {
		s := bootstrapped(t)
		commit := s.reviewed(s.Current())
		commit.Review.OldBackup = old
		s.mustDo(&PutRecord{Record: Record{Kind: ServiceKind, Name: "shop/orders", Fields: Fields{Level: GenericLevel, JSON: []byte(`{}`)}}}, commit)
		want(t, "the later service stays", s.Current().HasRecords(ServiceKind), old)
	}
}

func TestManyTokensLeaveRoomForTheNamesOfOtherRecords(t *testing.T) {
	r := report{reserves: true}
	for range maxListed {
		r.add(KindServiceToken, Dropped, "shop/web/t")
		r.add(KindOAuthToken, Dropped, "native/ann/1")
	}
	r.add(KindRole, NotRestored, "admin")
	want(t, "the role's name", fmt.Sprint(r.listing(KindRole, NotRestored).Names), "[admin]")
}

func TestTheMostDecisionsFitIntoAnEntry(t *testing.T) {
	commit := *goldenReviewedRestore
	commit.Review = &RestoreReview{Take: slices.Repeat([]string{etag()}, MaxDecisions)}
	commit.Source.Lineage = slices.Repeat([]string{uuidOf(MaxUUID, 0)}, maxLineage)
	if _, err := Encode(Proposal{ID: "p", Command: &commit}); err != nil {
		t.Error(err)
	}
}
