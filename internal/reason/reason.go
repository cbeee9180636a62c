// Package reason is the one list of the reasons for which a request is refused. The audit log, a service's
// callers, a guard's access log, the metrics and the console all use these names. An admitted request has
// no reason, but the rule that admits it.
//
// The names are stored and sent, so they never change. docs/protect/troubleshooting.md explains each one.
package reason

// The reasons for which a credential is refused.
const (
	NoCredential        = "no_credential"
	MalformedCredential = "malformed_credential"
	UnknownCredential   = "unknown_credential"
	Expired             = "expired"
	Rotated             = "rotated"
	Revoked             = "revoked"
	AccountDisabled     = "account_disabled"
	UntrustedJWT        = "untrusted_jwt"
	NoRole              = "no_role"
)

// The reasons for which a caller is refused, whose credential may be valid.
const (
	NoRule           = "no_rule"
	RuleExpired      = "rule_expired"
	WrongAudience    = "wrong_audience"
	NotAnAccount     = "not_an_account"
	UnmetRequirement = "unmet_requirement"
	NoPrivilege      = "no_privilege"
)

// The reasons that are not the caller's fault.
const (
	UnknownService = "unknown_service"
	Misconfigured  = "misconfigured"
	Unavailable    = "unavailable"
)

var phrases = map[string]string{
	NoCredential:        "the request has no credential",
	MalformedCredential: "the credential's header cannot be read",
	UnknownCredential:   "the credential is wrong, or was deleted",
	Expired:             "the credential has expired",
	Rotated:             "the token was rotated, and this is its previous secret",
	Revoked:             "the credential was revoked",
	AccountDisabled:     "the account is disabled",
	UntrustedJWT:        "no trust admits the JWT",
	NoRole:              "no role mapping gives the person a role",

	NoRule:           "no rule of the service admits the request",
	RuleExpired:      "the rule for the request has expired",
	WrongAudience:    "the token is bound to a different service",
	NotAnAccount:     "only service accounts may pass",
	UnmetRequirement: "the caller does not meet the gateway's requirement",
	NoPrivilege:      "the caller lacks a privilege",

	UnknownService: "the service does not exist",
	Misconfigured:  "the configuration of the gateway or a node is wrong",
	Unavailable:    "no node could decide",
}

// Phrase says a reason in words, as a part of a sentence. It returns the name of a reason that only a newer
// release knows.
func Phrase(reason string) string {
	if phrase, known := phrases[reason]; known {
		return phrase
	}
	return reason
}

// RuleCanHelp reports whether a new rule could admit the calls that were refused for this reason. That
// includes the calls that an earlier release has counted without one. It excludes RuleExpired, because that
// access was meant to end.
func RuleCanHelp(reason string) bool { return reason == NoRule || reason == "" }
