package cluster

import (
	"log/slog"
	"net/http"
	"time"

	"jeton/client"
)

// See guardOverlay.
func init() {
	newClientGuard = func(nodes, service string, network http.RoundTripper, clock func() time.Duration, next http.Handler) clientGuard {
		c, err := client.New(client.Config{URL: nodes, Token: client.Static("guard"), Transport: network, AllowPlainHTTP: true})
		if err != nil {
			panic(err)
		}
		g, err := c.Guard(service, next, client.GuardOptions{Logger: slog.New(slog.DiscardHandler), Clock: clock})
		if err != nil {
			panic(err)
		}
		return clientGuard{g, g.Close, func() clientGuardStatus {
			s := g.Status()
			return clientGuardStatus{s.Node, s.Lease, s.Local, s.Asked, s.Revoked}
		}}
	}
}
