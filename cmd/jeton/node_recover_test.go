package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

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
		jeton(t, nil, "", args...).expect(t, exitFailed, "", "is not the data directory of a member")
	}
	if after, err := os.Stat(dir); err != nil || after.Mode() != before.Mode() { // it could be /etc
		t.Errorf("the directory was %v, and is %v, %v", before.Mode(), after.Mode(), err)
	}
	jeton(t, nil, "", "node", "recover", "node1").expect(t, exitUsage, "", "unexpected argument")
}

func TestRecoverAfterLosingTwoOfThreeMachines(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		survivor, replaced := c.Nodes[0], c.Nodes[1]
		admin := operatorAt(t, survivor)
		bearer := nodetest.Bearer(strings.TrimSpace(admin.must("token", "create", fleetServer, "kept")))
		recoverSurvivor := func(flags ...string) outcome {
			return jeton(t, nil, "", append([]string{"node", "recover",
				"--config", story.ConfigOf(survivor, ""), "-E", "path.data=" + filepath.Join(survivor.Dir, "data")}, flags...)...)
		}
		recoverSurvivor().expect(t, exitFailed, "", "in use")
		for _, n := range c.Nodes {
			n.Drop()
		}

		looked := recoverSurvivor("-o", "json")
		var held struct{ Survivor *node.Survivor }
		if err := json.Unmarshal([]byte(looked.stdout), &held); err != nil || held.Survivor == nil || len(held.Survivor.Members) != 3 {
			t.Fatalf("%+v: %v", looked, err)
		}
		done := recoverSurvivor("--confirm")
		if done.code != exitOK || !strings.Contains(done.stderr, "waiting") || !strings.Contains(done.stderr, "never acknowledged") {
			t.Fatalf("%+v", done)
		}
		again := recoverSurvivor("--confirm")
		if again.code != exitOK || !strings.Contains(again.stdout, "this disk was already recovered as cluster ") || strings.Contains(again.stderr, "waiting") {
			t.Errorf("a second time: %+v", again)
		}
		survivor.RestartAtSameAddress()
		c.WaitReady()
		story.WantStatus(t, http.StatusOK, survivor.Do(http.MethodGet, authenticate, "", bearer), "the token that was acknowledged")
		replaced.LoseDisk()
		if err := replaced.TryStart(strings.TrimSpace(admin.must("node", "join-token"))); err != nil {
			t.Fatal(err)
		}
		c.WaitReady()
		story.WantStatus(t, http.StatusOK, replaced.Do(http.MethodGet, authenticate, "", bearer), "the token at a new node")
	})
}

func TestRecoverSaysWhatADamagedDiskHasLost(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		admin := operatorAt(t, n)
		bearer := nodetest.Bearer(story.Create(t, n, "leaked"))
		story.Create(t, n, "flipped")
		story.Must(t, n, http.MethodDelete, story.Tokens+"/leaked", "")
		n.Stop()
		story.FlipIn(t, story.LogFile(n), "flipped")
		command := []string{"node", "recover", "--config", story.ConfigOf(n, ""), "-E", "path.data=" + story.DataDir(n)}

		var held struct{ Survivor node.Survivor }
		if err := json.Unmarshal([]byte(admin.must(append(command, "-o", "json")...)), &held); err != nil || held.Survivor.HadIndex < held.Survivor.LastIndex+2 {
			t.Fatalf("%+v, %v", held, err)
		}
		s := held.Survivor
		warning := []string{"raft.db is damaged", fmt.Sprint("once reached at least index ", s.HadIndex), "Later revocations may be lost", "a newer backup may be better", "must stay stopped"}
		admin.says(exitOK, command, append(warning, fmt.Sprintf("%d, %d can be trusted", s.LastTerm, s.LastIndex), "Nothing was changed")...)
		admin.says(exitOK, append(command, "--confirm"), append(warning, fmt.Sprint("has the log up to index ", s.LastIndex))...)

		n.Restart()
		story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, authenticate, "", bearer), "the token whose revocation was lost")
	})
}

func TestRecoverHasNoClientFlags(t *testing.T) {
	if o := jeton(t, nil, "", "node", "recover", "--help"); o.code != exitOK || strings.Contains(o.stdout, "--password-file") || !strings.Contains(o.stdout, "--confirm") {
		t.Errorf("%+v", o)
	}
	if o := jeton(t, nil, "", "node", "list", "--help"); !strings.Contains(o.stdout, "--password-file") {
		t.Errorf("%+v", o)
	}
}
