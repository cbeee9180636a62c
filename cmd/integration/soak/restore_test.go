//go:build linux && !race && !realtime

package soak_test

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// TestARestoreAdmitsNoMore draws a backup and a later state of one cluster, and restores that backup without
// --bring-back. The cluster must then admit no request that it refused just before. The test needs no model, so
// it also draws what the model lacks: privileges, run-as, several issuers, and roles in files.
//
// It tries no change by a team, because a team may grant a role once that role is narrow enough, whatever narrowed it.
func TestARestoreAdmitsNoMore(t *testing.T) {
	first := cmp.Or(*firstSeed, 1)
	for seed := first; seed < first+cmp.Or(*soakRuns, uint64(80/testkit.Stride(8))); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			const beforeBackup = 45
			plan := draw(seed, restoreSteps, beforeBackup+5+int(seed%4)*10)
			plan = slices.Insert(plan, min(beforeBackup, len(plan)), move{step: step{do: withRecords((*drawnCluster).save)}})
			r := play(t, playRestore, plan)
			if r.failure != "" && *shrinking {
				r = shrink(t, playRestore, plan, r)
			}
			r.report(t, fmt.Sprintf("Repeat it with the flags -soak.seed %d -soak.runs 1", seed))
		})
	}
}

// newDrawnCluster starts a furnished cluster, whose node the caller must stop.
func newDrawnCluster(t *testing.T) *drawnCluster {
	d := &drawnCluster{calendar: newCalendar(t), bodies: map[string]fields{}, groups: map[string][]string{}, claims: map[*credential]claims{}}
	d.drawn = d
	d.furnish()
	d.save()
	d.story = nil
	return d
}

func playRestore(t *testing.T, plan []move) *run {
	d := newDrawnCluster(t)
	defer d.node.Load().stop()
	for _, m := range plan {
		d.random = rand.New(rand.NewPCG(m.seed, 0))
		m.do(d.run)
	}
	before := d.admitted()
	maps.Copy(before, d.admittedByChoice())
	d.restore(d.saved[len(d.saved)-1], false)
	d.checkAdmitsOnly(before)
	return d.run
}

func (d *drawnCluster) checkAdmitsOnly(before map[admittedRequest]bool) {
	after := d.admitted()
	if len(after) < fewAdmitted {
		d.fail("available: the restored cluster admits only %d requests, so the run shows too little", len(after))
	}
	maps.DeleteFunc(after, func(a admittedRequest, _ bool) bool { return before[a] })
	if gained := slices.SortedFunc(maps.Keys(after), admittedRequest.compare); len(gained) > 0 {
		d.fail("safe: the restore admits %d requests that were refused, such as:\n%s", len(gained), lines(gained[:min(len(gained), 8)]))
	}
}

// fewAdmitted is far less than the administrator alone is admitted to.
const fewAdmitted = 20

func lines(requests []admittedRequest) (text string) {
	for _, r := range requests {
		text += fmt.Sprintf("    %s: %s\n", r.credential, r.request)
	}
	return text
}

func (d *drawnCluster) save() {
	d.tell("the backup %d is saved", len(d.saved))
	got := d.request(administrator, http.MethodGet, "/_jeton/backup", "")
	if !got.ok {
		d.fail("available: a backup must be saved: %s", got.text)
	}
	d.saved = append(d.saved, got.out)
}

// bringBack makes histories in which a later backup has older records.
func (d *drawnCluster) bringBack() { d.restore(pick(d.run, d.saved...), true) }

func (d *drawnCluster) restore(backup string, bringBack bool) {
	d.tell("the backup %d is restored, with bring_back=%t", slices.Index(d.saved, backup), bringBack)
	req := newRequest(administrator, http.MethodPost, fmt.Sprint("/_jeton/backup/_restore?bring_back=", bringBack), "")
	req.Body, req.ContentLength = io.NopCloser(strings.NewReader(backup)), int64(len(backup))
	req.Header.Set("Content-Type", "application/octet-stream")
	req.Header.Set("X-Jeton-Confirm", "true")
	if resp := d.mustSend(req); resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(resp.Body) // it is in memory
		d.fail("available: the restore must work: %s %s", resp.Status, text)
	}
}

// A role that has all actions of a privilege holds that privilege.
func TestARestoreTakesNoActionsFromAPrivilege(t *testing.T) {
	t.Parallel()
	define := func(actions string) step {
		return step{do: withRecords(func(d *drawnCluster) { d.put(privilegePath+"/shop/edit", fields{"actions": actions}) })}
	}
	save := step{do: withRecords((*drawnCluster).save)}
	play(t, playRestore, inTurn([]step{define(`["data:read"]`), save, define(`["data:read","data:write"]`)}, 1)).report(t, "")
}

// TestARestoreAdmitsNoMoreWithAnyTwoVersions tries each pair of choices for each field. In a drawn cluster, two
// versions rarely differ in one field alone, and other records often admit the same requests.
func TestARestoreAdmitsNoMoreWithAnyTwoVersions(t *testing.T) {
	testkit.OnlyIn(t, testkit.Slow)
	var kinds []recordKind
	play(t, playRestore, inTurn([]step{{do: withRecords(func(d *drawnCluster) { kinds = d.kinds })}}, 1))
	for i, kind := range kinds {
		for key := range kind.choices {
			t.Run(kind.paths[0]+"/"+key, func(t *testing.T) {
				t.Parallel()
				testkit.Virtual(t, func(t *testing.T) {
					d := newDrawnCluster(t)
					defer d.node.Load().stop()
					d.restoreEachPair(d.kinds[i], key)
					d.report(t, "")
				})
			})
		}
	}
}

func (d *drawnCluster) restoreEachPair(kind recordKind, key string) {
	path, choices := kind.paths[0], slices.Compact(slices.Clone(kind.choices[key]))
	for _, other := range kind.paths[1:] {
		d.request(administrator, http.MethodDelete, other, "")
	}
	choose := func(choice string) {
		body := kind.first()
		if body[key] = choice; !d.put(path, body).ok { // no change makes a rule permanent
			d.change(http.MethodDelete, path, "")
			d.put(path, body)
		}
	}
	record := func() string { return d.request(administrator, http.MethodGet, path, "").out }
	d.saved = nil
	for _, choice := range choices {
		choose(choice)
		d.save()
	}
	for _, choice := range choices {
		choose(choice)
		before := d.admitted()
		for _, backup := range d.saved {
			present := record()
			if d.restore(backup, false); record() != present {
				d.checkAdmitsOnly(before)
				choose(choice)
			}
		}
	}
}
