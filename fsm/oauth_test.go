package fsm

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

var (
	app  = Client{Username: "app", Realm: "native"}
	ann  = Owner{Username: "ann", Realm: "native"}
	anna = Owner{Username: "anna", Realm: "native"}
	file = Owner{Username: "ann", Realm: "default_file"}
)

// pair is an access token of a third of an hour and a refresh token of a day,
// made at time 1 for the client app.
func pair(id string, owner Owner) OAuthToken {
	return OAuthToken{
		ID: id, Access: "access-" + Sensitive(id), Refresh: "refresh-" + Sensitive(id),
		Created: 1, Expires: hour / 3, Until: 24 * hour, Owner: owner, Client: app,
	}
}

// single is what client credentials get: no refresh token.
func single(id string, owner Owner) OAuthToken {
	t := pair(id, owner)
	t.Refresh, t.Until, t.Client = "", t.Expires, Client{owner.Username, owner.Realm}
	return t
}

// createdByRunAs is what client credentials get while app runs as the owner.
func createdByRunAs(id string, owner Owner) OAuthToken {
	t := single(id, owner)
	t.Client = app
	return t
}

// refresh is a refresh by app at that time; the new pair has the id id+"+".
func refresh(id string, now int64) *RefreshOAuthToken {
	successor := pair(id+"+", ann)
	successor.Created = now
	return &RefreshOAuthToken{
		ID: id, Refresh: "refresh-" + Sensitive(id), Client: app, Now: now,
		New: successor, Sealed: "sealed-" + Sensitive(id),
	}
}

// issued returns a machine that has these tokens.
func issued(t *testing.T, tokens ...OAuthToken) *story {
	s := newStory(t)
	for _, token := range tokens {
		s.mustDo(&CreateOAuthToken{Token: token})
	}
	return s
}

func wantOAuth(t *testing.T, s *story, want OAuthToken) {
	t.Helper()
	if got, there := s.Current().OAuthToken(want.ID); !there || !reflect.DeepEqual(*got, want) {
		t.Errorf("token %s: got %+v, want %+v", want.ID, got, want)
	}
	wantIndexed(t, s.Current())
}

// wantIndexed checks that both indexes have the same records.
func wantIndexed(t rapid.TB, s *State) {
	t.Helper()
	want := map[string]*OAuthToken{}
	for token := range s.OAuthTokens() {
		want[ownerKey(token)] = token
	}
	got := map[string]*OAuthToken{}
	for owned := range walk(s.byOwner, "") {
		got[owned.key()] = owned.token
	}
	if !reflect.DeepEqual(got, want) || s.byOwner.Len() != s.oauthTokens.Len() {
		t.Errorf("by owner there are %v, by id %v", got, want)
	}
	rebuilt := *s
	if !rebuilt.reindexImported() || !reflect.DeepEqual(all(s.imported), all(rebuilt.imported)) {
		t.Errorf("the index of imported keys has %q, the tokens %q", all(s.imported), all(rebuilt.imported))
	}
	if rebuilt.recount(); !slices.Equal(all(s.tallies), all(rebuilt.tallies)) {
		t.Errorf("the tallies are %v, and the records add up to %v", all(s.tallies), all(rebuilt.tallies))
	}
	rebuilt.users, rebuilt.roles, rebuilt.privileges = treeOf(all(s.users)), treeOf(all(s.roles)), treeOf(all(s.privileges))
	rebuilt.people, rebuilt.issuers, rebuilt.replacementPairs = treeOf(all(s.people)), treeOf(all(s.issuers)), treeOf(all(s.replacementPairs))
	if s.Size() != rebuilt.Size() {
		t.Errorf("the size is %d, and the records add up to %d", s.Size(), rebuilt.Size())
	}
}

// ids of tokens, in the order in which they come.
func ids(tokens func(func(*OAuthToken) bool)) string {
	list := ""
	for t := range tokens {
		list += t.ID + " "
	}
	return list
}

func TestAnOAuthTokenIsFoundByItsID(t *testing.T) {
	s := issued(t, pair("1", ann))
	wantOAuth(t, s, pair("1", ann))
	want(t, "the same id", s.do(&CreateOAuthToken{Token: pair("1", anna)}), Exists)
	wantOAuth(t, s, pair("1", ann))
}

