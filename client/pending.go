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

// Revocations selects earlier revocations by what they took away. NAMESPACE/* stands for all names in a
// namespace, including deleted ones. More than 200 names count as All.
type Revocations struct {
	Accounts []string `json:"accounts,omitempty"` // their access, with that of their tokens and trusts
	Services []string `json:"services,omitempty"` // access to them
	All      bool     `json:"all,omitempty"`      // anything, as with an issuer or a deleted role
}

// ConfirmRevocations acknowledges earlier revocations again, for a program that has found nothing left to
// revoke. Once it returns, they hold everywhere except where [WithPending] reports. It changes no record.
func (c *Client) ConfirmRevocations(ctx context.Context, r Revocations) error {
	return c.call(ctx, http.MethodPost, "/_jeton/revocations/_confirm", r, &acknowledgement{}, repeatable)
}

// acknowledgement is the response to a request that waits for revocations.
type acknowledgement struct {
	Acknowledged *bool
	Reason       string // why not
}

func (a *acknowledgement) complete() bool { return a.Acknowledged != nil }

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
