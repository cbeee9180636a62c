package token

// Kind is a kind of token, as a Finding names it.
type Kind string

// The kinds.
const (
	KindService  Kind = "service_token"
	KindImported Kind = "imported_key"
	KindFile     Kind = "file_token"
	KindAccess   Kind = "access_token"
	KindRefresh  Kind = "refresh_token"
	KindSession  Kind = "console_session"
	KindJoin     Kind = "join_token"
	KindJWT      Kind = "jwt"

	KindEnrollment Kind = "enrollment_string"
)

// IsOAuth reports whether tokens of the kind are issued in exchange for a different credential.
// The Name of their Finding is that credential's.
func (k Kind) IsOAuth() bool { return k == KindAccess || k == KindRefresh || k == KindSession }

// Finding is what a cluster knows about a token's value. It has no secret. Times are Unix
// milliseconds, and 0 is never or not recorded.
type Finding struct {
	// Found is false for a value that is unknown, or that belongs to an account that the caller
	// may not see.
	Found bool   `json:"found"`
	Kind  Kind   `json:"kind,omitempty"`
	Owner string `json:"owner,omitempty"` // an account or a user; of a join token, its creator
	// Name is that of the service token or trust, also for an access token that was made from one.
	Name string `json:"name,omitempty"`
	// Previous is true for the value that the token had before its last rotation.
	Previous bool `json:"previous,omitempty"`
	// RenewedFrom is the address from which the value has renewed itself. That holder has the current value.
	RenewedFrom string `json:"renewed_from,omitempty"`
	// Enrolled is true if the service token is for an enrolled machine, to which nobody delivers a secret.
	Enrolled bool `json:"enrolled,omitempty"`
	// Active is true if the value is accepted now.
	Active   bool  `json:"active"`
	Created  int64 `json:"creation,omitempty"`
	Expires  int64 `json:"expiration,omitempty"`
	LastUsed int64 `json:"last_used,omitempty"` // the hour, for any value of the token or any JWT of the trust
	// UsesMissingFrom names the nodes that did not report their uses of the last minute.
	UsesMissingFrom []string `json:"uses_missing_from,omitempty"`
	// Nodes have the file token. Unanswered nodes may have it.
	Nodes      []string `json:"nodes,omitempty"`
	Unanswered []string `json:"unanswered_nodes,omitempty"`
	// DifferentNodes have a file token of the same name with a different value. Only an inspection has them.
	DifferentNodes []string `json:"different_nodes,omitempty"`
	// Revoked is true if this request has revoked the value on all nodes.
	Revoked bool `json:"revoked"`
	// Fingerprint is that of a value that is not accepted, as a refusal of an unknown credential shows it.
	Fingerprint string `json:"fingerprint,omitempty"`
	// Advice says what to do if Jeton cannot revoke the value everywhere.
	Advice string `json:"advice,omitempty"`
	// NoToken is true if nothing was found because the text has no token. It does not mean that a token was revoked.
	NoToken bool `json:"no_token,omitempty"`
	// Others are the text's further tokens. The first Finding is Active if any is, and Revoked only if all are.
	Others []Finding `json:"others,omitempty"`
}
