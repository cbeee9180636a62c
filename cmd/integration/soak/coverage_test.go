//go:build linux && !race && !realtime

package soak_test

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/spf13/cobra"

	"jeton/cluster/raftstore"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/program"
	"jeton/fsm"
	"jeton/internal/testing/spec"
	"jeton/internal/testing/testkit"
)

// TestFixedSeeds also fails if a feature has skipped the model: see checkDrawn.
func TestFixedSeeds(t *testing.T) {
	testkit.OnlyIn(t, testkit.Slow)
	total, ofEstate := new(tally), new(tally)
	t.Run("runs", func(t *testing.T) {
		start := func(name string, runOf func(*testing.T) *run) {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				r := runOf(t)
				if total.add(r); r.estate != nil {
					ofEstate.add(r)
				}
			})
		}
		// The fixed seeds are too few to draw every step.
		start("each procedure of the estate", func(t *testing.T) *run {
			return estateWith(t, inTurn(append([]step{{do: inEstate((*estate).awaitRenewals)}}, procedureSteps...), 1), true, "")
		})
		start("each step of the calendar", func(t *testing.T) *run {
			quick := slices.DeleteFunc(slices.Clone(calendarSteps), func(s step) bool { return s.name == "open many streams" })
			return play(t, playCalendar, inTurn(quick, 6)).report(t, "")
		})
		for name, plan := range directedPlans {
			start(name, func(t *testing.T) *run { return estateWith(t, inTurn([]step{{do: inEstate(plan)}}, 1), false, "") })
		}
		for name, plan := range directedTLSPlans {
			start(name, func(t *testing.T) *run { return estateWith(t, inTurn([]step{{do: inEstate(plan)}}, 1), true, "") })
		}
		start("estate 1", func(t *testing.T) *run { return estateOf(t, 1) })
		for seed := range uint64(8) {
			start(fmt.Sprint("calendar ", seed+1), func(t *testing.T) *run { return calendarOf(t, seed+1) })
		}
	})
	if t.Log(total); t.Failed() || total.runs != 11+len(directedPlans)+len(directedTLSPlans) { // -run may have left some out
		return
	}
	if total.undecided() > 25 || total.share(spec.MustPass) < 10 {
		t.Errorf("the runs show too little: %s", total)
	}
	if t.Log(ofEstate); ofEstate.undecided() > 45 {
		t.Errorf("the runs of the estate show too little: %s", ofEstate)
	}
	checkDrawn(t, total.seen)
	checkLateCommit(t, ofEstate)
}

// checkLateCommit fails if no run has won the race that commitRepairLate arranges.
func checkLateCommit(t *testing.T, total *tally) {
	if !slices.Contains(total.events, lateCommit) {
		t.Errorf("no run has shown that %s; the runs have only:\n%s", lateCommit, total.eventCounts())
	}
}

func inTurn(steps []step, rounds int) (plan []move) {
	for i, s := range slices.Repeat(steps, rounds) {
		plan = append(plan, move{s, uint64(i)})
	}
	return plan
}

// credentialKinds says which type of the model stands for each file security/credential_KIND.go.
var credentialKinds = map[string]spec.Credential{
	"servicetoken": spec.Secret{}, "importedkey": spec.Secret{}, "accesstoken": spec.AccessToken{}, "jwt": spec.JWT{}, "trust": spec.JWT{},
	"user": spec.Password{}, "person": spec.Session{}, "filetoken": spec.FileSecret{}, "fileuser": spec.FileSecret{},
	"basis":   spec.AccessToken{}, // of a stream
	"session": spec.Session{},     // of a person's token for a service
}

