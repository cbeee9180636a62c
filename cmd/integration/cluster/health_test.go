package cluster_test

import (
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestReadyIsTheAnswerOfReadyz(t *testing.T) {
	good := commandtest.NewStub(t, map[string]string{"GET /readyz": "200 ok"})
	commandtest.Jeton(t, []string{"JETON_PASSWORD=p"}, "", "ready", "--url", good.URL).Expect(t, exit.OK, "", "")
	if got := good.Header.Get("Authorization"); got != "" {
		t.Errorf("credentials were sent: %s", got)
	}
	bad := commandtest.NewStub(t, map[string]string{"GET /readyz": `503 {"error":{"reason":"no leader"}}`})
	commandtest.Jeton(t, []string{"JETON_URL=" + bad.URL}, "", "ready").Expect(t, exit.Failed, "", "jeton: the node at "+bad.URL+" is not ready: no leader (HTTP 503)")
	commandtest.Jeton(t, nil, "", "ready", "--url", "http://127.0.0.1:1").Expect(t, exit.Failed, "", "connection refused")
}

func TestReadyDoesNotWaitForLong(t *testing.T) {
	a := &commandtest.Stub{Server: httptest.NewServer(nil)}
	defer a.Close()
	begun := time.Now()
	commandtest.Jeton(t, nil, "", "ready", "--url", a.URL, "--timeout", "1ns").Expect(t, exit.Failed, "", "did not answer in time")
	if time.Since(begun) > 30*time.Second {
		t.Error("the timeout was not kept")
	}
}

// The health check of the image has no flags, and the node has a certificate from the
// cluster's CA.
func TestReadyFindsTheNodeOfItsSettings(t *testing.T) {
	a := &commandtest.Stub{}
	a.Server = httptest.NewUnstartedServer(a.Handler(map[string]string{"GET /readyz": "200 ok"}))
	a.Config.ErrorLog = log.New(io.Discard, "", 0)
	a.StartTLS()
	defer a.Close()
	data := t.TempDir()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.Certificate().Raw})
	if err := os.WriteFile(filepath.Join(data, "ca.crt"), ca, 0o600); err != nil {
		t.Fatal(err)
	}
	port := a.URL[strings.LastIndex(a.URL, ":")+1:]
	env := []string{"JETON_PATH_DATA=" + data, "JETON_NETWORK_HOST=0.0.0.0", "JETON_HTTP_PORT=" + port}
	commandtest.Jeton(t, env, "", "ready").Expect(t, exit.OK, "", "")
	commandtest.Jeton(t, []string{"JETON_PATH_DATA=" + data}, "", "ready", "--url", a.URL).Expect(t, exit.OK, "", "")
	commandtest.Jeton(t, nil, "", "ready", "--url", a.URL).Expect(t, exit.Failed, "", "unknown authority")
	commandtest.Jeton(t, env, "", "ready", "-E", "htp.port=1").Expect(t, exit.Failed, "", "did you mean [http.port]?")
}

func TestReadyPrintsTheFailedCheck(t *testing.T) {
	const answer = "503 [+]http ok\n[-]cluster failed: no leader is known\n[!]lease none\nreadyz check failed\n"
	a := commandtest.NewStub(t, map[string]string{"GET /readyz": answer})
	commandtest.Jeton(t, nil, "", "ready", "--url", a.URL).Expect(t, exit.Failed, "", "jeton: the node at "+a.URL+" is not ready: cluster failed: no leader is known (HTTP 503)")
}

// A container's health check names a CA file that the node creates when it joins.
func TestReadySaysThatANodeHasNotJoinedYet(t *testing.T) {
	data := t.TempDir()
	absent := filepath.Join(data, "ca.crt")
	commandtest.Jeton(t, []string{"JETON_CACERT=" + absent}, "", "ready", "--url", "https://127.0.0.1:1").Expect(t, exit.Failed, "",
		"jeton: the node has not joined a cluster yet: its CA file "+absent+" does not exist")
	a := &commandtest.Stub{}
	a.Server = httptest.NewUnstartedServer(a.Handler(map[string]string{"GET /readyz": "200 ok"}))
	a.Config.ErrorLog = log.New(io.Discard, "", 0)
	a.StartTLS()
	defer a.Close()
	commandtest.Jeton(t, []string{"JETON_PATH_DATA=" + data}, "", "ready", "--url", a.URL).Expect(t, exit.Failed, "", "has not joined a cluster yet")
}

