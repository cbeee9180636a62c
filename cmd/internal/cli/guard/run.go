package guard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/renewal"
	"jeton/internal/system/logthrottle"
)

const (
	// drainTimeout is how long open requests may take after a signal. Streams rarely end by themselves.
	drainTimeout = 10 * time.Second
	pollEvery    = 50 * time.Millisecond
)

// process is a running guard.
type process struct {
	options
	log      *slog.Logger
	entrance *entrance
	guard    *client.Guard
	proxy    *proxy

	started  atomic.Bool // a node has accepted the guard once, and the upstream is known
	stopping atomic.Bool

	badUpstream logthrottle.Throttle
}

func run(ctx context.Context, p *cli.Program, o options) (err error) {
	signal.Ignore(syscall.SIGPIPE) // sent when the reader of a log has gone
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	ctx, restoreSignals := cli.IgnoreDuplicateSignals(signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM))
	defer restoreSignals()
	g := &process{options: o, log: p.ServerLogger(slog.LevelInfo, "")}
	var given *upstream
	if o.upstream != "" {
		if given, err = parseUpstreamFlag(o.upstream); err != nil {
			return err
		}
	}
	if g.proxy, err = newProxy(ctx, p.Machine, o, given, g.log); err != nil {
		return err
	}
	if err := g.connect(ctx, p); err != nil {
		return err
	}
	defer g.guard.Close()

	accessLog, err := openAccessLog(p, o.accessLog)
	if err != nil {
		return err
	}
	if accessLog != nil {
		defer accessLog.close()
	}
	go g.reopenLog(ctx, hangups, accessLog)
	g.entrance = newEntrance(g.guard, o.trusted, accessLog)
	server := newServer(g.entrance, g.log)
	var stopTLS func()
	if server.TLSConfig, stopTLS, err = g.listenerTLS(p.Machine); err != nil {
		return err
	}
	defer stopTLS()
	plain := server.TLSConfig == nil // a running server fills in that field
	listening, err := serve(p.Machine, server, o.listen, o.trusted)
	if err != nil {
		return fmt.Errorf("--listen: %w", err)
	}
	defer server.Close()
	scheme := "https://"
	if plain {
		scheme = "http://"
	}
	if o.adminListen != "" {
		admin := newServer(g.adminHandler(), g.log)
		if _, err := serve(p.Machine, admin, o.adminListen, nil); err != nil {
			return fmt.Errorf("--admin-listen: %w", err)
		}
		defer admin.Close()
	}
	if err := g.supervise(ctx, scheme+listening); err != nil {
		return err
	}
	restoreSignals() // so that a second signal ends the process
	g.drain(server)
	g.abortRest()
	return nil
}

// connect starts the Guard, which logs in in the background.
func (g *process) connect(ctx context.Context, p *cli.Program) error {
	credential, err := g.credential(p)
	if err != nil {
		return err
	}
	nodes, err := p.ServerClient(g.nodes, credential, g.log)
	if err != nil {
		return err
	}
	keeper := renewal.Start(ctx, nodes.API, g.tokenFile, credential, g.log) // the Guard reads the file for each request to a node
	g.identity.Follow(ctx, p, nodes.API, g.log)
	host, _ := os.Hostname()
	_, port, _ := net.SplitHostPort(string(g.listen))
	options := client.GuardOptions{Name: host + ":" + port, Version: p.Version, Problem: keeper.FleetProblem, Logger: slog.New(advisingHandler{g.log.Handler(), g, nodes}), Clock: p.Machine.Clock}
	options.AutoTLS, options.Listen = g.tls != "", string(g.listen)
	options.UpstreamFailure = func() client.FailureCause { return g.proxy.reach.Cause(g.proxy.target()) }
	if g.accessLog != "" {
		options.AccessLog = func(r *http.Request, d client.Decision) { exchangeOf(r).decision = &d }
	}
	g.guard, err = nodes.API.Guard(g.service, g.proxy, options)
	return nodes.Explained(err)
}

