package audit

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestTheLatestEventsAreRead(t *testing.T) {
	o := options(t)
	o.MaxSize = 4 * readSize
	l := opened(t, o)
	const before = 120
	for i := range before {
		e := event(i)
		e.Origin.Path = strings.Repeat("x", maxPath)
		e.Origin.Query = e.Origin.Path
		e.Action = strings.Repeat("x", maxText)
		e.User.Roles = []string{e.Action, e.Action, e.Action, e.Action}
		l.Record(e)
	}
	l.Record(Event{
		Kind: SecurityConfigChange, Time: moment, User: User{Name: "ann"},
		Change: Change{Name: "delete_service_token", Path: []string{"delete", "service_token"}, Fields: []Field{{"namespace", "apps"}, {"service", "ci"}, {"name", "build"}}, Outcome: Unknown},
	})
	l.Record(Event{
		Kind: SecurityConfigChange, Time: moment, User: User{Name: "ann"}, Origin: Origin{Address: "[::1]:4000"},
		Change: Change{Name: "put_user", Path: []string{"put", "user"}, Fields: []Field{{"name", "bob"}, {"enabled", true}, {"roles", []string{"a", "b"}}, {"realms", []string{}}}, Outcome: Success},
	})
	l.Record(Event{Kind: AuthenticationFailed, Time: moment, User: User{Name: "apps/ci"}, Authentication: Authentication{TokenName: "build"}})
	closed(t, l)
	entries, err := l.Latest()
	if err != nil || len(entries) < 3 || len(entries) >= before {
		t.Fatal(len(entries), err)
	}
	for i, want := range []Entry{
		{Time: moment, Action: "delete_service_token", Outcome: Unknown, User: "ann", Detail: "apps/ci/build"},
		{Time: moment, Action: "put_user", Outcome: Success, User: "ann", Address: "::1", Detail: "bob, enabled: true, roles: a b"},
		{Time: moment, Action: "authentication_failed", Outcome: Refused, User: "apps/ci", Detail: "build"},
	} {
		got := entries[len(entries)-3+i]
		if got.Time = got.Time.UTC(); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestAPipeIsNotRead(t *testing.T) {
	o := options(t)
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(o.Dir, o.Name+".json")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	reader, err := os.OpenFile(path, os.O_RDWR, 0) // does not wait for a writer
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	if entries, err := opened(t, o).Latest(); err != nil || len(entries) > 0 {
		t.Error(entries, err)
	}
}
