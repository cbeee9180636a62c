package codes

// This file, with reason_*.go, is the one list of the reasons for which a request is refused. The audit log, a
// service's callers, a guard's access log, the metrics and the console all use these names. An admitted request has
// no reason, but the rule that admits it.
//
// The names are stored and sent, so they never change. docs/protect/troubleshooting.md explains each one.

// The reasons for which a credential is refused.
const (
	ReasonNoCredential        = "no_credential"
	ReasonMalformedCredential = "malformed_credential"
	ReasonUnknownCredential   = "unknown_credential"
	ReasonExpired             = "expired"
	ReasonRotated             = "rotated"
	ReasonRevoked             = "revoked"
	ReasonAccountDisabled     = "account_disabled"
	ReasonUntrustedJWT        = "untrusted_jwt"
	ReasonNoRole              = "no_role"
)

// The reasons for which a caller is refused, whose credential may be valid.
const (
	ReasonNoRule           = "no_rule"
	ReasonRuleExpired      = "rule_expired"
	ReasonWrongAudience    = "wrong_audience"
	ReasonNotAnAccount     = "not_an_account"
	ReasonUnmetRequirement = "unmet_requirement"
	ReasonNoPrivilege      = "no_privilege"
)

// The reasons that are not the caller's fault.
const (
	ReasonUnknownService = "unknown_service"
	ReasonMisconfigured  = "misconfigured"
	ReasonUnavailable    = "unavailable"
)

var phrases = map[string]string{
	ReasonNoCredential:        "the request has no credential",
	ReasonMalformedCredential: "the credential's header cannot be read",
	ReasonUnknownCredential:   "the credential is wrong, or was deleted",
	ReasonExpired:             "the credential has expired",
	ReasonRotated:             "the token was rotated, and this is its previous secret",
	ReasonRevoked:             "the credential was revoked",
	ReasonAccountDisabled:     "the account is disabled",
	ReasonUntrustedJWT:        "no trust admits the JWT",
	ReasonNoRole:              "no role mapping gives the person a role",

	ReasonNoRule:           "no rule of the service admits the request",
	ReasonRuleExpired:      "the rule for the request has expired",
	ReasonWrongAudience:    "the token is bound to a different service",
	ReasonNotAnAccount:     "only service accounts may pass",
	ReasonUnmetRequirement: "the caller does not meet the gateway's requirement",
	ReasonNoPrivilege:      "the caller lacks a privilege",

	ReasonUnknownService: "the service does not exist",
	ReasonMisconfigured:  "the configuration of the gateway or a node is wrong",
	ReasonUnavailable:    "no node could decide",
}

// ReasonPhrase says a reason in words, as a part of a sentence. It returns the name of a reason that only a newer
// release knows.
func ReasonPhrase(reason string) string {
	if phrase, known := phrases[reason]; known {
		return phrase
	}
	return reason
}

// RuleCanHelp reports whether a new rule could admit the calls that were refused for this reason. That
// includes the calls that an earlier release has counted without one. It excludes ReasonRuleExpired, because that
// access was meant to end.
func RuleCanHelp(reason string) bool { return reason == ReasonNoRule || reason == "" }