// supervise follows the Guard's status until ctx ends. It returns an error only for a mistake that shows at
// the start. Later, open requests and an administrator's correction are worth waiting for.
func (g *process) supervise(ctx context.Context, url string) error {
	for ready := false; cli.Pause(ctx, pollEvery); {
		status := g.guard.Status()
		if refusal := g.refusal(status.Err); refusal != nil && !g.started.Load() {
			return refusal
		}
		if status.Err != nil {
			ready = false
			continue
		}
		g.entrance.serviceURL.Store(&status.URL)
		if err := g.followUpstream(status.Upstream); err != nil && !g.started.Load() {
			return err
		}
		upstream := g.proxy.upstream.Load()
		if upstream == nil {
			return fmt.Errorf("the service %s has no upstream: give --upstream, such as http://127.0.0.1:8080", g.service)
		}
		if g.started.Store(true); !ready {
			g.log.Info("ready", "service", g.service, "url", url, "upstream", upstream.String())
		}
		ready = true
	}
	return nil
}

// followUpstream takes the upstream of the service's record, unless --upstream is given or the record has none.
func (g *process) followUpstream(recorded string) error {
	if g.upstream != "" || recorded == "" {
		return nil
	}
	upstream, err := parseUpstream(recorded)
	if err = cmp.Or(err, checkServerName(g.upstreamName, upstream)); err == nil {
		g.proxy.upstream.Store(upstream)
	} else if g.started.Load() && g.badUpstream.Due(logthrottle.Own) {
		g.log.Warn("the guard cannot use the upstream in the service's record, so it keeps the previous upstream", "reason", err.Error())
	}
	return err
}

// reopenLog opens the access log again after each SIGHUP, until ctx ends.
func (g *process) reopenLog(ctx context.Context, hangups <-chan os.Signal, log *accessLog) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-hangups:
		}
		if log == nil || log.file == nil {
			g.log.Info("SIGHUP ignored: it reopens the file of --access-log; to stop the guard, send SIGTERM")
		} else if err := log.file.open(); err != nil {
			g.log.Error("cannot reopen the access log, so the previous file stays in use", "error", err)
		} else {
			g.log.Info("reopened the access log")
		}
	}
}

// unready returns why the guard should get no requests, or nil.
func (g *process) unready() error {
	switch {
	case g.stopping.Load():
		return errors.New("the guard is stopping")
	case g.started.Load() && g.guard.Status().Err == nil:
		return nil
	case g.tls != "":
		return errors.New("no node accepts the guard, or it lacks its certificate; its log says why")
	}
	return errors.New("no node accepts the guard; its log says why")
}

// drain waits for the open requests. The Guard keeps its lease meanwhile, so revocations still end them.
func (g *process) drain(server *http.Server) {
	g.stopping.Store(true)
	g.guard.BeginShutdown() // first, because the signal's sender may kill the process before the drain ends
	g.log.Info("stopping", "open_requests", g.guard.Status().Open)
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
	defer cancel()
	_ = server.Shutdown(ctx) // does not wait for WebSockets
	for g.guard.Status().Open > 0 && cli.Pause(ctx, pollEvery) {
	}
}

// abortRest ends the requests that have outlasted the drain, and waits briefly for their responses and log lines.
func (g *process) abortRest() {
	g.guard.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	for g.entrance.active.Load() > 0 && cli.Pause(ctx, pollEvery) {
	}
}

// advisingHandler rewords the errors in the Guard's log in the terms of the command line.
type advisingHandler struct {
	slog.Handler
	process *process
	nodes   *cli.Client
}

// Handle implements slog.Handler.
func (h advisingHandler) Handle(ctx context.Context, r slog.Record) error {
	reworded := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	for attr := range r.Attrs {
		if err, ok := attr.Value.Any().(error); ok {
			refusal := h.process.refusal(err)
			if refusal != nil && !h.process.started.Load() {
				return nil // the command exits with this message
			}
			attr.Value = slog.AnyValue(cmp.Or(refusal, h.nodes.Explained(err)))
		}
		reworded.AddAttrs(attr)
	}
	return h.Handler.Handle(ctx, reworded)
}