func TestOAuthTokensAreFoundByTheirOwner(t *testing.T) {
	s := issued(t, pair("1", ann), pair("2", file), pair("3", anna), pair("4", ann))
	for _, c := range []struct{ username, realm, want string }{
		{"ann", "native", "1 4 "}, {"anna", "native", "3 "}, {"an", "native", ""}, {"ann", "default_file", "2 "},
	} {
		what := fmt.Sprintf("tokens of %q in %q", c.username, c.realm)
		want(t, what, ids(s.Current().OAuthTokensOf(c.username, c.realm)), c.want)
	}
	for first := range s.Current().OAuthTokensOf("ann", "native") {
		want(t, "first of a walk that is cut short", first.ID, "1")
		break
	}
}

func TestOwnersWithSimilarNamesAreKeptApart(t *testing.T) {
	for _, other := range []Owner{
		{Username: "ann\x00", Realm: "native"}, {Username: `ann"`, Realm: "native"}, {Username: `n"ann`, Realm: "nativ"},
	} {
		s := issued(t, pair("1", other))
		want(t, fmt.Sprintf("beside %q", other.Username), ids(s.Current().OAuthTokensOf("ann", "native")), "")
	}
}

func TestTheStateRecordsWhenTheFirstOAuthTokenWasCreated(t *testing.T) {
	s := newStory(t)
	want(t, "before the first", s.Current().OAuthSince(), 0)
	first, second := pair("1", ann), pair("2", ann)
	first.Created, second.Created = 5, 6
	s.mustDo(&CreateOAuthToken{Token: first}, &CreateOAuthToken{Token: second},
		&PurgeExpired{Now: 24 * hour, OAuthTokens: []string{"1", "2"}})
	want(t, "when all are gone", s.Current().OAuthSince(), 5)
	s.restore(saved(t, s.Machine))
	want(t, "after a restore", s.Current().OAuthSince(), 5)
}

func TestARefreshReplacesTheToken(t *testing.T) {
	s := issued(t, pair("1", ann))
	want(t, "refresh", s.do(refresh("1", hour)), OK)
	spent, successor := pair("1", ann), pair("1+", ann)
	spent.Refreshed, successor.Created = hour, hour
	wantOAuth(t, s, spent) // its access token lives on
	wantOAuth(t, s, successor)
	want(t, "refresh of the successor", s.do(refresh("1+", 2*hour)), OK)
}

func TestOneOfManyRefreshesIsAppliedAndItsPairIsKept(t *testing.T) {
	s := issued(t, pair("1", ann))
	s.mustDo(refresh("1", hour))
	for i := range int64(20) {
		late := refresh("1", hour+i)
		late.New.ID, late.Sealed = fmt.Sprint("late ", i), "another"
		want(t, "a late one", s.do(late), Refreshed)
	}
	want(t, "tokens", ids(s.Current().OAuthTokens()), "1 1+ ")
	kept, there := s.Current().ReplacementPair("1")
	if !there || *kept != (ReplacementPair{ID: "1", At: hour, Sealed: "sealed-1"}) {
		t.Errorf("the replacement pair is %+v, found is %v", kept, there)
	}
}

func TestARefreshTokenIsUsedOnceWhateverTheClock(t *testing.T) {
	s := issued(t, pair("1", ann))
	s.mustDo(refresh("1", 0))
	late := refresh("1", 0)
	late.New.ID = "late"
	want(t, "the second, by a clock that stands at zero", s.do(late), Refreshed)
}

func TestARefusedRefreshChangesNothing(t *testing.T) {
	invalid := pair("invalid", ann)
	invalid.RefreshInvalidatedBy = "r0"
	refused := func(id string, now int64, change func(*RefreshOAuthToken)) *RefreshOAuthToken {
		r := refresh(id, now)
		change(r)
		return r
	}
	for name, c := range map[string]struct {
		refresh *RefreshOAuthToken
		want    Code
	}{
		"an unknown id":     {refresh("none", 1), NotFound},
		"another secret":    {refused("1", 1, func(r *RefreshOAuthToken) { r.Refresh = "guess" }), NotFound},
		"no refresh token":  {refused("single", 1, func(r *RefreshOAuthToken) { r.Refresh = "" }), NotFound},
		"at its end":        {refresh("1", 24*hour), Expired},
		"invalidated":       {refresh("invalid", 1), Invalidated},
		"another client":    {refused("1", 1, func(r *RefreshOAuthToken) { r.Client.Username = "spy" }), NotTheClient},
		"another realm":     {refused("1", 1, func(r *RefreshOAuthToken) { r.Client.Realm = "default_file" }), NotTheClient},
		"a successor's id":  {refused("1", 1, func(r *RefreshOAuthToken) { r.New.ID = "single" }), Exists},
		"its own successor": {refused("1", 1, func(r *RefreshOAuthToken) { r.New.ID = "1" }), Exists},
	} {
		t.Run(name, func(t *testing.T) {
			s := issued(t, pair("1", ann), single("single", ann), invalid)
			before := contentsOf(s.Current())
			want(t, "refresh", s.do(c.refresh), c.want)
			wantContents(t, contentsOf(s.Current()), before)
		})
	}
}

