package processes_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// copyOf makes a node with a copy of the data directory, as on a cloned machine.
func copyOf(p *programtest.Process, t *testing.T) *programtest.Process {
	t.Helper()
	clone := programtest.NewProcess(t, p.Name)
	if err := os.CopyFS(filepath.Join(clone.Dir, "data"), os.DirFS(filepath.Join(p.Dir, "data"))); err != nil {
		t.Fatal(err)
	}
	return clone
}

// wantRefused waits until the process has ended, and checks that both logs have both addresses.
func wantRefused(p *programtest.Process, by *programtest.Process) {
	p.T.Helper()
	select {
	case <-p.Gone:
	case <-time.After(programtest.Patience):
		p.T.Fatal("both run")
	}
	here, there := "127.0.0.1:"+transportPort(p), "127.0.0.1:"+transportPort(by)
	if !p.Logged(fmt.Sprintf("this node at %s has the same data directory as the one that runs at %s", here, there)) {
		p.T.Error("its log does not name both addresses")
	}
	testkit.Eventually(p.T, "a line in the other one's log", func() error {
		if !by.Logged(fmt.Sprintf(`"address":%q,"other_address":%q`, there, here)) {
			return errors.New("there is none")
		}
		return nil
	})
}

func transportPort(p *programtest.Process) string {
	_, port, _ := strings.Cut(p.Ports[3], "=")
	return port
}

func TestOnlyOneOfANodeAndItsCopyRuns(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	nodes := programtest.StartThree(t)
	url := nodes[0].Ready()
	original := nodes[1]

	original.Terminate()
	clone, late := copyOf(original, t), copyOf(original, t)
	original.Start()
	original.Ready()
	programtest.WaitGreen(t, url, 3)
	clone.Start()
	wantRefused(clone, original)
	programtest.WaitGreen(t, url, 3)

	// A copy that starts while the original is stopped looks like the original on a new machine.
	original.Terminate()
	late.Start()
	late.Ready()
	programtest.WaitGreen(t, url, 3)
	original.Start()
	wantRefused(original, late)
	programtest.WaitGreen(t, url, 3)
}

func TestACopyOfTheOnlyNodeIsRefused(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	original := programtest.NewProcess(t, "node1")
	original.Start()
	original.Ready()
	original.Terminate()
	clone := copyOf(original, t)
	// A node that stops just after its first start may not have written its address book. Then
	// only the replicated state says where the original is.
	if err := os.RemoveAll(filepath.Join(clone.Dir, "data", "raft", "peers.json")); err != nil {
		t.Fatal(err)
	}
	original.Start()
	original.Ready()
	clone.Start()
	wantRefused(clone, original)
}

func TestOnlyOneRunsWhenANodeAndItsCopyStartTogether(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	nodes := programtest.StartThree(t)
	for _, p := range nodes {
		p.Terminate()
	}
	original := nodes[1]
	clone := copyOf(original, t)
	for _, p := range append(nodes, clone) {
		p.Start()
	}
	select {
	case <-original.Gone:
		clone.Ready()
	case <-clone.Gone:
		original.Ready()
	case <-time.After(programtest.Patience):
		t.Fatal("both run")
	}
	programtest.WaitGreen(t, nodes[0].Ready(), 3)
}
