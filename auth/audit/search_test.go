package audit

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func recordOf(t *testing.T, node string, e Event) Record {
	t.Helper()
	r, ok := ParseRecord(Source{ID: "id-" + node, Name: node}.encode(nil, e))
	if !ok {
		t.Fatalf("%+v cannot be read", e)
	}
	return r
}

func changeEvent(user, name, path string, fields ...Field) Event {
	return Event{Kind: SecurityConfigChange, Time: moment, User: User{Name: user}, Change: Change{name, strings.Split(path, "."), fields, Success}}
}

func (e Event) at(method, path string) Event {
	e.Origin = Origin{Type: OriginREST, Method: method, Path: path}
	return e
}

var (
	revocation = changeEvent("ann", "delete_service_token", "delete.service_token", Field{"namespace", "apps"}, Field{"service", "ci"}, Field{"name", "build"})
	passage    = Event{
		Kind: AccessGranted, Time: moment, User: User{Name: "apps/ci"}, Authentication: Authentication{TokenName: "build"},
		Action: "cluster:monitor/jeton/gateway", Gateway: Gateway{Host: "shop.example", Method: "GET", Path: "/cart"},
	}
	intrusion = Event{Kind: AccessDenied, Time: moment, User: User{Name: "zoë <b>"}}.at("DELETE", "/_security/service/apps/ci")
)

