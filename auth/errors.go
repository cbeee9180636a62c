package auth

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"jeton/auth/slowhash"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/token"
)

// Errors of the log. Clients can always distinguish "refused" (nothing happened) from
// "unknown" (it may have happened): see docs/security/guarantees.md.
var (
	ErrNoLeader       = peer.ErrNoLeader
	ErrOutcomeUnknown = peer.ErrOutcomeUnknown
	ErrNotMember      = peer.ErrNotMember
	// ErrOverloaded: a queue is full; nothing happened.
	ErrOverloaded = slowhash.ErrOverloaded
	// ErrTooLarge: the change does not fit one entry of the log.
	ErrTooLarge = errors.New("the change is larger than 1 MiB, the limit for one change; nothing was changed: split it into smaller requests")
	// ErrUpgradeFirst: not every member runs a release that supports the change; nothing
	// happened. UpgradeError is such an error with the names of the members.
	ErrUpgradeFirst = fsm.ErrAboveLevel
)

// NotReadyError is the ErrNoLeader of a node that has not joined a cluster yet or whose
// disk is stalled. Its reason is only for probes and logs, because it may name other
// nodes.
type NotReadyError struct{ Reason string }

func (e *NotReadyError) Error() string { return e.Reason }

// Unwrap implements errors.Unwrap.
func (e *NotReadyError) Unwrap() error { return ErrNoLeader }

// AuthenticationError is a refused or missing credential. Its text never says which part
// of a secret was wrong.
type AuthenticationError struct {
	Kind      AuthenticationKind
	Principal string // user name or NAMESPACE/SERVICE, where the Kind has one
	TokenName string // for BadServiceToken
	// Action is the action for which a second credential was refused, such as that of a
	// password grant; "" if it was the request's own.
	Action string
	// Cause is the reason for NotTried.
	Cause error
	// Reason is the text for BadScheme, and for a TokenExpired token that is invalid although
	// it has not expired. It contains nothing of the header. For BadJWT, it may quote claims.
	Reason string
	// Subject is the sub of a BadJWT whose signature is valid.
	Subject string
	// Temporary: the keys of a BadJWT's issuer are being fetched, so a retry may succeed.
	Temporary bool

	cause Cause
}

// Unwrap returns the cause.
func (e *AuthenticationError) Unwrap() error { return e.Cause }

// AuthenticationKind is one of the documented forms of a 401.
type AuthenticationKind int

// The forms of a 401.
const (
	// MissingCredentials: no Authorization header.
	MissingCredentials AuthenticationKind = iota + 1
	// BadUser: unknown user or wrong password, indistinguishable.
	BadUser
	// BadServiceToken: unknown account, unknown token or wrong secret,
	// indistinguishable.
	BadServiceToken
	// BadBearer: a Bearer value that is not a token.
	BadBearer
	// TokenExpired: an OAuth access token that has expired or was invalidated.
	TokenExpired
	// NotTried: this node does not accept this type of credential; see Cause.
	NotTried
	// BadAPIKey: an API key, which Jeton does not support.
	BadAPIKey
	// BadScheme: an Authorization header that cannot be parsed; see Reason.
	BadScheme
	// BadJWT: a JWT that no trust admits; see Reason.
	BadJWT
)

func (e *AuthenticationError) Error() string {
	switch e.Kind {
	case BadUser:
		return fmt.Sprintf("unable to authenticate user [%s]", e.Principal)
	case BadServiceToken:
		return fmt.Sprintf("failed to authenticate service account [%s] with token name [%s]", e.Principal, e.TokenName)
	case TokenExpired:
		return cmp.Or(e.Reason, "token expired")
	case NotTried:
		return "error attempting to authenticate request"
	case BadScheme, BadJWT:
		return e.Reason
	case BadBearer, BadAPIKey:
		return "unable to authenticate with provided credentials and anonymous access is not allowed for this request"
	default:
		return "missing authentication credentials"
	}
}

// PermissionError is a refused action of an authenticated caller.
type PermissionError struct {
	Action       string
	Caller       Identity
	MissingRoles []string // assigned to the caller or required by a gateway, but not defined
	GrantedBy    []string // cluster privileges that would grant it, narrowest first
	// RunAs is the user that the caller is not allowed to run as; "" for any
	// other refusal.
	RunAs string
	// Unmet is what a gateway requires and the caller lacks; "" for any other refusal.
	Unmet string
	// Outside says why the caller's delegation does not cover the request; "" for any other refusal.
	Outside string

	// Code is the reason for the audit log, from package codes; "" is codes.ReasonNoPrivilege.
	Code string
}

func (e *PermissionError) Error() string {
	return fmt.Sprintf("action [%s] is unauthorized for [%s]", e.Action, e.Caller.Username)
}

// ArgumentError is an invalid value in a request. Reason is the complete text for the
// caller.
type ArgumentError struct{ Reason string }

func (e *ArgumentError) Error() string { return e.Reason }

// ValidationError lists what is missing or contradictory in a request.
type ValidationError struct{ Reasons []string }

func (e *ValidationError) Error() string { return strings.Join(e.Reasons, "; ") }

// TLSRequiredError refuses a feature because the node serves clients without TLS and not
// only on loopback.
type TLSRequiredError struct{ Feature string }

func (e *TLSRequiredError) Error() string {
	return "[" + e.Feature + "] requires TLS for the HTTP interface"
}

// TokenNameError is a token name outside the documented form.
type TokenNameError struct{ Name string }

func (e *TokenNameError) Error() string {
	return fmt.Sprintf("invalid service token name [%s]. %s", e.Name, token.NameRule)
}

// EmptyPathError is an empty namespace or service in a path.
// Part is "namespace" or "service-name".
type EmptyPathError struct{ Part string }

func (e *EmptyPathError) Error() string { return "service account " + e.Part + " is required" }

// UnknownAccountError is a service account that does not exist.
type UnknownAccountError struct{ Principal string }

func (e *UnknownAccountError) Error() string {
	return fmt.Sprintf("service account [%s] does not exist", e.Principal)
}

// NotFoundError is a record that does not exist.
type NotFoundError struct{ Kind, Name string }

func (e *NotFoundError) Error() string { return fmt.Sprintf("%s [%s] does not exist", e.Kind, e.Name) }

// Invalid returns a *ValidationError.
func Invalid(reasons ...string) error { return &ValidationError{reasons} }

// NameInFileError refuses to create a token, user or role whose name is in the answering node's files.
type NameInFileError struct{ Name, File, Node, Remedy string }

func (e *NameInFileError) Error() string {
	return fmt.Sprintf("[%s] is already in the file %s on %s, and nothing was changed: choose a different name, or first %s there", e.Name, e.File, e.Node, e.Remedy)
}

// CheckPath refuses an empty namespace or service.
func CheckPath(namespace, service string) error {
	switch {
	case namespace == "":
		return &EmptyPathError{"namespace"}
	case service == "":
		return &EmptyPathError{"service-name"}
	}
	return nil
}
