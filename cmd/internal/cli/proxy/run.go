package proxy

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/child"
	"jeton/cmd/internal/cli/renewal"
	"jeton/cmd/internal/forward"
	"jeton/internal/system/machine"
)

const (
	// drainTimeout is how long open requests may take after a signal. Streams rarely end by themselves.
	drainTimeout = 10 * time.Second
	// startTimeout is how long a child waits for a node. Nobody may be watching a job.
	startTimeout = 30 * time.Second
	pollEvery    = 10 * time.Millisecond
)

// process is a running proxy.
type process struct {
	options
	machine machine.Machine
	log     *slog.Logger
	jeton   *cli.Client
	login   client.Login
	cas     *forward.CAs
	routes  []*route
	issued  *jobTokens // nil without a command
	me      *me        // nil without --as-me

	stopping atomic.Bool
	open     atomic.Int64 // requests in progress
}

func run(ctx context.Context, p *cli.Program, o options) (err error) {
	x := &process{options: o, machine: p.Machine}
	if o.asMe {
		x.nodes = p.SignedInFlags(o.nodes)
	} else if x.login, err = x.credential(ctx, p); err != nil {
		return err
	}
	var job *exec.Cmd
	level := slog.LevelInfo
	if o.command != nil {
		if job, err = newChild(ctx, p, o, x.login); err != nil {
			return err
		}
		x.issued = &jobTokens{expires: map[client.Secret]time.Time{}}
		level = slog.LevelWarn // standard error belongs to the child
	}
	x.log = p.ServerLogger(level, "")
	if job == nil {
		defer x.ignoreHangups()()
	}
	if err := x.connect(p); err != nil {
		return err
	}

	// A signal does not end ctx, because open requests and the child still need tokens.
	command := ctx
	ctx, cancel := context.WithCancel(context.WithoutCancel(command))
	keeper := renewal.Start(ctx, x.jeton.API, o.tokenFile, x.login.Token, x.log)
	defer keeper.Wait()
	defer o.identity.Follow(ctx, p, x.jeton.API, x.log)()
	signaled, restoreSignals := x.untilSignal(command)
	defer restoreSignals()
	if job != nil {
		defer x.revokeJobTokens()
	}
	defer cancel()

	if x.cas, err = forward.FollowCAs(ctx, x.machine, o.upstreamCA, x.log); err != nil {
		return err
	}
	for _, port := range o.ports {
		r, err := x.newRoute(port)
		if err != nil {
			return fmt.Errorf("cannot listen for %s: %w", port.service, err)
		}
		defer r.close()
		x.routes = append(x.routes, r)
	}
	for _, r := range x.routes {
		go r.keepLoggedIn(ctx)
		go r.serve()
	}
	if o.adminListen != "" {
		admin, err := x.serveAdmin()
		if err != nil {
			return fmt.Errorf("--admin-listen: %w", err)
		}
		defer admin.Close()
	}
	if err := x.awaitLogins(signaled); err != nil {
		return err
	}
	if x.me == nil { // a laptop is no part of the fleet, and must not hold up a CA rotation
		defer x.report(ctx, p.Version, keeper)()
	}
	if job != nil {
		return child.Run(signaled, job)
	}
	<-signaled.Done()
	restoreSignals() // so that a second signal ends the process
	x.drain()
	return nil
}

// untilSignal is like cli.UntilSignal. If a signal ends the context, its cause is the exit of a proxy that has not
// started its command.
func (x *process) untilSignal(ctx context.Context) (_ context.Context, stop func()) {
	signal.Ignore(syscall.SIGPIPE) // sent when the reader of the log has gone
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if x.command != nil && !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		signal.Notify(signals, syscall.SIGHUP)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		select {
		case s := <-signals:
			exit := child.ExitBy(s.(syscall.Signal))
			exit.Message = "a signal arrived before the command was started"
			cancel(exit)
		case <-ctx.Done():
		}
	}()
	return cli.IgnoreDuplicateSignals(ctx, func() { signal.Stop(signals); cancel(nil) })
}

// ignoreHangups keeps the proxy running when a service manager or logrotate asks it to reload.
func (x *process) ignoreHangups() (stop func()) {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	go func() {
		for range hangups {
			x.log.Info("SIGHUP ignored: the proxy follows its files by itself; to stop it, send SIGTERM")
		}
	}()
	return func() { signal.Stop(hangups); close(hangups) }
}

// connect prepares the logins, but sends nothing.
func (x *process) connect(p *cli.Program) (err error) {
	x.nodes.SendsSession = x.asMe
	if x.jeton, err = p.ServerClient(x.nodes, nil, x.log); err != nil {
		return err
	}
	if x.asMe {
		x.me = &me{program: p, jeton: x.jeton}
		x.login = client.Login{Session: x.me.session}
	}
	return nil
}

// awaitLogins waits until each service has an access token, or ctx ends. It returns an error only for a
// mistake that shows at the start. Later, an administrator's correction is worth waiting for. So is that of a
// service's owner, who must not be able to take the other services away from a caller.
func (x *process) awaitLogins(ctx context.Context) error {
	began := time.Now()
	needsAll := x.command != nil || !slices.ContainsFunc(x.ports, func(p port) bool { return p.service != x.ports[0].service })
	for _, r := range x.routes {
		s := r.session.Poll()
		for ; !s.LoggedIn && (needsAll || !isAboutRecord(s.Err)); s = r.session.Poll() {
			overdue := x.command != nil && time.Since(began) > startTimeout
			if s.Err != nil && (overdue || !errors.Is(s.Err, errOutage)) {
				return s.Err
			}
			if !cli.Pause(ctx, pollEvery) {
				return nil
			}
		}
	}
	for _, r := range x.routes {
		if s := r.session.Poll(); s.LoggedIn {
			x.log.Info("ready", "service", r.service, "url", r.url(), "to", r.target(s.ServiceURL).String())
		} else {
			x.log.Warn("this port does not work yet, and the proxy keeps trying", "service", r.service, "url", r.url(), "error", s.Err)
		}
	}
	return nil
}

// drain waits for the open requests.
func (x *process) drain() {
	x.stopping.Store(true)
	x.log.Info("stopping", "open_requests", x.open.Load())
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
	defer cancel()
	var servers sync.WaitGroup
	for _, r := range x.routes {
		servers.Go(func() { _ = r.server.Shutdown(ctx) }) // does not wait for WebSockets
	}
	servers.Wait()
	for x.open.Load() > 0 && cli.Pause(ctx, pollEvery) {
	}
}
