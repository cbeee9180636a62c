package fsm

import (
	"encoding/json"
	"reflect"
	"testing"
)

// lasting is a token with every field that a new token can have.
func lasting(id string) ServiceToken {
	t := token(fleet, "t1")
	t.ID, t.Expires, t.Metadata = id, 9*hour, json.RawMessage(`{"for":"ci"}`)
	return t
}

func wantToken(t *testing.T, s *story, want ServiceToken) {
	t.Helper()
	if got, there := s.Current().ServiceToken(want.Account, want.Name); !there || !reflect.DeepEqual(*got, want) {
		t.Errorf("token %s: got %+v, want %+v", want.Name, got, want)
	}
}

func rotation(hash Sensitive, previousUntil int64) *RotateServiceToken {
	return &RotateServiceToken{Account: fleet, Name: "t1", ID: "id1", Hash: hash, PreviousUntil: previousUntil}
}

func TestARotatedTokenKeepsItsPreviousSecretForAWhile(t *testing.T) {
	s := newStory(t)
	s.mustDo(&CreateServiceToken{Token: lasting("id1")})
	want(t, "rotate", s.do(rotation("new", 2*hour)), OK)
	rotated := lasting("id1")
	rotated.Previous = &PreviousSecret{Hash: rotated.Hash, Until: 2 * hour}
	rotated.Hash = "new"
	wantToken(t, s, rotated)
}

func TestTheSecondRotationEndsTheFirstSecret(t *testing.T) {
	s := newStory(t)
	s.mustDo(&CreateServiceToken{Token: lasting("id1")}, rotation("second", 2*hour), rotation("third", 3*hour))
	rotated := lasting("id1")
	rotated.Hash, rotated.Previous = "third", &PreviousSecret{Hash: "second", Until: 3 * hour}
	wantToken(t, s, rotated)
}

func TestARotationCanEndThePreviousSecretAtOnce(t *testing.T) {
	s := newStory(t)
	s.mustDo(&CreateServiceToken{Token: lasting("id1")}, rotation("second", 2*hour), rotation("third", 0))
	rotated := lasting("id1")
	rotated.Hash = "third"
	wantToken(t, s, rotated)
}

// The outcome of the first attempt may have been dropped, so the node proposes it again.
func TestARepeatedRotationKeepsThePreviousSecret(t *testing.T) {
	s := newStory(t)
	s.mustDo(&CreateServiceToken{Token: lasting("id1")}, rotation("new", 2*hour))
	want(t, "rotate again", s.do(rotation("new", 3*hour)), OK)
	rotated := lasting("id1")
	rotated.Hash, rotated.Previous = "new", &PreviousSecret{Hash: rotated.Hash, Until: 2 * hour}
	wantToken(t, s, rotated)
}

func TestARotationChangesOnlyTheTokenWithTheGivenId(t *testing.T) {
	s := newStory(t)
	want(t, "never created", s.do(rotation("new", hour)), NotFound)
	s.mustDo(&CreateServiceToken{Token: lasting("id1")}, &DeleteServiceToken{Account: fleet, Name: "t1"},
		&CreateServiceToken{Token: lasting("id2")})
	want(t, "recreated", s.do(rotation("new", hour)), NotFound)
	wantToken(t, s, lasting("id2"))
}

func TestATokenThatDeletesItselfDeletesNoOther(t *testing.T) {
	s := newStory(t)
	s.mustDo(&CreateServiceToken{Token: lasting("id2")})
	want(t, "delete of a previous one", s.do(&DeleteServiceToken{Account: fleet, Name: "t1", ID: "id1"}), NotFound)
	wantToken(t, s, lasting("id2"))
	want(t, "delete of this one", s.do(&DeleteServiceToken{Account: fleet, Name: "t1", ID: "id2"}), OK)
	wantNames(t, s.Current(), fleet)
}

func use(id string, at int64) *NoteTokenUses {
	return &NoteTokenUses{Uses: []TokenUse{{Account: fleet, Name: "t1", ID: id, At: at}}}
}

func TestALastUseNeverGoesBackwards(t *testing.T) {
	s := newStory(t)
	s.mustDo(&CreateServiceToken{Token: lasting("id1")}, use("id1", 3*hour), use("id1", 2*hour))
	used := lasting("id1")
	used.LastUsed = 3 * hour
	wantToken(t, s, used)
}

func TestAUseIsNotRecordedForATokenThatWasRecreated(t *testing.T) {
	s := newStory(t)
	s.mustDo(&CreateServiceToken{Token: lasting("id1")}, &DeleteServiceToken{Account: fleet, Name: "t1"},
		&CreateServiceToken{Token: lasting("id2")}, use("id1", 3*hour))
	wantToken(t, s, lasting("id2"))
}

