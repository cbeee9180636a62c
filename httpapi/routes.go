package httpapi

import (
	"context"
	"slices"
	"time"

	"jeton/model/account"
	"jeton/model/resource"
)

// handler calls the domain for a request that was authenticated and checked against its route.
type handler func(*server, context.Context, *request) (answer, error)

// route is one row of the table of routes.
type route struct {
	methods string // separated by spaces
	path    string
	handler handler
	params  params // query parameters in addition to the common ones
	body    bodyRule
	action  string // the caller must be allowed to do this before the body is read

	open    bool          // needs no credentials
	guard   bool          // only for a guard or a proxy with the account in the path
	timeout time.Duration // default deadline; 0 means the server's

	streams bool // the handler reads the body while it arrives

	reads bool // changes nothing, whatever its method

	// A late node prefers these routes; see classOf.
	probe   bool
	revokes bool // also true of every DELETE

	// findOut completes the error for an unknown outcome: it tells the client how to find out.
	findOut string
	// bareNameError: as in Elasticsearch, an invalid token name is an illegal
	// argument here, not a failed validation.
	bareNameError bool
}

// bodyRule says whether a route takes a request body.
type bodyRule int

const (
	noBody bodyRule = iota
	optionalBody
	requiredBody
	formBody // of standard OAuth 2.0: see readForm
)

const (
	servicePath    = "/_security/service"
	accountPath    = servicePath + "/:namespace/:service"
	credentialPath = accountPath + "/credential"
	tokensPath     = credentialPath + "/token"
	tokenPath      = tokensPath + "/:name"

	findToken        = "list the account's credentials with GET " + servicePath + "/{namespace}/{service}/credential"
	findCreated      = findToken + "; if the token is listed, delete it and create it again, since its secret cannot be shown again"
	tokenServicePath = "/_security/oauth2/token"

	findRotated     = "look at previous_secret_valid_until in GET " + servicePath + "/{namespace}/{service}/credential?detail=true, and try the old secret; if the token was rotated, rotate it once more, which revokes the old secret at once"
	findRenewed     = "keep the new secret, and send the same request again: it is safe"
	findGranted     = "nothing needs to be undone: a token that was not received expires by itself. Send the request again; a refresh token that was used returns the same new pair for 30s"
	findInvalidated = "send the same request again: it is safe, and invalidates what is still valid"

	usersPath      = "/_security/user"
	userPath       = usersPath + "/:username"
	rolesPath      = "/_security/role"
	rolePath       = rolesPath + "/:name"
	privilegesPath = "/_security/privilege"
	privilegePath  = privilegesPath + "/:application/:name"
	queryPath      = "/_security/_query"

	findUser      = "look at GET " + usersPath + "/{username}; sending the same request again is safe"
	findPassword  = "try the new password with GET /_security/_authenticate; sending the same request again is safe"
	findRole      = "look at GET " + rolesPath + "/{name}; sending the same request again is safe"
	findPrivilege = "look at GET " + privilegesPath + "/{application}; sending the same request again is safe"

	settingsPath   = "/_cluster/settings"
	findSettings   = "look at GET " + settingsPath + "; sending the same request again is safe"
	findMembers    = "list the members with GET /_jeton/nodes"
	findHold       = "send the request again with the current time: it is safe"
	findCA         = "look at GET /_jeton/ca; sending the same request again is safe"
	findJoinTokens = "nothing needs to be undone: an unused join token expires by itself. Create another one"

	configPath = "/_jeton/config"
	findLease  = "nothing needs to be undone: open a new session"

	backupPath  = "/_jeton/backup"
	restorePath = backupPath + "/_restore"
	findRestore = "look at GET " + restorePath

	probeTimeout = 2 * time.Second
)

// allRoutes returns every path that the node answers.
func allRoutes() []route { return slices.Concat(routes, recordRoutes()) }

