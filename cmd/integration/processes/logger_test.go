package processes_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// A pipe holds 64 KiB. The node must not wait for a reader of more.
func TestRequestsAreServedWhileTheLogIsBlocked(t *testing.T) {
	t.Parallel()
	p := programtest.NewProcess(t, "node0")
	p.Start("--bootstrap", "-E", "logger.level=debug")
	url := p.Ready()
	defer p.BlockLog()()
	client := http.Client{Timeout: 10 * time.Second}
	for range 150 {
		answer, err := client.Get(url + "/" + strings.Repeat("x", 2000))
		if err != nil {
			t.Fatalf("a request while nobody reads the log: %v", err)
		}
		_ = answer.Body.Close()
	}
	if err := p.Cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	testkit.Eventually(t, "the node to stop", func() error {
		answer, err := client.Get(url + "/livez")
		if err != nil {
			return nil
		}
		return errors.Join(errors.New("it answers"), answer.Body.Close())
	})
}

// The log has the names of unreachable members, and none of Raft's own lines.
func TestTheLogReportsEachUnreachableNodeOnce(t *testing.T) {
	testkit.OnlyIn(t, testkit.Slow)
	t.Parallel()
	testkit.Long(t)
	nodes := programtest.StartThree(t)
	leader := programtest.LeaderOf(t, nodes, nodes[0].Ready())
	others := slices.DeleteFunc(slices.Clone(nodes), func(p *programtest.Process) bool { return p == leader })
	first, last := others[0], others[1]
	first.WaitLogged(leader.Name + " leads the cluster")

	first.Kill()
	leader.WaitLogged(first.Name + " is unreachable: nothing listens at ")
	leader.Kill()
	alone := len(last.LogLines(0))
	last.WaitLogged("the cluster has no leader that this node can reach")
	time.Sleep(5 * time.Second) // a node without peers has nothing new to say
	if said := last.LogLines(alone); len(said) != 1 || !strings.Contains(said[0], first.Name+" (") || !strings.Contains(said[0], leader.Name+" (") {
		t.Errorf("%s, left alone, says\n%s", last.Name, strings.Join(said, "\n"))
	}

	first.Start()
	first.Ready()
	testkit.Eventually(t, "a leader in the log", func() error {
		if said := strings.Join(last.LogLines(alone), "\n"); !strings.Contains(said, " leads the cluster") {
			return fmt.Errorf("%s says %s", last.Name, said)
		}
		return nil
	})
	for _, p := range nodes {
		for _, text := range p.LogLines(0) {
			var line struct{ Msg, Component string }
			if err := json.Unmarshal([]byte(text), &line); err == nil && line.Component != "" {
				t.Errorf("%s logs a line of Raft's: %s", p.Name, text)
			}
		}
	}
}