func TestEventsReadAsSentences(t *testing.T) {
	session := changeEvent("ann", "create_token", "create.token.user", Field{"name", "ann"})
	doubtful, late := revocation, passage
	late.Authentication.Previous = true
	renewal := changeEvent("ann", "rotate_service_token", "change.service_token", Field{"namespace", "a"}, Field{"service", "b"}, Field{"name", "c"}, Field{"expiration", 1})
	doubtful.Change.Outcome = Unknown
	for want, e := range map[string]Event{
		"ann revoked the token build of apps/ci":                                                revocation,
		"ann revoked the token build of apps/ci, or tried to: the outcome is unknown":           doubtful,
		"apps/ci (token build) was allowed GET shop.example/cart at a gateway":                  passage,
		`"zoë <b>" was refused DELETE /_security/service/apps/ci`:                               intrusion,
		"apps/ci (token build, previous secret) was allowed GET shop.example/cart at a gateway": late,
		"ann rotated the token c of a/b and set its expiry":                                     renewal,
		"ann signed in to the console":                                                          session.at("POST", "/_console/sign-in"),
		"ann obtained an access token":                                                          session.at("POST", "/oauth2/token"),
		"ann saved the user {roles} without roles, disabled":                                    changeEvent("ann", "put_user", "put.user", Field{"name", "{roles}"}, Field{"enabled", false}, Field{"roles", []string{}}),
		"The cluster raised the feature level to 3":                                             changeEvent("", "raise_level", "change.feature_level", Field{"level", 3}),
		"ann made the change paint_shed: red":                                                   changeEvent("ann", "paint_shed", "change.shed", Field{"name", "red"}),
	} {
		if got := recordOf(t, "node0", e).Sentence(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestASentenceNamesTheWorkloadAndWhyItsJWTWasRefused(t *testing.T) {
	const job = "repo:acme/shop"
	event := func(kind Kind, user string, a Authentication) Event {
		return Event{Kind: kind, Time: moment, User: User{Name: user}, Authentication: a}.at("GET", "/x")
	}
	for want, e := range map[string]Event{
		"apps/ci (trust main, subject repo:acme/shop) was allowed GET /x":              event(AccessGranted, "apps/ci", Authentication{TokenName: "main", TokenType: trustType, Subject: job}),
		"apps/ci (trust main) was allowed GET /x":                                      event(AccessGranted, "apps/ci", Authentication{TokenName: "main", TokenType: trustType}),
		"apps/ci (subject repo:acme/shop) failed to authenticate for GET /x: no trust": event(AuthenticationFailed, "apps/ci", Authentication{Subject: job, Failure: "no trust"}),
		"A workload (subject repo:acme/shop) was refused GET /x: no trust":             event(AuthenticationFailed, "", Authentication{Subject: job, Failure: "no trust"}),
		"A caller with an invalid credential was refused GET /x: expired":              event(AuthenticationFailed, "", Authentication{Failure: "expired"}),
	} {
		if got := recordOf(t, "node0", e).Sentence(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestEveryDocumentedChangeHasASentence(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/audit.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "| subject | `event.action` | object |\n|---|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	documented := 0
	for row := range strings.Lines(table) {
		for _, match := range regexp.MustCompile("(?:^|,) `(\\w+)`").FindAllStringSubmatch(strings.Split(row, "|")[2], -1) {
			name := match[1]
			if documented++; deeds[name] == "" {
				t.Errorf("%s has no sentence: add it to deeds", name)
			}
		}
	}
	if documented != len(deeds) {
		t.Errorf("docs/reference/audit.md has %d changes, and deeds has %d", documented, len(deeds))
	}
}

func TestAQuerySelectsByAccountTokenAndAction(t *testing.T) {
	o := options(t)
	l := opened(t, o)
	for _, e := range []Event{revocation, passage, intrusion} {
		l.Record(e)
	}
	closed(t, l)
	const revoked, passed, refused = "delete_service_token", "access_granted", "access_denied"
	for q, want := range map[Query][]string{
		{}:                                   {refused, passed, revoked},
		{Account: "apps/*"}:                  {refused, passed, revoked},
		{Account: "apps/c"}:                  nil,
		{Account: "zoë <b>"}:                 {refused},
		{Account: "apps/ci", Token: "build"}: {passed, revoked},
		{Account: "ann", Token: "build"}:     nil,
		{Action: "jeton/gateway"}:            {passed},
		{Only: Changes}:                      {revoked},
		{Only: Refusals}:                     {refused},
		{Only: UnknownOutcomes}:              nil,
	} {
		q.Limit = 10
		found, err := l.Search(t.Context(), q)
		var got []string
		for _, r := range found.Records {
			got = append(got, r.Action)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%+v: %v, %v", q, got, err)
		}
	}
}

func TestASearchGoesBackThroughRolledOverFiles(t *testing.T) {
	o := options(t)
	o.MaxSize, o.MaxFiles = chunk, 100
	l := opened(t, o)
	const events = 2000
	for i := range events {
		l.Record(event(i))
	}
	closed(t, l)
	if files, _ := l.out.rolled(); len(files) < 3 {
		t.Fatalf("%d rolled-over files", len(files))
	}
	for _, c := range []struct{ since, until, limit, want int }{{0, events, events, events}, {0, events, 5, 5}, {100, 900, events, 801}, {7, 7, 1, 1}} {
		found, err := l.Search(t.Context(), Query{Since: event(c.since).Time, Until: event(c.until).Time, Limit: c.limit})
		if err != nil || len(found.Records) != c.want || found.More != (c.want == 5) {
			t.Fatalf("%+v: %d records, more: %v, %v", c, len(found.Records), found.More, err)
		}
		for i, r := range found.Records {
			if want := event(min(c.until, events-1) - i); r.Detail != want.Action {
				t.Fatalf("%+v: record %d is %s", c, i, r.Detail)
			}
		}
	}
	late, cancel := context.WithCancel(t.Context())
	cancel()
	if found, err := l.Search(late, Query{Limit: 1}); err != nil || !found.Unsearched.Equal(event(events-1).Time) {
		t.Errorf("without time: %+v, %v", found, err)
	}
}

func TestLinesAreReadBackwardAcrossBlocks(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var want []string
	for i := range 40 {
		want = append(want, fmt.Sprint(i, strings.Repeat("x", random.IntN(2<<random.IntN(20)))))
	}
	text := strings.Join(want, "\n")
	var got []string
	err := linesBackward(strings.NewReader(text), int64(len(text)), func(line []byte) bool {
		got = append(got, string(line))
		return true
	})
	if slices.Reverse(got); err != nil || !slices.Equal(got, want) {
		t.Errorf("%d lines, %v", len(got), err)
	}
}

func TestMergingLeavesNoGapAndShowsAChangeOnce(t *testing.T) {
	cut := Found{Records: []Record{recordOf(t, "a", event(9)), recordOf(t, "a", event(5))}, More: true}
	whole := Found{Records: []Record{recordOf(t, "b", event(7)), recordOf(t, "b", event(1))}}
	if all := Merge(10, cut, whole); len(all.Records) != 3 || all.Records[1].Node != "b" || !all.More {
		t.Errorf("%+v", all)
	}

	forwarded := revocation
	forwarded.User, forwarded.Origin, forwarded.Time = User{}, Origin{Type: OriginTransport, Member: "id-follower"}, moment.Add(-time.Millisecond)
	leader := Found{Records: []Record{recordOf(t, "leader", forwarded)}}
	if all := Merge(10, leader, Found{Records: []Record{recordOf(t, "follower", revocation)}}); len(all.Records) != 1 || all.Records[0].User != "ann" {
		t.Errorf("%+v", all)
	}
	if all := Merge(10, leader); len(all.Records) != 1 {
		t.Errorf("without the follower: %+v", all)
	}
}

func TestASearchForAnActionFindsItsRefusalsToo(t *testing.T) {
	line := linePrefix + `2026-05-04T13:00:00,000+0000","event.type":"transport","event.action":"access_denied",` +
		`"user.name":"ann","action":"cluster:admin/xpack/security/user/change_password"}`
	r, ok := ParseRecord([]byte(line))
	for _, only := range []Class{"", Refusals} {
		if q := (Query{Action: "change_password", Only: only}); !ok || !q.Selects(r) {
			t.Errorf("%+v does not select %+v", q, r)
		}
	}
}
