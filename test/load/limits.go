//go:build linux

package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/labstack/echo/v4"

	"jeton/cluster/raftstore"
)

// The limits are what the libraries do without Jeton. Each runs in processes of its own, as
// Jeton does: this program starts itself again with one of these arguments.
const (
	emptyHandler = "serve-empty-handler" // ADDRESS
	emptyTLS     = "serve-empty-tls"     // ADDRESS FILE, with a certificate and its key
	bareRaft     = "serve-bare-raft"     // DIRECTORY HTTP-ADDRESS RAFT-ADDRESS..., its own first
)

// serveLimit runs if the arguments say so, and does not return then.
func serveLimit(args []string) {
	var err error
	switch {
	case len(args) == 2 && args[0] == emptyHandler:
		e := echo.New()
		e.GET("/*", func(c echo.Context) error {
			return c.JSON(http.StatusOK, struct {
				Username string `json:"username"`
				Enabled  bool   `json:"enabled"`
			}{"elastic/fleet-server", true})
		})
		err = http.ListenAndServe(args[1], e)
	case len(args) == 3 && args[0] == emptyTLS:
		err = http.ListenAndServeTLS(args[1], args[2], args[2], http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	case len(args) > 3 && args[0] == bareRaft:
		err = serveRaft(args[1], args[2], args[3:])
	case len(args) > 2 && args[0] == serveHandler:
		server := &http.Server{Addr: args[1], Handler: newHandler(args[2], args[3:]), Protocols: new(http.Protocols)}
		server.Protocols.SetHTTP1(true)
		server.Protocols.SetUnencryptedHTTP2(args[2] == transferHandler) // for gRPC
		err = server.ListenAndServe()
	case len(args) > 3 && args[0] == serveHandlerTLS:
		err = http.ListenAndServeTLS(args[1], args[2], args[2], newHandler(args[3], args[4:]))
	default:
		return
	}
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

// serveRaft commits the body of each request. It has Jeton's log store and batches as many
// entries as there are clients.
func serveRaft(dir, address string, members []string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	store, err := raftstore.Open(dir, hclog.NewNullLogger())
	if err != nil {
		return err
	}
	store.UseJournal()
	if err := store.AddChecksums(); err != nil {
		return err
	}
	transport, err := raft.NewTCPTransportWithLogger(members[0], nil, 4, 10*time.Second, hclog.NewNullLogger())
	if err != nil {
		return err
	}
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(members[0])
	conf.CommitTimeout = 500 * time.Millisecond
	conf.MaxAppendEntries = 512
	conf.BatchApplyCh = true
	conf.NoLegacyTelemetry = true
	conf.Logger = hclog.NewNullLogger()
	r, err := raft.NewRaft(conf, forgetful{}, store.Log, store.Stable, store.Snapshots, transport)
	if err != nil {
		return err
	}
	var all raft.Configuration
	for _, m := range members {
		all.Servers = append(all.Servers, raft.Server{ID: raft.ServerID(m), Address: raft.ServerAddress(m)})
	}
	_ = r.BootstrapCluster(all).Error() // the others did it if this fails
	return http.ListenAndServe(address, http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		entry, err := io.ReadAll(request.Body)
		if err == nil {
			err = r.Apply(entry, 5*time.Second).Error()
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	}))
}

// forgetful is a state machine without a state.
type forgetful struct{}

func (forgetful) Apply(*raft.Log) any                  { return nil }
func (forgetful) Snapshot() (raft.FSMSnapshot, error)  { return forgetful{}, nil }
func (forgetful) Restore(r io.ReadCloser) error        { return r.Close() }
func (forgetful) Persist(sink raft.SnapshotSink) error { return sink.Close() }
func (forgetful) Release()                             {}

// processes are the servers of a limit.
type processes struct {
	urls []string
	pids []int
}

// run starts a process that ends with this one.
func (p *processes) run(url, log string, program string, args ...string) error {
	file, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	cmd := exec.Command(program, args...)
	cmd.Stdout, cmd.Stderr = file, file
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // also kills a stopped process
	if program == "nginx" {
		cmd.SysProcAttr.Pdeathsig = syscall.SIGTERM // lets nginx stop its workers
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	p.urls, p.pids = append(p.urls, url), append(p.pids, cmd.Process.Pid)
	return nil
}

// listening waits until the latest process accepts connections.
func (p *processes) listening() (err error) {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		var conn *connection
		if conn, err = dial(p.urls[len(p.urls)-1]); err == nil {
			return conn.Close()
		}
	}
	return err
}

func (p *processes) stop() {
	for _, pid := range p.pids {
		_ = syscall.Kill(pid, syscall.SIGTERM)
	}
}

func startEmptyHandler(dir string) (*processes, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	address, p := freeAddress(), new(processes)
	if err := p.run("http://"+address, filepath.Join(dir, "empty.log"), self, emptyHandler, address); err != nil {
		return nil, err
	}
	_, err = firstThatWorks(p, func(url string) func() (client, error) { return authentications(url, []string{"any"}) })
	return p, err
}

func startBareRaft(dir string, n int) (*processes, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	members, p := []string{}, new(processes)
	for range n {
		members = append(members, freeAddress())
	}
	for i := range n {
		address, data := freeAddress(), filepath.Join(dir, fmt.Sprintf("raft%d", i))
		args := append([]string{bareRaft, data, address, members[i]}, append(append([]string{}, members[:i]...), members[i+1:]...)...)
		if err := p.run("http://"+address, data+".log", self, args...); err != nil {
			return nil, err
		}
	}
	return p, nil
}