func TestTheUsesOfManyTokensAreRecordedAtOnce(t *testing.T) {
	s := newStory(t)
	s.mustDo(&CreateServiceToken{Token: token(fleet, "a")}, &CreateServiceToken{Token: token(fleet, "b")},
		&NoteTokenUses{Uses: []TokenUse{
			{Account: fleet, Name: "a", At: hour}, {Account: fleet, Name: "gone", At: hour}, {Account: fleet, Name: "b", At: 2 * hour},
		}})
	for name, at := range map[string]int64{"a": hour, "b": 2 * hour} {
		used := token(fleet, name)
		used.LastUsed = at
		wantToken(t, s, used)
	}
	wantNames(t, s.Current(), fleet, "a", "b")
}

func TestATokenThatWasReadDoesNotChange(t *testing.T) {
	s := newStory(t)
	s.mustDo(&CreateServiceToken{Token: lasting("id1")})
	read, _ := s.Current().ServiceToken(fleet, "t1")
	s.mustDo(use("id1", hour), rotation("new", hour))
	if !reflect.DeepEqual(*read, lasting("id1")) {
		t.Errorf("the record became %+v", *read)
	}
}

func TestAPurgeDropsExpiredOAuthTokens(t *testing.T) {
	s := issued(t, pair("1", ann), pair("2", ann), single("3", ann))
	all := []string{"1", "2", "3", "none"}
	s.mustDo(&PurgeExpired{Now: hour / 3, OAuthTokens: all})
	want(t, "left after the single one has expired", ids(s.Current().OAuthTokens()), "1 2 ")
	wantIndexed(t, s.Current())
	s.mustDo(&PurgeExpired{Now: 24*hour - 1, OAuthTokens: all})
	want(t, "left a millisecond before the end", ids(s.Current().OAuthTokens()), "1 2 ")
	s.mustDo(&PurgeExpired{Now: 24 * hour, OAuthTokens: []string{"1"}})
	want(t, "left of two expired ones, one of them named", ids(s.Current().OAuthTokens()), "2 ")
	wantIndexed(t, s.Current())
}

func TestAPurgeDropsOldReplacementPairs(t *testing.T) {
	s := issued(t, pair("1", ann), pair("2", ann))
	s.mustDo(refresh("1", 100), refresh("2", 200))
	left := func() (list string) {
		for n := range s.Current().ReplacementPairs() {
			list += n.ID + " "
		}
		return list
	}
	both := []string{"1", "2", "none"}
	s.mustDo(&PurgeExpired{Now: 24 * hour, ReplacementPairs: both, ReplacementPairsBefore: 100})
	want(t, "left", left(), "1 2 ")
	s.mustDo(&PurgeExpired{Now: 24 * hour, ReplacementPairs: both, ReplacementPairsBefore: 101})
	want(t, "left", left(), "2 ")
	want(t, "tokens", ids(s.Current().OAuthTokens()), "1 1+ 2 2+ ")
	want(t, "a late refresh", s.do(refresh("1", 300)), Refreshed)
}

func TestAPurgeDropsServiceTokensThatExpiredLongAgo(t *testing.T) {
	s := newStory(t)
	var all []TokenKey
	for name, expires := range map[string]int64{"forever": 0, "later": 2 * hour, "over": hour} {
		expiring := token(fleet, name)
		expiring.Expires = expires
		s.mustDo(&CreateServiceToken{Token: expiring})
		all = append(all, TokenKey{Account: fleet, Name: name})
	}
	s.mustDo(&PurgeExpired{Now: 9 * hour, ServiceTokens: all, ServiceTokensBefore: hour})
	wantNames(t, s.Current(), fleet, "forever", "later", "over")
	s.mustDo(&PurgeExpired{Now: 9 * hour, ServiceTokens: append(all, TokenKey{Account: fleet, Name: "none"}), ServiceTokensBefore: hour + 1})
	wantNames(t, s.Current(), fleet, "forever", "later")
}

// A leader's purge is on its way while the name is taken by another token.
func TestAPurgeKeepsATokenThatWasRecreated(t *testing.T) {
	s := newStory(t)
	over, recreated := token(fleet, "t1"), token(fleet, "t1")
	over.Expires, recreated.Expires = hour, 20*hour
	s.mustDo(&CreateServiceToken{Token: over}, &DeleteServiceToken{Account: fleet, Name: "t1"}, &CreateServiceToken{Token: recreated},
		&PurgeExpired{Now: 9 * hour, ServiceTokens: []TokenKey{{Account: fleet, Name: "t1"}}, ServiceTokensBefore: 8 * hour})
	wantToken(t, s, recreated)
}

func TestATokenIsTrackedFromItsLevelUntilARotationNamesNoRecipient(t *testing.T) {
	s := bootstrapped(t)
	tracked := func(name string) bool { found, _ := s.Current().ServiceToken(fleet, name); return found.Tracked }
	s.mustDo(&CreateServiceToken{Token: token(fleet, "old")}, s.everybody(), &CreateServiceToken{Token: lasting("id1")})
	want(t, "created before the upgrade", tracked("old"), false)
	want(t, "created after it", tracked("t1"), true)
	s.mustDo(rotation("new", 0))
	want(t, "rotated", tracked("t1"), false)
}