func TestARefreshTokenIsValidUntilItExpires(t *testing.T) {
	s := issued(t, pair("1", ann))
	want(t, "a millisecond before it", s.do(refresh("1", 24*hour-1)), OK)
}

func TestAnInvalidAccessTokenCanBeRefreshed(t *testing.T) {
	s := issued(t, pair("1", ann))
	s.mustDo(&InvalidateOAuthToken{ID: "1", Access: "access-1", By: "r1"})
	want(t, "refresh", s.do(refresh("1", 1)), OK)
}

func TestAnOAuthTokenThatWasReadDoesNotChange(t *testing.T) {
	s := issued(t, pair("1", ann))
	read, _ := s.Current().OAuthToken("1")
	s.mustDo(&InvalidateOAuthTokens{Realm: "native", By: "r0", Now: 24 * hour}, refresh("1", 1),
		&InvalidateOAuthTokens{Realm: "native", By: "r1", Now: 1},
		&InvalidateOAuthToken{ID: "1", Refresh: "refresh-1", By: "r2"})
	if !reflect.DeepEqual(*read, pair("1", ann)) {
		t.Errorf("the record became %+v", *read)
	}
}

// invalidatedBy counts access tokens and refresh tokens separately, as package oauth
// does.
func invalidatedBy(s *State, request string) int {
	n := 0
	for t := range s.OAuthTokens() {
		if t.AccessInvalidatedBy == request {
			n++
		}
		if t.RefreshInvalidatedBy == request {
			n++
		}
	}
	return n
}

func TestTheTokensOfAPairAreInvalidatedSeparately(t *testing.T) {
	s := issued(t, pair("1", ann), pair("2", ann))
	want(t, "access", s.do(&InvalidateOAuthToken{ID: "1", Access: "access-1", By: "r1"}), OK)
	want(t, "refresh", s.do(&InvalidateOAuthToken{ID: "2", Refresh: "refresh-2", By: "r2"}), OK)
	first, second := pair("1", ann), pair("2", ann)
	first.AccessInvalidatedBy, second.RefreshInvalidatedBy = "r1", "r2"
	wantOAuth(t, s, first)
	wantOAuth(t, s, second)
}

func TestATokenIsInvalidatedByOneRequest(t *testing.T) {
	for what, token := range map[string]InvalidateOAuthToken{
		"access": {ID: "1", Access: "access-1"}, "refresh": {ID: "1", Refresh: "refresh-1"},
	} {
		s := issued(t, pair("1", ann))
		by := func(request string) Code {
			invalidate := token
			invalidate.By = request
			return s.do(&invalidate)
		}
		want(t, what, by("r1"), OK)
		want(t, what+" by another request", by("r2"), Invalidated)
		want(t, what+" by the same request, asked again", by("r1"), OK)
		want(t, "invalidated by the first", invalidatedBy(s.Current(), "r1"), 1)
		want(t, "invalidated by the other", invalidatedBy(s.Current(), "r2"), 0)
	}
}

func TestUnknownTokensAreNotInvalidated(t *testing.T) {
	s := issued(t, pair("1", ann), single("2", ann))
	before := contentsOf(s.Current())
	for what, c := range map[string]InvalidateOAuthToken{
		"an unknown id":                   {ID: "none", Access: "access-1"},
		"another access token":            {ID: "1", Access: "guess"},
		"another refresh token":           {ID: "1", Refresh: "guess"},
		"an access token as the other":    {ID: "1", Refresh: "access-1"},
		"nothing":                         {ID: "1"},
		"a refresh token that is not one": {ID: "2", Refresh: ""},
	} {
		c.By = "r1"
		want(t, what, s.do(&c), NotFound)
	}
	wantContents(t, contentsOf(s.Current()), before)
}

