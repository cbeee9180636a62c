package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/apply"
	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
)

// devAttempts bounds the starts of a temporary cluster on free ports. A port is not reserved between the plan and
// the start of its node, so another run on the same machine can take it.
const devAttempts = 3

// devRun is one run of `jeton dev`.
type devRun struct {
	devOptions
	// p still has the real standard error. The command inherits that, and the notes must precede its output.
	p             cli.Program
	log           *slog.Logger
	password      string // of ELASTIC_PASSWORD; "" for a random one
	files         apply.Files
	ignoreSignals func()
}

func runDev(ctx context.Context, p *cli.Program, o devOptions) (err error) {
	r := devRun{devOptions: o, p: *p}
	if r.password, err = p.ElasticPassword(); err != nil {
		return err
	}
	if r.files, err = apply.ReadFiles(p, o.paths); err != nil { // Ctrl-C must still end a read from a terminal
		return err
	}
	ctx, r.ignoreSignals = cli.UntilSignal(ctx)
	defer r.ignoreSignals()
	r.log = p.ServerLogger(o.logLevel, "")
	anyPorts := o.data == "" && o.http.first == 0 && o.transport.first == 0
	for attempt := 1; ; attempt++ {
		if err := r.attempt(ctx); !anyPorts || attempt == devAttempts || !errors.Is(err, machine.EADDRINUSE) {
			return err
		}
		r.p.Notef("another program has taken a node's port, so the cluster is starting again")
	}
}

// attempt starts the cluster, uses it, and stops it.
func (r *devRun) attempt(ctx context.Context) (err error) {
	dir, removeDir, err := devDirectory(r.data)
	if err != nil {
		return err
	}
	defer func() { err = r.withCleanup(err, removeDir()) }()
	plan, err := planDev(dir, r.devOptions)
	if err != nil {
		return err
	}
	if r.http.first != 0 {
		for _, warning := range sharedPortWarnings(ctx, plan) {
			r.p.Notef("warning: %s", warning)
		}
	}
	cluster := newDevCluster(plan, r.password, r.p.Version, r.log)
	defer func() {
		if r.command == nil { // a command may have taken several signals, and one more must not leave the directory behind
			r.ignoreSignals() // so that a second signal ends the process
		}
		err = r.withCleanup(err, cluster.stop())
	}()
	switch admin, err := r.start(ctx, cluster); {
	case ctx.Err() != nil:
		return errors.New("interrupted before the cluster was ready")
	case err != nil:
		return err
	case r.command != nil:
		return runDevCommand(ctx, admin, r.command)
	}
	w := cluster.welcome(shellOn(runtime.GOOS, r.p.Getenv), r.p.Getenv)
	w.Data, w.Applied = r.data, r.paths != nil
	if w.Join, err = prepareJoin(plan, r.devOptions, w.Shell); err != nil {
		return err
	}
	if err := w.write(r.p.Stdout); err != nil {
		return err
	}
	return cluster.wait(ctx)
}

// start returns when the cluster is ready and has the files. admin has the cluster in its environment. It is nil
// without files and without a command.
func (r *devRun) start(ctx context.Context, cluster *devCluster) (admin *cli.Program, err error) {
	if err := cluster.start(ctx); err != nil || r.paths == nil && r.command == nil {
		return nil, err
	}
	password, err := cluster.elasticPassword(&r.p, r.password)
	if err != nil {
		return nil, err
	}
	admin = new(r.p)
	admin.Environ = cluster.environ(&r.p, password)
	if r.paths != nil {
		err = applyDevFiles(ctx, admin, r.files)
	}
	return admin, err
}

// withCleanup adds a failure to clean up to the result. With a command it only warns, because the exit code
// belongs to that command.
func (r *devRun) withCleanup(result, cleanup error) error {
	if r.command == nil || cleanup == nil {
		return errors.Join(result, cleanup)
	}
	r.p.Notef("warning: the cluster was not cleaned up: %v", cleanup)
	return result
}

// devDirectory returns the directory of the cluster, and a function to call at the end.
func devDirectory(data string) (dir string, remove func() error, err error) {
	if data != "" {
		return data, func() error { return nil }, localfile.MkdirAll(data)
	}
	if dir, err = os.MkdirTemp("", "jeton-dev-"); err != nil {
		err = fmt.Errorf("cannot create a temporary directory, name another with --data: %w", err)
	}
	return dir, func() error { return os.RemoveAll(dir) }, err
}
