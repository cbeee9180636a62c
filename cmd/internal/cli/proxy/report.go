package proxy

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"time"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/renewal"
)

// jobDelay keeps short jobs out of the fleet, so that they end without a further request.
const jobDelay = 10 * time.Second

// report shows the proxy in the fleet until stop is called.
func (x *process) report(ctx context.Context, version string, keeper *renewal.Keeper) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	host, _ := os.Hostname()
	_, port, _ := net.SplitHostPort(string(x.routes[0].address))
	name := host + ":" + cmp.Or(x.routes[0].socket, port) // tells the proxies of one machine apart
	for _, r := range x.routes {
		go r.reach.Probe(ctx, r.transport, r.currentTarget)
	}
	go func() {
		defer close(done)
		if x.command != nil && !cli.Pause(ctx, jobDelay) {
			return
		}
		x.jeton.API.ReportProxy(ctx, x.login, func() client.ProxyStatus {
			status := client.ProxyStatus{Name: name, Version: version, Problem: keeper.FleetProblem(), Services: map[string]client.Problem{}}
			for _, r := range x.routes {
				status.Services[r.service] = problemOf(r.state().unready)
			}
			status.Failures = x.failures()
			return status
		})
	}()
	return func() { cancel(); <-done }
}

// failures returns the services that some port cannot reach.
func (x *process) failures() map[string]client.ServiceFailure {
	all := map[string]client.ServiceFailure{}
	for _, r := range x.routes {
		target := r.currentTarget()
		if f := (client.ServiceFailure{Cause: r.reach.Cause(target)}); f.Cause != "" {
			if r.to == nil {
				f.URL = target.String()
			}
			all[r.service] = f
		}
	}
	return all
}

func problemOf(unready error) client.Problem {
	switch {
	case unready == nil, errors.Is(unready, errNoLogin), isOutage(unready): // the status names the nodes
		return ""
	case isAboutRecord(unready) && !errors.Is(unready, client.ErrNeedsHTTPS): // the mistake is then in --to
		return client.NotAdmitted
	}
	return client.Failing
}
