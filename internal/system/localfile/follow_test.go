package localfile

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/system/machine"
	"jeton/internal/testing/testkit"
)

// quick is for tests that do not depend on change notifications.
func quick() pace { return pace{poll: 5 * time.Millisecond, settle: time.Millisecond} }

// absent stands for the nil content.
const absent = "(absent)"

// story collects the reports and the log of a Follower.
type story struct {
	*testing.T
	*Follower
	contents chan string
	log      *testkit.Log
}

func followed(t *testing.T, path string, pace pace) *story {
	t.Helper()
	return followedWith(t, path, ReadOrAbsent, pace)
}

func followedWith(t *testing.T, path string, read func(string) ([]byte, error), pace pace) *story {
	t.Helper()
	s := &story{T: t, contents: make(chan string, 100), log: &testkit.Log{}}
	f := follow(path, slog.New(slog.NewTextHandler(s.log, nil)), func(data []byte) {
		if data == nil {
			s.contents <- absent
		} else {
			s.contents <- string(data)
		}
	}, read, pace)
	s.Follower = f
	t.Cleanup(f.Close)
	return s
}

// expect waits for the next report; it must come within 5 s.
func (s *story) expect(want string) {
	s.Helper()
	select {
	case got := <-s.contents:
		if got != want {
			s.Fatalf("reported %q, want %q", got, want)
		}
	case <-time.After(5 * time.Second):
		s.Fatalf("%q was not reported within 5 s", want)
	}
}

func (s *story) expectLogged(text string) {
	s.Helper()
	for deadline := time.Now().Add(5 * time.Second); !strings.Contains(s.log.String(), text); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			s.Fatalf("%q was not logged, but: %s", text, s.log)
		}
	}
}

func put(t *testing.T, path, content string) {
	t.Helper()
	if err := Write(path, []byte(content)); err != nil {
		t.Fatal(err)
	}
}

func appendTo(t *testing.T, path, content string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteString(content); err != nil {
		t.Fatal(err)
	}
}

func TestTheFirstContentIsThereWhenFollowReturns(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	put(t, path, "first")
	f := followed(t, path, usualPace(machine.Machine{}))
	if len(f.contents) != 1 {
		t.Fatal("nothing was reported yet")
	}
	f.expect("first")
}

func TestChangesAreReportedWithAndWithoutNotifications(t *testing.T) {
	onlyNews := pace{poll: time.Hour, settle: time.Millisecond, notify: true}
	for name, pace := range map[string]pace{"news alone": onlyNews, "polling alone": quick(), "both": usualPace(machine.Machine{})} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "file")
			f := followed(t, path, pace)
			f.expect(absent)
			put(t, path, "made")
			f.expect("made")
			put(t, path, "replaced")
			f.expect("replaced")
			appendTo(t, path, ", and more")
			f.expect("replaced, and more")
			if err := os.Remove(path); err != nil {
				t.Fatal(err)
			}
			f.expect(absent)
			put(t, path, "")
			f.expect("")
		})
	}
}

func TestTheSameContentIsNotReportedAgain(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	put(t, path, "same")
	f := followed(t, path, quick())
	f.expect("same")
	put(t, path, "same")
	put(t, filepath.Join(filepath.Dir(path), "neighbour"), "other")
	put(t, path, "other")
	f.expect("other")
}

func TestALinkIntoAReplacedDirectoryIsFollowed(t *testing.T) {
	// Kubernetes mounts a secret as file -> ..data/file and ..data -> ..N, and changes it by
	// renaming another link over ..data.
	dir := t.TempDir()
	publish := func(version, content string) {
		t.Helper()
		if err := os.Mkdir(filepath.Join(dir, version), 0o755); err != nil {
			t.Fatal(err)
		}
		put(t, filepath.Join(dir, version, "file"), content)
		next := filepath.Join(dir, "..data_tmp")
		if err := os.Symlink(version, next); err != nil {
			t.Skipf("no symbolic links: %v", err)
		}
		if err := os.Rename(next, filepath.Join(dir, "..data")); err != nil {
			t.Fatal(err)
		}
	}
	publish("..1", "one")
	path := filepath.Join(dir, "file")
	if err := os.Symlink("..data/file", path); err != nil {
		t.Skipf("no symbolic links: %v", err)
	}
	f := followed(t, path, usualPace(machine.Machine{}))
	f.expect("one")
	publish("..2", "two")
	f.expect("two")
}

func TestTheDirectoryMayComeAndGo(t *testing.T) {
	t.Parallel() // waits for polls
	dir := filepath.Join(t.TempDir(), "config")
	path := filepath.Join(dir, "file")
	f := followed(t, path, usualPace(machine.Machine{}))
	f.expect(absent)
	for _, content := range []string{"one", "two"} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		put(t, path, content)
		f.expect(content)
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
		f.expect(absent)
	}
}