// excused has what no step draws, by the reason.
var excused = map[string]string{
	"it changes nothing in a cluster": `jeton version, jeton docs, jeton status, jeton audit, jeton man, jeton whoami, jeton ready, jeton export, jeton gateway, jeton join-secret,
		jeton backup inspect, jeton backup decrypt, jeton ca status, jeton fleet list, jeton node list, jeton settings list, jeton token list, jeton token inspect, jeton trust explain,
		jeton account list, jeton account show, jeton issuer list, jeton issuer show, jeton trust list, jeton trust show, jeton role list,
		jeton role show, jeton role-mapping list, jeton role-mapping show, jeton user list, jeton user show, jeton user left-behind,
		jeton service list, jeton service show, jeton service rules, jeton service callers, jeton service explain, jeton service suggest,
		jeton service-tokens list, jeton users list, jeton token show, jeton ca cert`,
	"it is the drawn create --replace, except that it refuses a missing record":                 "jeton user update, jeton role update",
	"it puts a service like the drawn update, with one expiry changed":                          "jeton service extend",
	"the estate starts its nodes with nodetest, which can crash them and set their clocks":      "jeton start, jeton init, jeton dev",
	"a step sends its request without the command":                                              "jeton logout",
	"it edits a node's files like the drawn commands, and the tests of filetools have the rest": "jeton reset-password, jeton users passwd, jeton users roles",
	"the model has no privileges, so only the conformance stories have it":                      "put_application_privilege, delete_application_privilege, runas",
	"it concerns only how a node joins, which the stories of formation and membership show":     "admit_seeded_member, delete_join_token",
	"it only ends a hold on deleting expired records, which the stories of clocks show":         "jeton node confirm-time",
	"it is never in a log; the estate draws jeton node recover":                                 "recover_cluster",
	"it needs a majority of wrong clocks, after which the manual promises no expiry":            "rewind_times",
	"only the first release has issued it":                                                      "unbound",
}

// checkDrawn fails for each command of fsm, kind of credential and command of jeton that is neither drawn nor
// excused, and for each excuse of something that does not exist.
func checkDrawn(t *testing.T, seen map[string]bool) {
	const root = "../../.."
	var all []string
	for _, match := range regexp.MustCompile(`(?m)^\t\{"(\w+)", `).FindAllStringSubmatch(testkit.ReadFile(t, root+"/fsm/commands.go"), -1) {
		all = append(all, match[1])
	}
	files, _ := filepath.Glob(root + "/auth/credential_*.go") // the pattern is valid
	for _, file := range slices.DeleteFunc(files, func(file string) bool { return strings.HasSuffix(file, "_test.go") }) {
		kind := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(file), "credential_"), ".go")
		all, seen[kind] = append(all, kind), seen[fmt.Sprintf("%T", credentialKinds[kind])]
	}
	all = append(all, commandsBelow(program.Root(new(cli.Program)))...)

	for reason, names := range excused {
		for name := range strings.SplitSeq(names, ",") {
			if name = strings.TrimSpace(name); !slices.Contains(all, name) {
				t.Errorf("%q is excused because %s, but does not exist", name, reason)
			}
			seen[name] = true
		}
	}
	if missing := slices.DeleteFunc(all, func(name string) bool { return seen[name] }); len(missing) > 0 {
		t.Errorf("no run has drawn %q: add a step and teach internal/testing/spec its effect, or excuse it with a reason", missing)
	}
}

func commandsBelow(cmd *cobra.Command) (paths []string) {
	if !cmd.HasSubCommands() {
		return []string{cmd.CommandPath()}
	}
	for _, below := range cmd.Commands() {
		paths = append(paths, commandsBelow(below)...)
	}
	return paths
}

// noteCommands reads the log of a stopped node.
func (e *estate) noteCommands(m *member) {
	disk, err := raftstore.OpenStopped(filepath.Join(m.Dir, "data", "raft"), slog.New(slog.DiscardHandler))
	if err != nil { // a node that has left has erased it
		return
	}
	defer disk.Close()
	last, err := disk.Log.LastIndex()
	e.must(err)
	for entry := new(raft.Log); disk.Log.GetLog(last, entry) == nil; last-- {
		if entry.Type != raft.LogCommand {
			continue
		}
		entries, err := raftstore.Unpack(entry.Data)
		e.must(err)
		for _, data := range entries {
			if p, err := fsm.Decode(data); err == nil {
				e.tally.saw(fsm.NameOf(p.Command))
			}
		}
	}
}
