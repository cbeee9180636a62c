package resource

import (
	"jeton/model/account"
	"jeton/model/trust"
)

// Trusts let workloads act as accounts.
var Trusts = &Kind{
	Name:   "trust",
	Help:   "A trust lets workloads act as an account, with the JWTs that their platform gives them.",
	Path:   Accounts.Path + "/credential/trust/:name",
	Teams:  true,
	Parent: Accounts,
	Level:  3,
	New:    func() Settings { return new(trust.Trust) },
	Fields: []Field{
		{Key: "description", Type: Prose, Help: "What the trust is for.", Label: "Description",
			Usage: "`text` that says what the trust is for"},
		{Key: "issuer", Type: Word, Required: true, Refers: Issuers, Revokes: obtainedThroughIt, Help: "The issuer's name.",
			Usage: "`name` of the issuer"},
		{Key: "claims", Type: Claims, Required: true, Flag: "claim", Revokes: obtainedThroughIt, Help: "Patterns that must all match, by the name or JSON pointer of a claim.",
			Label: "Claims", Hint: "One NAME=VALUE on each line. All must match, and * stands for any text. Prefer ids to names, which a stranger can register again.",
			Usage: "a claim that the JWT must have; repeat it"},
		{Key: "roles", Type: Limit, Flag: "role", Revokes: obtainedThroughIt, Help: "Narrows the workload. Without it, the workload has all roles of the account.",
			Usage: "limit the trust to this `role` of the account; repeat it, or separate several by commas (default all of its roles)"},
		{Key: "single_use", Type: Bool, Revokes: obtainedThroughIt, Help: "A JWT can only be exchanged, and only once.",
			Label: "Single use", Hint: "Each JWT can only be exchanged for an access token, once.",
			Usage: "accept each JWT only once, in exchange for an access token"},
	},
	Examples: [2]string{
		`{"issuer": "example", "claims": {"sub": "build-42"}, "single_use": false}`,
		`{"issuer": "example", "claims": {"sub": "build-43"}, "roles": ["read"], "single_use": true, "description": "Nightly builds"}`,
	},

	actions:      Actions{Get: account.ActionGetTrusts, Put: account.ActionPutTrust, Delete: account.ActionDeleteTrust},
	auditedFirst: []string{"issuer", "claims", "single_use"},
}
