package lending

import "time"

// These are the messages between a guard and a node. Package client has the guard's side of them, because
// it imports nothing. Durations are in milliseconds, and count from when the guard sent its request.

// Request opens a session, renews its lease or ends it.
type Request struct {
	Session string `json:"session"` // "" opens one
	Name    string `json:"name"`    // of the guard, when it opens a session or sends About
	NoClock bool   `json:"no_clock"`
	// Level is the newest feature level whose keys of a service the guard knows.
	Level int `json:"level"`
	// Confirmed is the Sequence of the latest response whose loans the guard has dropped.
	Confirmed uint64 `json:"confirmed"`
	// Released are other loans that the guard has dropped.
	Released []uint64 `json:"released"`
	// Uses count admitted requests. Each has a loan, the position of a rule in the terms, and a count.
	Uses [][3]uint64 `json:"uses"`
	// Addresses has an entry for each of Uses, in the same order. It may end early.
	Addresses []Addresses `json:"addresses,omitempty"`
	// Report numbers the requests of a session. Repeated has the Uses of the previous request, if the guard has
	// canceled that one. They count only if it has not arrived.
	Report   uint64      `json:"report"`
	Repeated [][3]uint64 `json:"repeated"`
	// End says that the guard has given up its lease and all of its loans.
	End bool `json:"end"`
	// Floor is the highest Revocation that the guard has seen.
	Floor uint64 `json:"floor"`
	// Forget has sessions, at any node, whose callers the guard no longer admits in an outage.
	Forget []string `json:"forget"`
	// Polled is the latest Poll, once the guard has reported all uses that it had then.
	Polled uint64 `json:"polled"`
	// Unreported counts requests that the guard has admitted without a lease, or whose report may be lost. The
	// first of them is UnreportedAge old.
	Unreported    int64 `json:"unreported"`
	UnreportedAge int64 `json:"unreported_age"`
	// WantsTicket is set by a guard that logs its decisions.
	WantsTicket bool `json:"wants_ticket"`
	// Instance is a secret that the guard has chosen for the life of its process.
	Instance string `json:"instance"`
	// About comes with a new session, when it has changed, and every few minutes.
	About *About `json:"about"`
	// Leaving says that the guard is shutting down, and uses no outage time from now on.
	Leaving bool `json:"leaving"`
	// TLS is set by a guard that uses automatic TLS, in every request without End.
	TLS *CertificateRequest `json:"tls"`

	// Waited is for how long the node has held the request before it gave it to the Lender. No guard can state it.
	Waited time.Duration `json:"-"`
}

// MaxAddresses is how many source addresses a guard reports for one use.
const MaxAddresses = 4

// Addresses says where the requests of one use came from. Nothing in it is verified.
type Addresses struct {
	From     []string `json:"from,omitempty"`     // "" stands for a caller without an IP address
	Overflow bool     `json:"overflow,omitempty"` // there were further addresses
}

// About is what a guard or a proxy says about itself. Nothing in it is verified.
type About struct {
	Version string `json:"version"`
	// CAs has the fingerprints of the certificates in its CA file. With NoCAFile, it has only that of the CA
	// that last verified a node, if any.
	CAs      []string `json:"cas"`
	NoCAFile bool     `json:"no_ca_file"`
	Problem  string   `json:"problem"`
	// Nodes has its addresses for the cluster, as HOST:PORT.
	Nodes []string `json:"nodes"`
	// Listen is the HOST:PORT at which a guard listens.
	Listen string `json:"listen,omitempty"`
	// Failures has the services that it cannot reach. A guard lists its own service if the upstream fails.
	Failures map[string]Failure `json:"failures,omitempty"`
}

// Failure says why requests to a service get no response.
type Failure struct {
	Cause string `json:"cause"`
	URL   string `json:"url,omitempty"` // the service's url, if the requests were sent there
}

// Response answers a Request.
type Response struct {
	// Session and Terms are set when a session is opened. A node that decides only by the service's outage
	// time, or in mode available, sends the Terms alone.
	Session string `json:"session,omitempty"`
	Terms   *Terms `json:"terms,omitempty"`
	// Ended tells the guard to send End, and to open a new session.
	Ended bool `json:"ended,omitempty"`
	// Withdrawn says that the session's terms or loans may be outdated, so that the guard must not rely on
	// them in an outage.
	Withdrawn bool `json:"withdrawn,omitempty"`
	// The guard must drop the Recalled loans before it uses the Lease.
	Recalled []uint64 `json:"recalled,omitempty"`
	Sequence uint64   `json:"sequence,omitempty"`
	Lease    int64    `json:"lease,omitempty"`
	Refusal  string   `json:"refusal,omitempty"` // why there is no lease
	// Outage is for how long the guard may rely on its loans if no further lease comes.
	Outage int64 `json:"outage,omitempty"`
	// Revocation is an index at or after the last revocation that the response covers.
	Revocation uint64 `json:"revocation,omitempty"`
	// Forgotten says that the cluster has forgotten the sessions in the request's Forget.
	Forgotten bool `json:"forgotten,omitempty"`
	// Poll asks the guard to report all its uses at once.
	Poll uint64 `json:"poll,omitempty"`
	// Ticket makes any node answer the guard's checks with a Decision.
	Ticket string `json:"ticket,omitempty"`
	// TLS responds to the request's TLS, unless the session has Ended.
	TLS *Certificate `json:"tls,omitempty"`
}

