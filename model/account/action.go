package account

import "strings"

// The actions that Jeton checks. Most names are Elasticsearch's, which appear in the text
// of its 403. Those that begin with cluster:monitor/jeton or cluster:admin/jeton are
// Jeton's own: the privilege monitor covers the ones that only read, and manage covers
// all. token/rotate and credential/list are Jeton's own too; their names decide which of
// Elasticsearch's privileges cover them.
const (
	ActionMain      = "cluster:monitor/main"
	ActionHealth    = "cluster:monitor/health"
	ActionNodesInfo = "cluster:monitor/nodes/info"

	ActionGetClusterSettings = "cluster:monitor/settings"
	ActionPutClusterSettings = "cluster:admin/settings/update"
	// ActionPutTokenSettings changes the settings that decide which tokens and JWTs are valid.
	ActionPutTokenSettings = "cluster:admin/settings/update_tokens"

	// Every caller may do ActionAuthenticate: see GrantedToEveryone.
	ActionAuthenticate = "cluster:admin/xpack/security/user/authenticate"

	ActionPutUser    = "cluster:admin/xpack/security/user/put"
	ActionGetUser    = "cluster:admin/xpack/security/user/get"
	ActionDeleteUser = "cluster:admin/xpack/security/user/delete"
	ActionQueryUser  = "cluster:admin/xpack/security/user/query"
	ActionSetEnabled = "cluster:admin/xpack/security/user/set_enabled"

	// Every caller may do the next three for themselves: see GrantedToSelf.
	ActionChangePassword = "cluster:admin/xpack/security/user/change_password"
	ActionHasPrivileges  = "cluster:admin/xpack/security/user/has_privileges"
	ActionUserPrivileges = "cluster:admin/xpack/security/user/list_privileges"

	ActionPutRole        = "cluster:admin/xpack/security/role/put"
	ActionGetRole        = "cluster:admin/xpack/security/role/get"
	ActionDeleteRole     = "cluster:admin/xpack/security/role/delete"
	ActionBulkPutRole    = "cluster:admin/xpack/security/role/bulk_put"
	ActionBulkDeleteRole = "cluster:admin/xpack/security/role/bulk_delete"
	ActionQueryRole      = "cluster:admin/xpack/security/role/query"

	ActionBuiltinPrivileges = "cluster:admin/xpack/security/privilege/builtin/get"
	ActionPutPrivileges     = "cluster:admin/xpack/security/privilege/put"
	ActionGetPrivileges     = "cluster:admin/xpack/security/privilege/get"
	ActionDeletePrivileges  = "cluster:admin/xpack/security/privilege/delete"

	ActionCreateToken     = "cluster:admin/xpack/security/token/create"
	ActionRefreshToken    = "cluster:admin/xpack/security/token/refresh"
	ActionInvalidateToken = "cluster:admin/xpack/security/token/invalidate"

	ActionGetServiceAccounts    = "cluster:admin/xpack/security/service_account/get"
	ActionCreateServiceToken    = "cluster:admin/xpack/security/service_account/token/create"
	ActionDeleteServiceToken    = "cluster:admin/xpack/security/service_account/token/delete"
	ActionRotateServiceToken    = "cluster:admin/xpack/security/service_account/token/rotate"
	ActionGetServiceCredentials = "cluster:admin/xpack/security/service_account/credential/get"
	ActionAllCredentials        = "cluster:admin/xpack/security/service_account/credential/list"

	// User-managed service accounts are not under service_account/*, so
	// manage_service_account does not cover them: whoever creates such an account also
	// decides what it may do.
	ActionPutServiceAccount    = "cluster:admin/xpack/security/user_managed_service_account/put"
	ActionDeleteServiceAccount = "cluster:admin/xpack/security/user_managed_service_account/delete"
	ActionQueryServiceAccount  = "cluster:admin/xpack/security/service_account/query"

	// An issuer decides who can use the trusts of any account, so changing one needs manage_security.
	ActionPutIssuer    = "cluster:admin/xpack/security/issuer/put"
	ActionDeleteIssuer = "cluster:admin/xpack/security/issuer/delete"
	ActionGetIssuers   = "cluster:admin/xpack/security/issuer/get"

	// ActionClearCache is one action for all security caches, so manage_service_account
	// does not cover it.
	ActionClearCache = "cluster:admin/xpack/security/cache/clear"

	// ActionGetAuditEvents needs read_audit, not read_security: the log says what everybody does.
	ActionGetAuditEvents = "cluster:admin/xpack/security/audit/get"

	ActionGetCA   = "cluster:monitor/jeton/ca"
	ActionMetrics = "cluster:monitor/jeton/metrics"

	ActionSaveBackup    = "cluster:admin/jeton/backup/save"
	ActionRestoreBackup = "cluster:admin/jeton/backup/restore"

	ActionCreateJoinToken    = "cluster:admin/jeton/join_token/create"
	ActionRemoveNode         = "cluster:admin/jeton/node/remove"
	ActionLeave              = "cluster:admin/jeton/node/leave"
	ActionPromoteNode        = "cluster:admin/jeton/node/promote"
	ActionDemoteNode         = "cluster:admin/jeton/node/demote"
	ActionConfirmTime        = "cluster:admin/jeton/time/confirm"
	ActionVerifyNodes        = "cluster:admin/jeton/nodes/verify"
	ActionTransferLeadership = "cluster:admin/jeton/leadership/transfer"
	ActionRotateCA           = "cluster:admin/jeton/ca/rotate"
)

// TokenAction returns the action that an action on a service token needs in that
// namespace. manage_service_account does not cover tokens of user-managed accounts,
// because such an account may have more privileges than the caller.
func TokenAction(namespace, action string) string {
	if strings.EqualFold(namespace, ReservedNamespace) { // no user-managed account can be in ELASTIC
		return action
	}
	return strings.Replace(action, "/service_account/", "/user_managed_service_account/", 1)
}

// AlsoNeeds returns a second action that the caller must also be granted, or "". An
// edited backup, an added node or the CA's key gives full control of the cluster, and the
// settings of tokens decide who gets in, so these actions also need manage_security.
func AlsoNeeds(action string) string {
	switch action {
	case ActionSaveBackup, ActionRestoreBackup, ActionCreateJoinToken, ActionRotateCA, ActionPutTokenSettings:
		return strings.Replace(action, "cluster:admin/", "cluster:admin/xpack/security/", 1)
	}
	return ""
}

// The actions on role mappings.
const (
	ActionGetRoleMappings   = "cluster:admin/xpack/security/role_mapping/get"
	ActionPutRoleMapping    = "cluster:admin/xpack/security/role_mapping/put"
	ActionDeleteRoleMapping = "cluster:admin/xpack/security/role_mapping/delete"
)

// The actions on the kinds of records that have no constants above begin with these prefixes.
const (
	recordActions     = "cluster:admin/xpack/security/record/"
	teamRecordActions = "cluster:admin/xpack/security/team_record/"
)

// RecordAction returns the action that gets, puts or deletes a kind of record. manage_security grants
// all of them, and read_security grants get. A delegation grants those on a team's records.
func RecordAction(kind, verb string, ofTeams bool) string {
	if ofTeams {
		return teamRecordActions + verb + "/" + kind
	}
	return recordActions + verb + "/" + kind
}

// GrantAction returns the action that puts a record which grants roles. All such kinds share it, so that
// the checks of delegations cover a new kind without knowing its name.
func GrantAction(ofTeams bool) string { return RecordAction("roles", "grant", ofTeams) }