func TestAnOwnersTokensAreInvalidatedAndCounted(t *testing.T) {
	for _, c := range []struct {
		what, username, realm string
		want                  int
	}{
		{"a user of a realm", "ann", "native", 3},
		{"a user of any realm", "ann", "", 5},
		{"a realm", "", "native", 5},
		{"everybody", "", "", 7},
		{"a user without tokens", "bob", "native", 0},
		{"a realm without tokens", "", "ldap", 0},
	} {
		t.Run(c.what, func(t *testing.T) {
			s := issued(t, pair("1", ann), single("2", ann), pair("3", anna), pair("4", file))
			s.mustDo(&InvalidateOAuthTokens{Username: c.username, Realm: c.realm, By: "r1", Now: 1})
			want(t, "invalidated", invalidatedBy(s.Current(), "r1"), c.want)
			wantIndexed(t, s.Current())
			s.mustDo(&InvalidateOAuthTokens{Username: c.username, Realm: c.realm, By: "r2", Now: 1})
			want(t, "invalidated by a second request", invalidatedBy(s.Current(), "r2"), 0)
			want(t, "counted by the first", invalidatedBy(s.Current(), "r1"), c.want)
		})
	}
}

// A user who ran as the owner authenticated for the token. A client that used the owner's
// password did not.
func TestATokenIsInvalidatedWithTheUserWhoRanAsItsOwner(t *testing.T) {
	for _, c := range []struct {
		username, realm string
		want            int
	}{
		{"app", "native", 1}, {"app", "", 1}, {"app", "default_file", 0}, {"ann", "default_file", 1}, {"ann", "native", 2}, {"", "native", 3},
	} {
		s := issued(t, createdByRunAs("1", file), pair("2", ann))
		s.mustDo(&InvalidateOAuthTokens{Username: c.username, Realm: c.realm, By: "r1", Now: 1})
		want(t, "invalidated with "+c.username+" of "+c.realm, invalidatedBy(s.Current(), "r1"), c.want)
	}
}

func TestOnlyValidTokensAreInvalidatedWithTheirOwner(t *testing.T) {
	spent, invalid, half := pair("spent", ann), pair("invalid", ann), pair("half", ann)
	spent.Refreshed = 1
	invalid.AccessInvalidatedBy, invalid.RefreshInvalidatedBy = "r0", "r0"
	half.AccessInvalidatedBy = "r0"
	for _, c := range []struct {
		what  string
		token OAuthToken
		now   int64
		want  int
	}{
		{"a good pair, just before its access token's end", pair("1", ann), hour/3 - 1, 2},
		{"a pair at its access token's end", pair("1", ann), hour / 3, 1},
		{"a pair just before its end", pair("1", ann), 24*hour - 1, 1},
		{"a pair at its end", pair("1", ann), 24 * hour, 0},
		{"a single token at its end", single("1", ann), hour / 3, 0},
		{"a pair that was refreshed", spent, 1, 1},
		{"a pair that was invalidated", invalid, 1, 0},
		{"a pair of which one was invalidated", half, 1, 1},
	} {
		s := issued(t, c.token)
		s.mustDo(&InvalidateOAuthTokens{Username: "ann", By: "r1", Now: c.now})
		want(t, c.what, invalidatedBy(s.Current(), "r1"), c.want)
		if got, _ := s.Current().OAuthToken(c.token.ID); got.Refresh == "" && got.RefreshInvalidatedBy != "" {
			t.Errorf("%s: a refresh token that does not exist was invalidated", c.what)
		}
	}
}

func TestARefreshAfterInvalidationIsRefused(t *testing.T) {
	s := issued(t, pair("1", ann))
	s.mustDo(&InvalidateOAuthTokens{Username: "ann", By: "r1", Now: 1})
	want(t, "refresh", s.do(refresh("1", 1)), Invalidated)
}

func TestAnInvalidationIncludesTheReplacementPair(t *testing.T) {
	s := issued(t, pair("1", ann))
	s.mustDo(refresh("1", 1), &InvalidateOAuthTokens{Username: "ann", By: "r1", Now: 1})
	want(t, "both access tokens and the unspent refresh token", invalidatedBy(s.Current(), "r1"), 3)
	want(t, "refresh of the successor", s.do(refresh("1+", 1)), Invalidated)
}