// CertificateRequest asks for a certificate. Without a Key, it only asks for the Profile.
type CertificateRequest struct {
	Key []byte `json:"key"` // public, in PKIX form
	// Replaces says that the guard's present certificate is still valid.
	Replaces bool `json:"replaces"`
}

// Certificate responds to a CertificateRequest.
type Certificate struct {
	// Profile stands for the root, the host and the lifetime. A guard whose certificate has a different profile
	// replaces that certificate.
	Profile  string `json:"profile,omitempty"`
	DER      []byte `json:"der,omitempty"`
	Lifetime int64  `json:"lifetime,omitempty"` // from this response
	Refusal  string `json:"refusal,omitempty"`  // why the other fields are empty
}

// Decision explains the answer to a check. Its fields are those of a service's callers.
type Decision struct {
	Account     string `json:"account,omitempty"`
	TokenName   string `json:"token_name,omitempty"`
	Rule        string `json:"rule,omitempty"`
	Reason      string `json:"reason,omitempty"`
	Fingerprint string `json:"fingerprint,omitempty"`
	Claimed     string `json:"claimed,omitempty"`
}

// Terms are what a guard knows about its service. They hold for a whole session.
type Terms struct {
	URL         string     `json:"url,omitempty"`
	Upstream    string     `json:"upstream,omitempty"`
	Issuer      string     `json:"issuer,omitempty"`
	ForwardKeys bool       `json:"forward_keys,omitempty"`
	TokenHeader string     `json:"token_header,omitempty"`
	Preflight   bool       `json:"cors_preflight,omitempty"`
	Observed    bool       `json:"observed,omitempty"`
	Public      [][]string `json:"public,omitempty"` // each path as its decoded segments
	Rules       []Rule     `json:"rules,omitempty"`
	// Grace is for how long an open request may continue while no node confirms it.
	Grace int64 `json:"grace"`
	// Outage is the most that a Response can grant. Challenge then has the service's, if it is Basic.
	Outage    int64  `json:"outage,omitempty"`
	Challenge string `json:"challenge,omitempty"`
}

// Rule is the part of a service's rule that depends on the request. A nil list allows everything.
type Rule struct {
	Name    string     `json:"name,omitempty"` // only for a guard that WantsTicket
	Methods []string   `json:"methods,omitzero"`
	Paths   [][]string `json:"paths,omitzero"`
}

// Loan permits a guard to rely on a Yes, unless it has seen a response with a higher Sequence.
type Loan struct {
	ID       uint64 `json:"loan,omitempty"`
	Sequence uint64 `json:"sequence,omitempty"`
}

// Yes is what a guard learns about a request that may pass.
type Yes struct {
	Loan
	// Basis names what the caller's credential rests on, so that any node can check it again. It is
	// empty without a caller.
	Basis string `json:"basis,omitempty"`
	// Rules are the positions of the rules that name the caller.
	Rules []int `json:"rules,omitempty"`
	// Expires is when the credential stops admitting new requests, and Ends when its open requests must be
	// checked again. Zero is never.
	Expires int64 `json:"expires,omitempty"`
	Ends    int64 `json:"ends,omitempty"`
	// Valid is when the credential expires, which Expires may precede. If Extends is set, an outage that began
	// earlier keeps it valid. Pinned says that the Basis is not enough to confirm new requests in another session.
	Valid   int64 `json:"valid,omitempty"`
	Extends bool  `json:"extends,omitempty"`
	Pinned  bool  `json:"pinned,omitempty"`
}

// Recheck asks whether requests that a guard has admitted may continue.
type Recheck struct {
	Session  string        `json:"session"` // if the guard has one
	Requests []OpenRequest `json:"requests"`
	Floor    uint64        `json:"floor"` // as in a Request
}

// OpenRequest is a request in progress.
type OpenRequest struct {
	Basis  string `json:"basis"`
	Method string `json:"method"`
	Target string `json:"target"`
	// Override is the method that the service may run in place of Method.
	Override  string `json:"override"`
	Preflight bool   `json:"preflight"`
	// Carry asks about the caller alone, who has no request in progress. Its Yes has Rules.
	Carry bool `json:"carry"`
}

// Rechecked answers a Recheck, with nil for each request that must be closed.
type Rechecked struct {
	Requests []*Yes `json:"requests"`
	// Undecided has the positions of requests whose nil only means that this node cannot decide.
	Undecided []int `json:"undecided,omitempty"`
}
