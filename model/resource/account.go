package resource

import "jeton/model/account"

// Accounts are the user-managed service accounts.
var Accounts = &Kind{
	Name:  "account",
	Help:  "A service account is a machine or a program that has roles, and proves who it is with its tokens or through its trusts.",
	Path:  "/_security/service/:namespace/:service",
	Teams: true,
	Level: 1,
	New:   func() Settings { return new(account.Settings) },
	Fields: []Field{
		{Key: "description", Type: Prose, Help: "What the account is for.", Label: "Description",
			Usage: "`text` that says what the account is for"},
		{Key: "enabled", Type: Bool, Default: "true", Help: "While it is false, no node accepts the account's credentials."},
		{Key: "roles", Type: Names, Required: true, GrantsRoles: true, Flag: "role", Help: "The account's roles, which need not exist yet.",
			Usage: "`role` of the account; repeat it, or separate several by commas; a role that exists is never split, nor one in double quotes: '\"a,b\"'"},
	},
	Examples: [2]string{
		`{"roles": ["read"], "enabled": true}`,
		`{"roles": ["read", "write"], "enabled": false, "description": "Deploys the shop"}`,
	},

	actions:   Actions{Get: account.ActionGetServiceAccounts, Put: account.ActionPutServiceAccount, Delete: account.ActionDeleteServiceAccount},
	operation: "user_managed_service_account",
	object:    "service_account",
}
