package fsm

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"testing"
)

var (
	goldenFields = Fields{Level: 4, JSON: json.RawMessage(`{"text":"\u003cgolden\u003e"}`)}
	goldenRecord = Record{Kind: "note", Name: "apps/worker", Fields: goldenFields, Unique: "https://worker.example:443", Created: 1767225600000, Creator: Creator{"zoë", "native"}}
)

// goldenGenericRecords has a Record, and a record of each older kind with added fields.
func goldenGenericRecords() []Restorable {
	account, issuer, trust := goldenAccount, goldenIssuer, goldenTrust
	account.Added, issuer.Added, trust.Added = goldenFields, goldenFields, goldenFields
	return []Restorable{{ServiceAccount: &account}, {Issuer: &issuer}, {Trust: &trust}, {Record: &goldenRecord}}
}

var goldenGenericProposals = func() map[string]Proposal {
	records, proposals := goldenGenericRecords(), map[string]Proposal{}
	for name, c := range map[string]Command{
		"put_record":                &PutRecord{Record: goldenRecord, If: IfAbsent},
		"delete_record":             &DeleteRecord{Kind: "note", Name: "apps/worker", If: goldenETag},
		"put_service_account-added": &PutServiceAccount{Account: *records[0].ServiceAccount},
		"put_issuer-added":          &PutIssuer{Issuer: *records[1].Issuer},
		"put_trust-added":           &PutTrust{Trust: *records[2].Trust},
		"stage_restore-generic":     &StageRestore{Stage: "stage-4", Records: records},
		"commit_restore-generic":    &CommitRestore{ID: "restore-4", Stage: "stage-4", Chunks: 1, Records: Counts{Records: 1}},
	} {
		proposals[name] = Proposal{ID: "9f1c-" + name, Seen: 400, Command: c}
	}
	return proposals
}()

func init() { maps.Copy(goldenProposals, goldenGenericProposals) }

// addLevel4 adds the records of level 4 to the state, to its stage, and to its last restore.
func addLevel4(golden *snapshot) {
	s := golden.state
	s.level = 4
	for _, r := range goldenGenericRecords() {
		if err := errors.Join(r.into(s), r.into(s.stage.records)); err != nil {
			panic(err)
		}
	}
	s.restored.Counts.Records = 1
}

func TestAReleaseThatDoesNotKnowAFieldNeverStoresIt(t *testing.T) {
	s := newStory(t)
	s.mustDo(bootstrap(), &RaiseLevel{Level: 3, Members: []string{"id0"}})
	for name, p := range goldenGenericProposals {
		if err := s.Check(encode(t, p)); !errors.Is(err, ErrAboveLevel) {
			t.Errorf("%s at level 3: %v, want ErrAboveLevel", name, err)
		}
	}

	future := Trust{Added: Fields{Level: Level + 1, JSON: goldenFields.JSON}}
	for _, c := range []Command{
		&PutTrust{Trust: future},
		&PutRecord{Record: Record{Fields: future.Added}},
		&StageRestore{Records: []Restorable{{Trust: &future}}},
	} {
		if err := New().Apply(1, encode(t, Proposal{ID: "p", Command: c})); !errors.Is(err, ErrUnreadable) {
			t.Errorf("%T of the next release: %v, want ErrUnreadable", c, err)
		}
	}
}

func TestAChangeOfAnAddedFieldRevokesWhatATrustGave(t *testing.T) {
	s := trusting(t)
	before, _ := s.Current().Trust(worker, "main")
	changed := *before
	changed.ID, changed.Added = "another", goldenFields

	want(t, "outcome", s.do(&PutTrust{Trust: changed}), Replaced)
	after, _ := s.Current().Trust(worker, "main")
	want(t, "id", after.ID, "another")
}

func note(name, text string) *PutRecord {
	return &PutRecord{Record: Record{Kind: "note", Name: name, Fields: Fields{GenericLevel, json.RawMessage(`{"text":"` + text + `"}`)}}}
}

func wantNotes(s *story, when string, expected ...string) {
	s.t.Helper()
	var got []string
	for r := range s.Current().Records("note") {
		got = append(got, r.Name+string(r.Fields.JSON))
	}
	if !slices.Equal(got, expected) {
		s.t.Errorf("%s: %v, want %v", when, got, expected)
	}
}

func TestARestoreUndoesNoChangeOfARecordUnlessItIsAskedTo(t *testing.T) {
	s := bootstrapped(t)
	withoutNotes := s.Current()
	s.mustDo(note("changed", "1"), note("deleted", "1"))
	backup := s.Current()
	s.do(note("changed", "2"))
	s.mustDo(&DeleteRecord{Kind: "note", Name: "deleted"}, note("later", "1"))

	want(t, "restore", s.restoreBackup(withoutNotes, false), OK)
	wantNotes(s, "after a backup from before the kind", `changed{"text":"2"}`, `later{"text":"1"}`)
	want(t, "restore", s.restoreBackup(backup, false), OK)
	wantNotes(s, "after a restore", `changed{"text":"2"}`)
	want(t, "restore", s.restoreBackup(backup, true), OK)
	wantNotes(s, "after bringing back", `changed{"text":"1"}`, `deleted{"text":"1"}`)
}

func TestTryingACommandChangesNothing(t *testing.T) {
	s := bootstrapped(t)
	tried, code := s.Current().Try(note("a", "1"))

	want(t, "outcome", code, OK)
	want(t, "records after the command", tried.Counts().Records, 1)
	wantNotes(s, "in the real state")
}
