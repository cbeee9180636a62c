package client

// The messages between a guard and a node. docs/internals/guard-protocol.md explains them. Durations are in
// milliseconds, and count from when the guard sent its request.

const (
	guardHeader       = "X-Jeton-Guard"
	sessionHeader     = "X-Jeton-Session"
	floorHeader       = "X-Jeton-Guard-Floor"
	anyPathHeader     = "X-Jeton-Any-Path"
	tokenHeaderHeader = "X-Jeton-Token-Header"
)

// guardLevel is the newest feature level whose keys of a service a Guard obeys. It gets no lease for a
// service with a later one.
const guardLevel = 5

type leaseRequest struct {
	Session   string      `json:"session,omitempty"`
	Name      string      `json:"name,omitempty"`
	Level     int         `json:"level,omitempty"`
	NoClock   bool        `json:"no_clock,omitempty"`
	Confirmed uint64      `json:"confirmed,omitempty"`
	Released  []uint64    `json:"released,omitempty"`
	Uses      [][3]uint64 `json:"uses,omitempty"`
	End       bool        `json:"end,omitempty"`
	Floor     uint64      `json:"floor"`
	Forget    []string    `json:"forget,omitempty"`

	Report   uint64      `json:"report,omitempty"`
	Repeated [][3]uint64 `json:"repeated,omitempty"`

	Addresses []useAddresses `json:"addresses,omitempty"`

	Polled        uint64 `json:"polled,omitempty"`
	Unreported    int64  `json:"unreported,omitempty"`
	UnreportedAge int64  `json:"unreported_age,omitempty"`
	WantsTicket   bool   `json:"wants_ticket,omitempty"`

	Instance string `json:"instance"`
	About    *about `json:"about,omitempty"`
	Leaving  bool   `json:"leaving,omitempty"`

	TLS *certificateRequest `json:"tls,omitempty"`
}

type useAddresses struct {
	From     []string `json:"from,omitempty"`
	Overflow bool     `json:"overflow,omitempty"`
}

type certificateRequest struct {
	Key      []byte `json:"key,omitempty"`
	Replaces bool   `json:"replaces,omitempty"`
}

type certificateResponse struct {
	Profile, Refusal string
	DER              []byte
	Lifetime         int64 // from this response
}

type leaseResponse struct {
	Session  string
	Terms    *terms
	Ended    bool
	Recalled []uint64
	Sequence uint64
	Lease    int64
	Refusal  string

	Withdrawn, Forgotten bool
	Outage               int64
	Revocation, Poll     uint64
	Ticket               string
	TLS                  *certificateResponse
}

func (r *leaseResponse) complete() bool {
	return r.Terms != nil || r.Ended || r.Lease > 0 || r.Refusal != ""
}

// terms are what a guard knows about its service.
type terms struct {
	URL, Upstream, Issuer string
	ForwardKeys           bool   `json:"forward_keys"`
	TokenHeader           string `json:"token_header"` // canonical, once the session is open
	Preflight             bool   `json:"cors_preflight"`
	Observed              bool
	Public                [][]string
	Rules                 []struct {
		Name    string
		Methods []string
		Paths   [][]string
	}
	Grace, Outage int64
	Challenge     string
}

type allowMessage struct {
	Loan, Sequence       uint64
	Basis                string
	Rules                []int
	Expires, Ends, Valid int64
	Extends, Pinned      bool
}

// recheckItem asks whether an open request may continue.
type recheckItem struct {
	Basis     string `json:"basis,omitempty"`
	Method    string `json:"method"`
	Target    string `json:"target"`
	Override  string `json:"override,omitempty"`
	Preflight bool   `json:"preflight,omitempty"`
	Carry     bool   `json:"carry,omitempty"`
	// loan tells apart the callers to be migrated, because all JWTs of one trust have the same basis.
	loan uint64
}

type recheckRequest struct {
	Session  string        `json:"session"`
	Requests []recheckItem `json:"requests"`
	Floor    uint64        `json:"floor"`
}

type recheckResponse struct {
	Requests  []*allowMessage // nil closes the request, unless its position is in Undecided
	Undecided []int
}

func (r *recheckResponse) complete() bool { return r.Requests != nil }