func TestAnUnreadableFileKeepsItsPreviousContentAndIsLoggedOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	put(t, path, "good")
	f := followed(t, path, quick())
	f.expect("good")

	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(path, 0o700); err != nil { // root too cannot read this
		t.Fatal(err)
	}
	// The file was briefly absent in between. The follower may or may not have noticed.
	f.expectLogged("not a regular file")
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	put(t, path, "better")
	f.expectLogged("can be read again")
	for got := ""; got != "better"; {
		select {
		case got = <-f.contents:
		case <-time.After(5 * time.Second):
			t.Fatal("the new content was not reported")
		}
	}
	if n := strings.Count(f.log.String(), "not a regular file"); n != 1 {
		t.Errorf("the error was logged %d times: %s", n, f.log)
	}
}

func TestOnlyALongFaultWithdrawsTheContentOfAFileThatGrantsAccess(t *testing.T) {
	for name, hangs := range map[string]bool{"reads fail": false, "a read hangs": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var faultEnds atomic.Int64
				read := func(string) ([]byte, error) {
					left := time.Until(time.Unix(0, faultEnds.Load()))
					if left > 0 && !hangs {
						return nil, os.ErrPermission
					}
					time.Sleep(left)
					return []byte("granted"), nil
				}
				s := followedWith(t, "file", read, pace{poll: 3 * time.Second, settle: time.Millisecond, grace: grantsGrace})
				s.expect("granted")
				// The first read of a fault is at the next poll, up to three seconds after its start.
				for range 3 {
					faultEnds.Store(time.Now().Add(grantsGrace - time.Millisecond).UnixNano())
					time.Sleep(14 * time.Second)
				}
				if len(s.contents) > 0 {
					t.Fatalf("short faults have changed the content to %q", <-s.contents)
				}

				faultEnds.Store(time.Now().Add(time.Minute).UnixNano())
				time.Sleep(grantsGrace + 3*time.Second)
				if synctest.Wait(); len(s.contents) != 1 || !s.Unreadable() {
					t.Errorf("%d reports during a long fault; unreadable: %t", len(s.contents), s.Unreadable())
				}
				time.Sleep(time.Minute)
				s.expect(absent)
				s.expect("granted")
			})
		})
	}
}

func TestAFileThatCannotBeReadAtTheStartIsReportedOnceItCan(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.Mkdir(path, 0o700); err != nil { // no file, so unreadable for root too
		t.Fatal(err)
	}
	f := followed(t, path, quick())
	f.expect(absent)
	if !strings.Contains(f.log.String(), "cannot be read") {
		t.Errorf("the error is not logged: %s", f.log)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	put(t, path, "now")
	f.expect("now")
}

func TestHalfAWriteIsNotReported(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	put(t, path, "a=1\n")
	var got []string
	f := &Follower{
		path: path, log: slog.New(slog.DiscardHandler), content: []byte("a=1\n"), pending: []byte("a=1\n"),
		read:    ReadOrAbsent,
		changed: func(data []byte) { got = append(got, string(data)) },
	}
	for _, seen := range []string{"", "a=1\nb", "a=1\nb=2\n", "a=1\nb=2\n"} {
		put(t, path, seen)
		f.look()
	}
	if len(got) != 1 || got[0] != "a=1\nb=2\n" {
		t.Errorf("reported %q", got)
	}
}

func TestNothingIsReportedAfterClose(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	f := followed(t, path, quick())
	f.expect(absent)
	f.Close()
	f.Close()
	put(t, path, "too late")
	if len(f.contents) != 0 {
		t.Error("reported")
	}
}

func TestCatchUpReportsAChangeThatNobodyHasNoticedYet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "file")
		s := followed(t, path, pace{poll: time.Hour, settle: 100 * time.Millisecond})
		s.expect(absent)
		put(t, path, "new")
		s.CatchUp(t.Context())
		if len(s.contents) != 1 {
			t.Fatal("CatchUp returned before the change was reported")
		}
		s.expect("new")

		began := time.Now()
		s.CatchUp(t.Context())
		s.Close()
		s.CatchUp(t.Context())
		if waited := time.Since(began); waited > 0 {
			t.Errorf("without a change, CatchUp waited for %s", waited)
		}
	})
}

func TestCatchUpGivesUpOnAFileThatKeepsChanging(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "file")
		s := followed(t, path, pace{poll: time.Hour, settle: 100 * time.Millisecond})
		s.expect(absent)
		put(t, path, "half")
		began := time.Now()
		var waited time.Duration
		var caller sync.WaitGroup
		caller.Go(func() {
			s.CatchUp(t.Context())
			waited = time.Since(began)
		})
		for range 40 {
			time.Sleep(33 * time.Millisecond)
			appendTo(t, path, " and more")
		}
		if caller.Wait(); waited != catchUpTimeout || len(s.contents) > 0 {
			t.Errorf("CatchUp waited for %s, and %d unfinished writes were reported", waited, len(s.contents))
		}
	})
}