// routes lists the paths that do not follow from a kind of record.
var routes = []route{
	{methods: "POST PUT", path: tokenPath, handler: (*server).createToken, params: writeParams, body: optionalBody, action: account.ActionCreateServiceToken, findOut: findCreated},
	{methods: "POST", path: tokensPath, handler: (*server).createToken, params: writeParams, body: optionalBody, action: account.ActionCreateServiceToken, findOut: findCreated},
	{methods: "POST", path: tokenPath + "/_rotate", handler: (*server).rotateToken, revokes: true, params: writeParams, body: optionalBody, action: account.ActionRotateServiceToken, findOut: findRotated},
	{methods: "GET", path: renewalPath, handler: (*server).renewal},
	{methods: "POST", path: renewalPath, handler: (*server).renewToken, body: requiredBody, findOut: findRenewed},
	{methods: "GET", path: "/_jeton/addresses", handler: (*server).addresses},
	{methods: "POST", path: "/_jeton/enrollment", handler: (*server).enroll, body: requiredBody, open: true, findOut: findRenewed},
	{methods: "DELETE", path: tokenPath, handler: (*server).deleteToken, params: writeParams, findOut: findToken},
	{methods: "POST", path: tokenPath + "/_clear_cache", handler: (*server).clearTokenCache, reads: true, bareNameError: true},
	{methods: "GET", path: credentialPath, handler: (*server).credentials, params: detailParams},
	{methods: "GET", path: servicePath + "/_credentials", handler: (*server).allCredentials, params: params{"unused_for": timeValue, "expires_within": timeValue, "imported": boolean, "created_by": anything, "match": anything, "or_at_risk": boolean}},
	{methods: "GET", path: "/_jeton/left_behind", handler: (*server).leftBehind, params: params{"name": anything}},
	{methods: "POST", path: importPath, handler: (*server).importKeys, body: requiredBody, action: account.ActionImportTokens, findOut: findImport},
	{methods: "POST", path: inspectValuePath, handler: (*server).inspectValue, body: requiredBody, action: account.ActionAllCredentials, reads: true},
	{methods: "POST", path: revokeValuePath, handler: (*server).revokeValue, revokes: true, body: requiredBody, action: account.ActionAllCredentials, findOut: findInvalidated},
	// The names decide which action is needed. Every named privilege that revokes tokens also reads accounts.
	{methods: "POST", path: "/_jeton/token/_bulk_revoke", handler: (*server).revokeTokens, revokes: true, body: requiredBody, action: account.ActionGetServiceAccounts, findOut: findInvalidated},
	{methods: "GET", path: servicePath, handler: (*server).serviceAccounts, params: accountParams},
	{methods: "GET", path: servicePath + "/:namespace", handler: (*server).serviceAccounts, params: accountParams},
	{methods: "GET", path: accountPath, handler: (*server).serviceAccounts, params: accountParams},
	{methods: "GET POST", path: queryPath + "/service", handler: (*server).queryServiceAccounts, params: accountQueryParams, body: optionalBody, action: account.ActionQueryServiceAccount, reads: true},

	{methods: "GET", path: issuersPath, handler: (*server).issuers, params: unusedParams},
	{methods: "GET", path: issuerPath, handler: (*server).issuer},
	{methods: "POST", path: issuerPath + "/_refresh", handler: (*server).refreshIssuer, reads: true},
	{methods: "POST", path: explainPath, handler: (*server).explainJWT, body: requiredBody, action: account.ActionGetTrusts, reads: true},
	{methods: "GET", path: servicePath + "/_trusts", handler: (*server).trusts, params: trustsParams},
	{methods: "GET", path: trustsPath, handler: (*server).trusts, params: trustsParams},
	{methods: "GET", path: trustPath, handler: (*server).trust},

	{methods: "POST", path: "/_jeton/service/:namespace/:name/_explain", handler: (*server).explainService, body: requiredBody, action: resource.Services.Actions().Get, reads: true},
	{methods: "POST", path: GuardLeaseRoute, handler: (*server).renewGuard, body: requiredBody, guard: true, findOut: findLease},
	{methods: "POST", path: "/_jeton/service/:namespace/:name/_recheck", handler: (*server).recheck, body: requiredBody, guard: true, reads: true},
	{methods: "GET", path: "/_jeton/service/:namespace/:name/_root", handler: (*server).serviceRoot},
	{methods: "POST", path: "/_jeton/service/:namespace/:name/_root/_rotate", handler: (*server).rotateServiceRoot, revokes: true, findOut: findRoots},
	{methods: "POST", path: "/_jeton/service_roots/_rotate", handler: (*server).rotateServiceRoots, revokes: true, findOut: findRoots},

	{methods: "POST", path: tokenServicePath, handler: (*server).createOAuthToken, body: requiredBody, findOut: findGranted},
	{methods: "POST", path: oldTokenPath, handler: (*server).createOAuthToken, body: requiredBody, findOut: findGranted},
	{methods: "DELETE", path: tokenServicePath, handler: (*server).invalidateOAuthTokens, body: requiredBody, action: account.ActionInvalidateToken, findOut: findInvalidated},
	{methods: "DELETE", path: oldTokenPath, handler: (*server).invalidateOAuthTokens, body: requiredBody, action: account.ActionInvalidateToken, findOut: findInvalidated},

	{methods: "POST", path: standardTokenPath, handler: (*server).createAccessToken, body: formBody, findOut: findGranted},
	{methods: "POST", path: revokePath, handler: (*server).revokeToken, revokes: true, body: formBody, findOut: findInvalidated},
	{methods: "POST", path: introspectPath, handler: (*server).introspectToken, body: formBody, reads: true},
	{methods: "GET", path: serverMetadataPath, handler: (*server).serverMetadata, open: true},

	{methods: "GET", path: loginInfoPath, handler: (*server).loginInfo, open: true},
	{methods: "POST", path: loginTokenPath, handler: (*server).redeemLoginCode, body: requiredBody, open: true, findOut: findSession},
	{methods: "POST", path: logoutPath, handler: (*server).logout, revokes: true, findOut: findInvalidated},

	{methods: "GET", path: "/_security/_authenticate", handler: (*server).authenticate},

	{methods: "GET", path: usersPath, handler: (*server).users, params: userParams},
	{methods: "GET", path: userPath, handler: (*server).users, params: userParams},
	{methods: "PUT POST", path: userPath, handler: conditional((*server).putUser), revokes: true, params: withConditions(writeParams), body: requiredBody, action: account.ActionPutUser, findOut: findUser},
	{methods: "DELETE", path: userPath, handler: (*server).deleteUser, params: writeParams, findOut: findUser},
	{methods: "PUT POST", path: usersPath + "/_password", handler: (*server).changePassword, revokes: true, params: writeParams, body: requiredBody, action: account.ActionChangePassword, findOut: findPassword},
	{methods: "PUT POST", path: userPath + "/_password", handler: (*server).changePassword, revokes: true, params: writeParams, body: requiredBody, action: account.ActionChangePassword, findOut: findPassword},
	{methods: "PUT POST", path: userPath + "/_enable", handler: (*server).enableUser, params: writeParams, findOut: findUser},
	{methods: "PUT POST", path: userPath + "/_disable", handler: (*server).disableUser, revokes: true, params: writeParams, findOut: findUser},
	{methods: "GET POST", path: usersPath + "/_has_privileges", handler: (*server).hasPrivileges, params: sourceParams, body: requiredBody, action: account.ActionHasPrivileges, reads: true},
	{methods: "GET POST", path: userPath + "/_has_privileges", handler: (*server).hasPrivileges, params: sourceParams, body: requiredBody, action: account.ActionHasPrivileges, reads: true},
	{methods: "GET", path: usersPath + "/_privileges", handler: (*server).userPrivileges},
	{methods: "GET POST", path: queryPath + "/user", handler: (*server).queryUsers, params: userQueryParams, body: optionalBody, action: account.ActionQueryUser, reads: true},

	{methods: "GET", path: "/_jeton/whoami", handler: (*server).whoAmI},
	{methods: "GET", path: peoplePath, handler: (*server).people, params: params{"name": anything, "earlier_provider": boolean}},
	{methods: "DELETE", path: personPath, handler: (*server).deletePerson, findOut: findPerson},
	{methods: "PUT POST", path: personPath + "/_enable", handler: (*server).enablePerson, findOut: findPerson},
	{methods: "PUT POST", path: personPath + "/_disable", handler: (*server).disablePerson, revokes: true, findOut: findPerson},

	{methods: "GET", path: rolesPath, handler: (*server).roles},
	{methods: "POST", path: rolesPath, handler: (*server).putRoles, revokes: true, params: writeParams, body: requiredBody, action: account.ActionBulkPutRole, findOut: findRole},
	{methods: "DELETE", path: rolesPath, handler: (*server).deleteRoles, params: writeParams, body: requiredBody, action: account.ActionBulkDeleteRole, findOut: findRole},
	{methods: "GET", path: rolePath, handler: (*server).roles},
	{methods: "PUT POST", path: rolePath, handler: conditional((*server).putRole), revokes: true, params: withConditions(writeParams), body: requiredBody, action: account.ActionPutRole, findOut: findRole},
	{methods: "DELETE", path: rolePath, handler: conditional((*server).deleteRole), params: withConditions(writeParams), findOut: findRole},
	{methods: "POST", path: rolePath + "/_clear_cache", handler: (*server).clearRoleCache, reads: true},
	{methods: "GET POST", path: queryPath + "/role", handler: (*server).queryRoles, params: sourceParams, body: optionalBody, action: account.ActionQueryRole, reads: true},

	{methods: "GET", path: privilegesPath, handler: (*server).privileges},
	{methods: "PUT POST", path: privilegesPath, handler: (*server).putPrivileges, revokes: true, params: writeParams, body: requiredBody, action: account.ActionPutPrivileges, findOut: findPrivilege},
	{methods: "GET", path: privilegesPath + "/_builtin", handler: (*server).builtinPrivileges},
	{methods: "GET", path: privilegesPath + "/:application", handler: (*server).privileges},
	{methods: "GET", path: privilegePath, handler: (*server).privileges},
	{methods: "DELETE", path: privilegePath, handler: (*server).deletePrivileges, params: writeParams, findOut: findPrivilege},
	{methods: "POST", path: privilegesPath + "/:application/_clear_cache", handler: (*server).clearPrivilegeCache, reads: true},
	{methods: "POST", path: "/_security/realm/:realms/_clear_cache", handler: (*server).clearRealmCache, params: clearRealmParams, reads: true},

	{methods: "GET HEAD", path: "/", handler: (*server).info},
	{methods: "GET", path: "/_cluster/health", handler: (*server).health, params: healthParams},
	{methods: "GET", path: settingsPath, handler: (*server).clusterSettings, params: settingsParams},
	{methods: "PUT", path: settingsPath, handler: (*server).putClusterSettings, revokes: true, params: putSettingsParams, body: requiredBody, action: account.ActionPutClusterSettings, findOut: findSettings},
	{methods: "GET", path: "/_cat/nodes", handler: (*server).catNodes, params: catParams},
	{methods: "GET", path: "/_nodes", handler: (*server).nodesInfo, params: nodesParams},
	{methods: "GET", path: "/_nodes/:select", handler: (*server).nodesInfo, params: nodesParams},
	{methods: "GET", path: "/_nodes/:select/:metrics", handler: (*server).nodesInfo, params: nodesParams},

	{methods: "GET", path: "/metrics", handler: (*server).metrics, probe: true},
	{methods: "GET HEAD", path: "/livez", handler: (*server).live, probe: true, params: probeParams, open: true},
	{methods: "GET HEAD", path: "/readyz", handler: (*server).ready, probe: true, params: probeParams, open: true, timeout: probeTimeout},

	{methods: "GET", path: configPath, handler: (*server).config, params: params{"name": anything}},
	{methods: "POST", path: configPath + "/_check", handler: (*server).checkChanges, body: requiredBody, action: account.ActionGetServiceAccounts, reads: true},
	{methods: "POST", path: "/_jeton/revocations/_confirm", handler: (*server).confirmRevocations, revokes: true, body: requiredBody, action: account.ActionGetServiceAccounts, reads: true},

	{methods: "GET", path: "/_jeton/openapi.json", handler: (*server).openAPI},
	{methods: "GET", path: "/_jeton/audit", handler: (*server).searchAudit, params: auditParams},
	{methods: "GET", path: "/_jeton/service/:namespace/:name/_callers", handler: (*server).serviceCallers},
	{methods: "GET", path: "/_jeton/calls", handler: (*server).callSummary, params: serviceParams},
	{methods: "GET", path: "/_jeton/calls/:namespace/:service", handler: (*server).accountCalls},
	{methods: "GET", path: "/_jeton/budget", handler: (*server).budgets},
	{methods: "GET", path: "/_jeton/guards", handler: (*server).listGuards, params: serviceParams},
	{methods: "GET", path: fleetPath, handler: (*server).listFleet, params: serviceParams},
	{methods: "POST", path: fleetPath + "/:id/_forget", handler: (*server).forgetInstance, findOut: findInstance},
	{methods: "POST", path: fleetPath + "/proxy/:namespace/:name", handler: (*server).reportProxy, body: requiredBody, guard: true, reads: true},
	{methods: "GET", path: "/_jeton/role", handler: (*server).roleNames},
	{methods: "GET", path: "/_jeton/role/:name/holders", handler: (*server).roleHolders},

	{methods: "GET", path: "/_jeton/nodes", handler: (*server).members},
	{methods: "GET", path: "/_jeton/facts", handler: (*server).facts},
	{methods: "GET", path: "/_jeton/files", handler: (*server).compareFiles, params: params{"account": anything}},
	{methods: "POST", path: "/_jeton/nodes/_verify", handler: (*server).verifyNodes, timeout: verifyTimeout, reads: true},
	{methods: "DELETE", path: "/_jeton/nodes/:name", handler: (*server).removeNode, findOut: findMembers},
	{methods: "POST", path: "/_jeton/nodes/:name/_promote", handler: (*server).promoteNode, findOut: findMembers},
	{methods: "POST", path: "/_jeton/nodes/:name/_demote", handler: (*server).demoteNode, findOut: findMembers},
	{methods: "POST", path: "/_jeton/nodes/_local/_leave", handler: (*server).leave, findOut: findMembers},
	{methods: "POST", path: "/_jeton/leadership/_transfer", handler: (*server).transferLeadership, body: optionalBody, action: account.ActionTransferLeadership, findOut: findMembers},
	{methods: "POST", path: "/_jeton/time/_confirm", handler: (*server).confirmTime, params: params{"now": anything}, findOut: findHold},
	{methods: "POST", path: "/_jeton/join_token", handler: (*server).createJoinToken, body: optionalBody, action: account.ActionCreateJoinToken, findOut: findJoinTokens},
	{methods: "GET", path: "/_jeton/ca", handler: (*server).caStatus},
	{methods: "GET", path: "/_jeton/ca/certificate", handler: (*server).caCertificates, open: true},
	{methods: "POST", path: "/_jeton/ca/_rotate", handler: (*server).rotateCA, body: optionalBody, action: account.ActionRotateCA, findOut: findCA},
	{methods: "GET POST", path: backupPath, handler: (*server).saveBackup, body: optionalBody, action: account.ActionSaveBackup, timeout: MaxTimeout, reads: true},
	{methods: "POST", path: restorePath, handler: (*server).restoreBackup, params: restoreParams, body: requiredBody, action: account.ActionRestoreBackup, streams: true, timeout: MaxTimeout, findOut: findRestore},
	{methods: "GET", path: restorePath, handler: (*server).lastRestore},
	{methods: "GET", path: restorePath + "/:id", handler: (*server).lastRestore},
}
