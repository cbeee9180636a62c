package response

import "encoding/json"

// RecordKind is a kind of record that `jeton apply` manages.
type RecordKind string

// The kinds of records.
const (
	RoleRecord    RecordKind = "role"
	IssuerRecord  RecordKind = "issuer"
	AccountRecord RecordKind = "account"
	TrustRecord   RecordKind = "trust"
)

// Config is the response of GET /_jeton/config: what the caller may see of one state.
type Config struct {
	// Account is the service account that asked. It is empty for a user.
	Account string   `json:"account,omitempty"`
	Records []Record `json:"records"`
}

// Record is a role, an issuer, a service account or a trust.
type Record struct {
	Kind RecordKind `json:"kind"`
	// Name is NAMESPACE/SERVICE for an account, and NAMESPACE/SERVICE/NAME for a trust.
	Name string `json:"name"`
	// ETag is the value for if_match. It changes whenever Body does.
	ETag string `json:"etag,omitempty"`
	// Body is what a PUT of the record takes. A change without it is a deletion.
	Body json.RawMessage `json:"body,omitempty"`
}

// CheckedChanges is the response of POST /_jeton/config/_check, in the order of the request.
type CheckedChanges struct {
	Changes []CheckedChange `json:"changes"`
}

// CheckedChange says what would happen to one change.
type CheckedChange struct {
	// Error is the reason why it would be refused. The other fields are then empty.
	Error string `json:"error,omitempty"`
	// Denied is the reason why the caller may not make a change that is otherwise valid.
	Denied string `json:"denied,omitempty"`
	// Body is an issuer as it would be stored, with the defaults of its preset.
	Body     json.RawMessage `json:"body,omitempty"`
	Warnings []string        `json:"warnings,omitempty"`
	// MissingRoles are the roles that the record names and that do not exist.
	MissingRoles []string `json:"missing_roles,omitempty"`
	// MissingAccounts are the accounts that a service's rules name and that do not exist.
	MissingAccounts []string `json:"missing_accounts,omitempty"`
	// Tokens are the names of the service tokens of an account that would be deleted.
	Tokens []string `json:"tokens,omitempty"`
	// CutsOffRecentCaller is set if a service would or may refuse a caller of the last 7 days.
	CutsOffRecentCaller bool `json:"cuts_off_recent_caller,omitempty"`
}
