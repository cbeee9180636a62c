package fsm

import "testing"

var goldenConditionalChanges = map[string]Command{
	"put_user-if":               &PutUser{User: goldenUser, If: IfAbsent},
	"rotate_service_token-if":   &RotateServiceToken{Account: "apps/ci", Name: "t", ID: "id", Hash: "{SHA256}hash", If: "0123456789abcdef0123456789abcdef"},
	"put_settings-if_no_issuer": &PutSettings{Issuer: new("https://jeton.example"), IfNoIssuer: true},
}

func init() {
	for name, c := range goldenConditionalChanges {
		goldenProposals[name] = Proposal{ID: "9f1c1801", Seen: 1801, Command: c}
	}
}

func TestOnlyAConditionNeedsTheLevelOfConditions(t *testing.T) {
	for name, c := range goldenConditionalChanges {
		want(t, "level of "+name, LevelOf(c), ConditionsLevel)
	}
	for _, c := range []Command{new(PutUser), new(RotateServiceToken), new(PutSettings)} {
		want(t, "level of "+NameOf(c), LevelOf(c), OldestLevel)
	}
}

// Logs contain ETags, so a replay decides differently if one of these changes.
func TestTheETagsOfUsersAndTokensStay(t *testing.T) {
	want(t, "user", goldenUser.ETag(), "052a1a01545576ef244639c3cdeec2ee")
	want(t, "token", (&ServiceToken{Expires: 1000}).ETag(), "b6cfba63f75c77ef421701d95e7e958e")
	want(t, "renewable token", (&ServiceToken{Expires: 1000, Renewal: &Renewal{Lifetime: 500}}).ETag(), "cbc18fe400df3dfa3e0b6981e81f351e")
}
