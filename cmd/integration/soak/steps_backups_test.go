//go:build linux && !race && !realtime

package soak_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"jeton/internal/testing/spec"
)

// A backup is a file, with the model's state when it was saved.
type backup struct {
	file  string
	state *spec.State
	saved time.Time
}

func saveBackup(r *run) {
	b := backup{filepath.Join(r.dir, fmt.Sprint(len(r.backups), ".backup")), r.state(), r.now()}
	r.operate("backup", "save", b.file)
	r.backups = append(r.backups, b)
}

// lastBackup prefers the newest one.
func (r *run) lastBackup() backup { return pick(r, r.backups[len(r.backups)-1], pick(r, r.backups...)) }

func restoreBackup(r *run) { r.restoreAs("") }

// restoreAs draws a restore by a superuser. The default is elastic.
func (r *run) restoreAs(user string) {
	b, o := r.lastBackup(), spec.RestoreOptions{BringBack: r.oneIn(3), Confirmed: true}
	switch {
	case r.oneIn(6):
		r.previewRestore(user, b, o)
		return
	case r.oneIn(6):
		// The model lacks some records, such as the teams' users. So it cannot promise that a used cluster
		// needs no confirmation.
		o.Confirmed = r.accepts(b, spec.RestoreOptions{BringBack: o.BringBack})
	}
	r.restore(user, b, o)
}

func (r *run) accepts(b backup, o spec.RestoreOptions) bool {
	_, accepted := r.state().Clone().Restore(b.state, o, 0, r.now())
	return accepted
}

// previewRestore is a dry run, which needs no confirmation.
func (r *run) previewRestore(user string, b backup, o spec.RestoreOptions) {
	notRestored, accepted := r.state().Clone().Restore(b.state, o, 0, r.now())
	got := r.jeton(change{by: user, about: nobody, effect: func(*spec.State) bool { return accepted }},
		"backup", "restore", b.file, "--dry-run", fmt.Sprint("--bring-back=", o.BringBack))
	r.checkNotRestored(got, notRestored)
}

// restore also lets the estate's operator repair what the restore has broken.
func (r *run) restore(user string, b backup, o spec.RestoreOptions) {
	if r.estate != nil && r.accepts(b, o) {
		defer r.estate.restoring(b, o.BringBack || b.state.Cluster != r.state().Cluster)()
	}
	r.restoreOnly(user, b, o)
}

func (r *run) restoreOnly(user string, b backup, o spec.RestoreOptions) {
	id, now := r.newID(), r.now()
	c := change{by: user, about: nobody, effect: func(s *spec.State) bool {
		_, accepted := s.Restore(b.state, o, id, now)
		return accepted
	}}
	notRestored, accepted := r.state().Clone().Restore(b.state, o, id, now)
	if accepted {
		c.about, c.endsLogins = spec.Subject{}, "*"
	}
	args := []string{"backup", "restore", b.file, fmt.Sprint("--bring-back=", o.BringBack), fmt.Sprint("--yes=", o.Confirmed)}
	r.lastRestore = r.perform("jeton "+strings.Join(args, " "), c, func() reply {
		got := r.command(user, args...)
		succeeded := got.ok
		if got.ok = restoredLine.MatchString(got.text); succeeded != (got.ok && !notRestoredRow.MatchString(got.out)) {
			r.fail("truthful: a restore must exit with 0 exactly if it is complete:\n%s", got.text)
		}
		return got
	})
	r.checkNotRestored(r.lastRestore, notRestored)
}

var (
	restoredLine   = regexp.MustCompile(`(?m)^restored: `)
	notRestoredRow = regexp.MustCompile(`NOT restored +\d+ +(.*)`)
)

func (r *run) checkNotRestored(got reply, want []string) {
	var named []string
	for _, row := range notRestoredRow.FindAllStringSubmatch(got.out, -1) {
		named = append(named, strings.Fields(row[1])...)
	}
	if got.ok && !slices.Equal(slices.Sorted(slices.Values(named)), slices.Sorted(slices.Values(want))) {
		r.fail("truthful: the restore must name exactly %q as not restored:\n%s", want, got.text)
	}
}

// rewind tells the model that the cluster has lost everything after a state. The response to no command
// warns about that, and guards of the lost cluster may go on by what they knew.
func (r *run) rewind(text string, to *spec.State) {
	r.tell("%s", text)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.history.Add(&spec.Change{Text: text, Began: r.now(), Acknowledged: r.now(), Warned: map[string]time.Time{"*": r.now().Add(24 * time.Hour)},
		Effect: func(s *spec.State) bool {
			files := s.Files
			*s = *to.Clone()
			s.Files = files
			return true
		}})
}
