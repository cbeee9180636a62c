package powerloss_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/test/powerloss"
)

// recovery records `jeton node recover --confirm` on a stopped node, after a loss.
func recovery(t *testing.T, bin string, lose func(data string) error) story {
	t.Helper()
	s := start{Name: "node", Dir: newDir(t, "node"), Settings: reservedPort(t), Snapshots: true}
	server := newServer(t, as(t, "node", s.text(t)), s.Dir)
	var h history
	h.work(t, "the", 3, 8, server.ready().URL)
	served := server.stop()
	h.find(t, served)
	live, dead := h.at(len(served.Events))

	data := filepath.Join(s.Dir, "data")
	lost := lose(data)
	before, err := node.DryRun(node.RecoverOptions{Dir: data, NodeName: s.Name, Logger: slog.New(slog.DiscardHandler)})
	if err := errors.Join(lost, err); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(bin, "node", "recover", "--confirm", "--config", filepath.Join(s.Dir, "config"), "-E", "path.data="+data, "-E", "node.name="+s.Name)
	log := new(testkit.Log)
	cmd.Stdout, cmd.Stderr = log, log
	rec, code, err := powerloss.Record(cmd, s.Dir)
	mayRecord(t, err)
	sound(t, rec)
	if code != 0 {
		t.Fatalf("code %d\n%s", code, log.String())
	}
	done := slices.IndexFunc(rec.Events, func(e powerloss.Event) bool { return e.Op == powerloss.Exit })
	js := newJudges(t, parallel)
	return story{rec: rec, name: "recovery", judge: func(c powerloss.Crash, image string) verdict {
		after, err := resumeRecovery(filepath.Join(image, "data"), s.Name, c.At > done)
		switch unchanged := after.ClusterUUID == before.ClusterUUID; {
		case err != nil || after.LastIndex != before.LastIndex || unchanged && c.At > done:
			return verdict{Wrong: fmt.Sprintf("the disk had %+v, and has %+v, %v", before, after, err)}
		case unchanged && before.Damage != "": // it still needs its recovery
			return verdict{}
		}
		return js.judge(job{Nodes: []start{s.onImage(image)}, Live: live, Dead: dead, Patience: impatience})
	}}
}

// resumeRecovery finishes a recovery that has saved its plan and has not ended, and returns what the disk then has.
func resumeRecovery(data, name string, ended bool) (node.Survivor, error) {
	o := node.RecoverOptions{Dir: data, NodeName: name, Logger: slog.New(slog.DiscardHandler)}
	if _, err := os.Stat(filepath.Join(data, "recovery.json")); err == nil && !ended {
		done, err := node.Recover(context.Background(), o)
		if err == nil {
			_, err = os.Stat(filepath.Join(done.Kept, "raft.db"))
		}
		if err != nil {
			return node.Survivor{}, err
		}
	}
	return node.DryRun(o)
}

func TestARecoveryResumesAfterAPowerCut(t *testing.T) {
	t.Parallel()
	bin := programtest.MustBuild(t)
	for name, lose := range map[string]func(data string) error{
		"an intact disk": func(string) error { return nil },
		"a saved state and no identity": func(data string) error {
			return errors.Join(os.Mkdir(data+"/raft.saved", 0o700), os.Rename(data+"/raft/snapshots", data+"/raft.saved/snapshots"),
				os.Remove(data+"/node.json"), os.Remove(data+"/node.crt"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := recovery(t, bin, lose)
			s.mustHold(t, sample(s.everywhere(len(s.rec.Events)), *flags.images/2))
		})
	}
}
