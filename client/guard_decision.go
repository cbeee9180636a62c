package client

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
)

// A Decision says what a [Guard] has decided about a request, and why. It is for a log: apart from the
// RequestID, a refused caller must not learn it.
type Decision struct {
	// RequestID is the X-Request-Id of a refusal. If a node has decided, its audit log has the same id.
	RequestID string `json:"-"`
	// Account and TokenName are set if the caller's secret is right, even if its token has expired.
	Account   string `json:"account"`
	TokenName string `json:"token_name"`
	Rule      string `json:"rule"` // that has admitted the request
	// Reason says why the request was refused or aborted, or would be in mode enforce.
	Reason string `json:"reason"`
	// Fingerprint tells unknown credentials apart. Claimed is the ACCOUNT/TOKEN that such a value names, which
	// proves nothing.
	Fingerprint string `json:"fingerprint"`
	Claimed     string `json:"claimed"`
}

const (
	requestIDHeader = "X-Request-Id"
	// A node answers a check that has a valid ticketHeader with a Decision in decisionHeader.
	ticketHeader   = "X-Jeton-Guard-Ticket"
	decisionHeader = "X-Jeton-Decision"
)

// The reasons that a Guard gives by itself. Nodes have the whole list.
const (
	reasonMalformed   = "malformed_credential"
	reasonRevoked     = "revoked"
	reasonUnavailable = "unavailable"

	decidedNoCredential = `{"reason":"no_credential"}`
)

// requestIDOf returns the id that a node has given to a refused check, or else a new one.
func requestIDOf(err error) string {
	if e := new(Error); errors.As(err, &e) && e.Response != nil && e.Response.Header.Get(requestIDHeader) != "" {
		return e.Response.Header.Get(requestIDHeader)
	}
	return rand.Text()
}

// The following methods do nothing without a Decision, which a request has only if it is logged.

// readCheck takes what a node's response to a check says.
func (d *Decision) readCheck(response http.Header) {
	if d != nil {
		_ = json.Unmarshal([]byte(response.Get(decisionHeader)), d) // a check without a valid ticket gets none
		d.RequestID = cmp.Or(response.Get(requestIDHeader), d.RequestID)
	}
}

// noteRefusal takes the error of a check, and the id of the response.
func (d *Decision) noteRefusal(err error, requestID string) {
	if d == nil {
		return
	}
	switch e := new(Error); {
	case !isRefusal(err) || !errors.As(err, &e):
		d.Reason = reasonUnavailable
	case e.Status == http.StatusRequestHeaderFieldsTooLarge:
		d.Reason = reasonMalformed
	default:
		d.readCheck(e.Response.Header)
	}
	d.RequestID = requestID
}

// noteCaller takes the caller of a request that is passed on.
func (d *Decision) noteCaller(identity *identityValues) {
	if d != nil && identity[0] != "" {
		d.Account, d.TokenName = identity[0], identity[2]
	}
}

// noteRule takes the rule by which a Guard admits a request without a node.
func (d *Decision) noteRule(t *terms, position int) {
	if d != nil {
		d.Rule = t.Rules[position].Name
	}
}

// logDecision calls GuardOptions.AccessLog for a request that has ended.
func (g *Guard) logDecision(o *openRequest, r *http.Request) {
	d := *o.writer.decision
	switch o.writer.aborted.Load() {
	case accessRevoked:
		d.Reason = reasonRevoked
	case accessUnconfirmed:
		d.Reason = reasonUnavailable
	}
	g.options.AccessLog(r, d)
}
