package server

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"time"
)

// neighbourTimeout is ample for loopback. Windows would retry a refused connection for two seconds.
const neighbourTimeout = 100 * time.Millisecond

// sharedPortWarnings finds other programs that listen on the client ports, before the nodes start. A free
// port proves too little: macOS lets a node listen on 127.0.0.1 while Docker has that port on all addresses,
// and any system does so while a program has that port on ::1.
func sharedPortWarnings(ctx context.Context, plan []devNode) (warnings []string) {
	dialer := net.Dialer{Timeout: neighbourTimeout}
	for _, n := range plan {
		for _, host := range []string{"127.0.0.1", "::1"} {
			address := net.JoinHostPort(host, strconv.Itoa(n.settings.HTTPPort))
			if conn, err := dialer.DialContext(ctx, "tcp", address); err == nil {
				_ = conn.Close() // it was never used
				warnings = append(warnings, fmt.Sprintf("another program, such as Elasticsearch in Docker, listens on %s and shares that port with %s, "+
					"so requests and passwords can reach the wrong one: stop that program, or give another first port with --http-port", address, n.name))
				break
			}
		}
	}
	return warnings
}
