package client

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Pending says that a revocation may not hold yet at a service with an outage time, because a guard or a node is
// unreachable.
type Pending struct {
	// Service is NAMESPACE/NAME, or * for further services and those that the caller may not see.
	Service string
	Until   time.Time
	// NodesConfirmed is set if every node has the revocation, so that only a guard can lack it.
	NodesConfirmed bool
}

type pendingKey struct{}

// WithPending returns a context whose requests call report for each service at which their revocation may not
// hold yet, before they return. A revocation without such a report holds everywhere.
func WithPending(ctx context.Context, report func(Pending)) context.Context {
	return context.WithValue(ctx, pendingKey{}, report)
}

// reportPending reads the header X-Jeton-Pending of a response.
func reportPending(ctx context.Context, h http.Header) {
	entries := h["X-Jeton-Pending"]
	if entries == nil {
		return
	}
	report, wanted := ctx.Value(pendingKey{}).(func(Pending))
	if !wanted {
		return
	}
	confirmed, members, counted := strings.Cut(h.Get("X-Jeton-Confirmed"), "/")
	for entry := range strings.SplitSeq(strings.Join(entries, ","), ",") {
		service, until, _ := strings.Cut(strings.TrimSpace(entry), ";until=")
		millis, _ := strconv.ParseInt(until, 10, 64) // the warning matters more than its time
		report(Pending{printable(service), time.UnixMilli(millis), counted && confirmed == members})
	}
}