func TestHealthPrintsTheStatus(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"GET /_cluster/health": commandtest.GreenHealth})
	a.Run(t, "health").Expect(t, exit.OK, ""+
		"CLUSTER  STATUS  NODES  FAILURE TOLERANCE\n"+
		"jeton    green   3      1\n", "")
	if got := a.LastRequest(); got != "GET /_cluster/health" {
		t.Errorf("asked %s", got)
	}
	a.Run(t, "health", "-o", "json").Expect(t, exit.OK, `{
  "cluster_name": "jeton",
  "status": "green",
  "number_of_nodes": 3,
  "failure_tolerance": 1,
  "timed_out": false
}
`, "")
	a.Run(t, "health", "--wait-for-status", "red").Expect(t, exit.Usage, "", "must be one of green, yellow")
	commandtest.Jeton(t, nil, "", "health", "--url", "http://127.0.0.1:1").Expect(t, exit.Failed, "", "connection refused")
}

// The node at --url may be the one that is restarting.
func TestHealthWaitsUntilTheStatusIsReached(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var asked atomic.Int32
		a := testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.HasPrefix(r.URL.RawQuery, "timeout=") || !strings.HasSuffix(r.URL.RawQuery, "ms&wait_for_nodes=3&wait_for_status=green") {
				t.Errorf("asked %s", r.URL.RawQuery)
			}
			switch asked.Add(1) {
			case 1:
				w.WriteHeader(http.StatusServiceUnavailable)
			case 2:
				w.WriteHeader(http.StatusRequestTimeout)
				fmt.Fprint(w, `{"status":"yellow","timed_out":true}`)
			default:
				fmt.Fprint(w, commandtest.GreenHealth)
			}
		}))
		if o := commandtest.Jeton(t, nil, "", "health", "--url", a.URL, "--wait-for-status", "green", "--wait-for-nodes", "3"); o.Code != exit.OK || !strings.Contains(o.Stdout, "green") || asked.Load() != 3 {
			t.Errorf("%+v after %d", o, asked.Load())
		}
	})
}

func TestHealthThatIsNotReachedInTimeIsAFailure(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		a := commandtest.NewStub(t, map[string]string{"GET /_cluster/health": `408 {"cluster_name":"jeton","status":"yellow","timed_out":true,"number_of_nodes":2,"failure_tolerance":0,"jeton":{"reason":"node1 is settling"}}`})
		o := a.Run(t, "health", "--wait-for-status", "green", "--timeout", "5s")
		if o.Code != exit.Failed || !strings.Contains(o.Stdout, "yellow") || !strings.Contains(o.Stderr, "the cluster is not green after 5s, but yellow") {
			t.Errorf("%+v", o)
		}
		o = a.Run(t, "health", "--wait-for-status", "yellow", "--wait-for-nodes", "3", "--timeout", "5s")
		if o.Code != exit.Failed || !strings.Contains(o.Stderr, "the cluster is not yellow with 3 nodes after 5s, but yellow with 2 (node1 is settling)") {
			t.Errorf("%+v", o)
		}
		commandtest.Jeton(t, nil, "", "health", "--url", "http://127.0.0.1:1", "--wait-for-status", "green", "--timeout", "5s").Expect(t, exit.Failed, "",
			"the cluster is not green after 5s: cannot reach http://127.0.0.1:1: connection refused")
		denied := commandtest.NewStub(t, map[string]string{"GET /_cluster/health": `401 {"error":{"reason":"unable to authenticate"}}`})
		denied.Run(t, "health", "--wait-for-status", "green").Expect(t, exit.Failed, "", "unable to authenticate")
	})
}

func TestStatusNamesTheUnreachableVotersWhenThePasswordCannotBeChecked(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{
		"GET /_jeton/facts": `503 {"error":{"type":"master_not_discovered_exception","reason":"no leader of the cluster could be reached in time"},"status":503}`,
		"GET /readyz":       `503 {"error":{"type":"master_not_discovered_exception","reason":"node1 and node2 do not answer"},"status":503}`,
	})
	a.Run(t, "status").Expect(t, exit.Failed, "", "node1 and node2 do not answer")
}
