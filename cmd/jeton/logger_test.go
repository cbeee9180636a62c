package main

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

	"jeton/internal/testkit"
)

// A pipe holds 64 KiB. The node must not wait for a reader of more.
func TestRequestsAreServedWhileTheLogIsBlocked(t *testing.T) {
	t.Parallel()
	p := newProcess(t, "node0")
	p.start("--bootstrap", "-E", "logger.level=debug")
	url := p.ready()
	p.mu.Lock() // stops reading the log
	defer p.mu.Unlock()
	client := http.Client{Timeout: 10 * time.Second}
	for range 150 {
		answer, err := client.Get(url + "/" + strings.Repeat("x", 2000))
		if err != nil {
			t.Fatalf("a request while nobody reads the log: %v", err)
		}
		_ = answer.Body.Close()
	}
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the node to stop", func() error {
		answer, err := client.Get(url + "/livez")
		if err != nil {
			return nil
		}
		return errors.Join(errors.New("it answers"), answer.Body.Close())
	})
}

// logLines returns the lines of the node's log from line since on.
func (p *process) logLines(since int) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.lines[since:])
}

// The log has the names of unreachable members, and none of Raft's own lines.
func TestTheLogReportsEachUnreachableNodeOnce(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	nodes := startThree(t)
	leader := leaderOf(t, nodes, nodes[0].ready())
	others := slices.DeleteFunc(slices.Clone(nodes), func(p *process) bool { return p == leader })
	first, last := others[0], others[1]
	first.waitLogged(leader.name + " leads the cluster")

	first.kill()
	leader.waitLogged(first.name + " does not answer: start it, or remove it with `jeton node remove " + first.name + "`")
	leader.kill()
	alone := len(last.logLines(0))
	last.waitLogged("the cluster has no leader that this node can reach")
	time.Sleep(5 * time.Second) // a node without peers has nothing new to say
	if said := last.logLines(alone); len(said) != 1 || !strings.Contains(said[0], first.name+" (") || !strings.Contains(said[0], leader.name+" (") {
		t.Errorf("%s, left alone, says\n%s", last.name, strings.Join(said, "\n"))
	}

	first.start()
	first.ready()
	eventually(t, "a leader in the log", func() error {
		if said := strings.Join(last.logLines(alone), "\n"); !strings.Contains(said, " leads the cluster") {
			return fmt.Errorf("%s says %s", last.name, said)
		}
		return nil
	})
	for _, p := range nodes {
		for _, text := range p.logLines(0) {
			var line struct{ Msg, Component string }
			if err := json.Unmarshal([]byte(text), &line); err == nil && line.Component != "" {
				t.Errorf("%s logs a line of Raft's: %s", p.name, text)
			}
		}
	}
}
