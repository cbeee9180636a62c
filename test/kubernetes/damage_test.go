package kubernetes

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// repairTime is how soon a damaged node must vote again.
const repairTime = time.Minute

// A damaged node answers 503 at once, and is usually repaired before its readiness probe takes it out of the
// Service. So the clients of this story fail over, unlike those of the others.
func TestDamagedNodesRepairThemselvesInTheirContainers(t *testing.T) {
	r := newRelease(t)
	r.install()
	containers := r.pods(".status.containerStatuses[0].containerID")
	ca, failures := r.ca(), new(failovers)
	tr := r.startTrafficOf(ca, func() client {
		c := r.newClient(ca)
		c.failovers = failures
		return c
	})

	r.jeton("node", "transfer-leadership", "jeton-0")
	r.awaitRepair("jeton-2", os.Remove)
	tr.awaitWrites(5)
	r.jeton("node", "transfer-leadership", "jeton-0")
	r.awaitRepair("jeton-0", func(log string) error { return os.Truncate(log, 2*int64(os.Getpagesize())) })
	tr.stop()

	t.Logf("%d requests were retried, and the outcome of %d writes was unknown", failures.retried.Load(), failures.unknown.Load())
	if failures.unknown.Load() > 2 {
		t.Error("only one write can have been under way at each node")
	}
	if now := r.pods(".status.containerStatuses[0].containerID"); !slices.Equal(now, containers) {
		t.Errorf("the containers were %q, and are %q", containers, now)
	}
}

// awaitRepair damages the log of a pod, and waits until the pod votes as a new member.
func (r release) awaitRepair(pod string, damage func(log string) error) {
	r.t.Helper()
	damagedID, err := r.voterID(pod)
	must(r.t, err)
	must(r.t, damage(filepath.Join(r.volume("data-"+pod), "data", "raft", "raft.db")))
	began := time.Now()
	eventually(r.t, pod+" votes as a new member", func() error {
		id, err := r.voterID(pod)
		if id == damagedID {
			return errors.New("it has its old id")
		}
		return err
	})
	if took := time.Since(began); took > repairTime {
		r.t.Errorf("the repair took %v, which is more than %v", took, repairTime)
	}
	r.awaitNodes(3)
}

// voterID returns the id under which a pod votes.
func (r release) voterID(pod string) (string, error) {
	out, err := try("", r.inPod("jeton-1", "node", "list", "--output", "json")...)
	var list struct {
		Nodes []struct{ ID, Name, Role string }
	}
	if err == nil {
		err = json.Unmarshal([]byte(out), &list)
	}
	for _, n := range list.Nodes {
		if n.Name == pod && n.Role == "voter" {
			return n.ID, nil
		}
	}
	return "", errors.Join(err, fmt.Errorf("the members are %+v", list.Nodes))
}

// failovers counts the requests that a node did not complete.
type failovers struct{ retried, unknown atomic.Int64 }

// attempts is large because the Service may pick the damaged pod for each new connection. The attempts have no
// pauses, so they cannot outwait a repair.
const attempts = 20

// do retries a request after a 503 or a lost connection. It leaves the choice of the connection to the transport,
// as a client that knows only the Service does.
func (f *failovers) do(with *http.Client, req *http.Request) (resp *http.Response, err error) {
	for attempt := 1; ; attempt++ {
		resp, err = with.Do(req)
		if f == nil || attempt == attempts || os.IsTimeout(err) || err == nil && resp.StatusCode != http.StatusServiceUnavailable {
			return resp, err
		}
		if err == nil {
			_, _ = io.Copy(io.Discard, resp.Body) // so that the connection can be reused
			_ = resp.Body.Close()
		}
		if attempt == 1 {
			f.retried.Add(1)
		}
		if req.Body, err = req.GetBody(); err != nil {
			return nil, err
		}
	}
}

// excuse returns nil for a write that a node had already proposed when it found its damage. Such a write cannot
// fail over.
func (f *failovers) excuse(err error) error {
	if f == nil || err == nil || !strings.Contains(err.Error(), "outcome_unknown_exception") {
		return err
	}
	f.unknown.Add(1)
	return nil
}
