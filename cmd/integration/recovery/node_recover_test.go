package recovery_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

func TestRecoverNeedsTheDiskOfAMember(t *testing.T) {
	dir := t.TempDir()
	before, err := os.Stat(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{}, {"--confirm"}} {
		args = append([]string{"node", "recover", "--config", dir, "-E", "path.data=" + dir}, args...)
		commandtest.Jeton(t, nil, "", args...).Expect(t, exit.Failed, "", "is not the data directory of a member")
	}
	if after, err := os.Stat(dir); err != nil || after.Mode() != before.Mode() { // it could be /etc
		t.Errorf("the directory was %v, and is %v, %v", before.Mode(), after.Mode(), err)
	}
	commandtest.Jeton(t, nil, "", "node", "recover", "node1").Expect(t, exit.Usage, "", "unexpected argument")
}

func TestRecoverAfterLosingTwoOfThreeMachines(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		survivor, replaced := c.Nodes[0], c.Nodes[1]
		admin := commandtest.OperatorAt(t, survivor)
		bearer := nodetest.Bearer(admin.Value("token", "create", "elastic/fleet-server/kept"))
		recoverSurvivor := func(flags ...string) commandtest.Outcome {
			return commandtest.Jeton(t, nil, "", append([]string{"node", "recover",
				"--config", story.ConfigOf(survivor, ""), "-E", "path.data=" + filepath.Join(survivor.Dir, "data")}, flags...)...)
		}
		recoverSurvivor().Expect(t, exit.Failed, "", "in use")
		for _, n := range c.Nodes {
			n.Drop()
		}

		looked := recoverSurvivor("-o", "json")
		var held struct{ Survivor *node.Survivor }
		if err := json.Unmarshal([]byte(looked.Stdout), &held); err != nil || held.Survivor == nil || len(held.Survivor.Members) != 3 {
			t.Fatalf("%+v: %v", looked, err)
		}
		done := recoverSurvivor("--confirm")
		if done.Code != exit.OK || !strings.Contains(done.Stderr, "waiting") || !strings.Contains(done.Stderr, "never acknowledged") {
			t.Fatalf("%+v", done)
		}
		again := recoverSurvivor("--confirm")
		if again.Code != exit.OK || !strings.Contains(again.Stdout, "this disk was already recovered as cluster ") || strings.Contains(again.Stderr, "waiting") {
			t.Errorf("a second time: %+v", again)
		}
		survivor.RestartAtSameAddress()
		c.WaitReady()
		story.WantStatus(t, http.StatusOK, survivor.Do(http.MethodGet, story.WhoAmI, "", bearer), "the token that was acknowledged")
		replaced.LoseDisk()
		if err := replaced.TryStart(admin.Value("node", "join-token")); err != nil {
			t.Fatal(err)
		}
		c.WaitReady()
		story.WantStatus(t, http.StatusOK, replaced.Do(http.MethodGet, story.WhoAmI, "", bearer), "the token at a new node")
	})
}

func TestRecoverSaysWhatADamagedDiskHasLost(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		admin := commandtest.OperatorAt(t, n)
		bearer := nodetest.Bearer(story.Create(t, n, "leaked"))
		story.Create(t, n, "flipped")
		story.Must(t, n, http.MethodDelete, story.Tokens+"/leaked", "")
		n.Stop()
		story.FlipIn(t, story.LogFile(n), "flipped")
		command := []string{"node", "recover", "--config", story.ConfigOf(n, ""), "-E", "path.data=" + story.DataDir(n)}

		var held struct{ Survivor node.Survivor }
		if err := json.Unmarshal([]byte(admin.Must(append(command, "-o", "json")...)), &held); err != nil || held.Survivor.HadIndex < held.Survivor.LastIndex+2 {
			t.Fatalf("%+v, %v", held, err)
		}
		s := held.Survivor
		warning := []string{"raft.db is damaged", fmt.Sprint("once reached at least index ", s.HadIndex), "Later revocations may be lost", "a newer backup may be better", "must stay stopped"}
		admin.Has(admin.Jeton(command...), exit.OK, append(warning, fmt.Sprintf("%d, %d can be trusted", s.LastTerm, s.LastIndex), "Nothing was changed")...)
		admin.Has(admin.Jeton(append(command, "--confirm")...), exit.OK, append(warning, fmt.Sprint("has the log up to index ", s.LastIndex))...)

		n.Restart()
		story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, "", bearer), "the token whose revocation was lost")
	})
}

func TestRecoverHasNoClientFlags(t *testing.T) {
	if o := commandtest.Jeton(t, nil, "", "node", "recover", "--help"); o.Code != exit.OK || strings.Contains(o.Stdout, "--password-file") || !strings.Contains(o.Stdout, "--confirm") {
		t.Errorf("%+v", o)
	}
	if o := commandtest.Jeton(t, nil, "", "node", "list", "--help"); !strings.Contains(o.Stdout, "--password-file") {
		t.Errorf("%+v", o)
	}
}
