package servicetest_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/fsm"
	"jeton/internal/testing/servicetest"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/model/keyfile"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/model/token"
	"jeton/model/trust"
	"jeton/store/oauth"
	"jeton/store/query"
	"jeton/store/records"
	"jeton/store/tokens"
	"jeton/store/trusts"
	"jeton/store/users"
)

// useCase calls an operation with arguments that it would refuse, or could not carry out.
type useCase struct {
	name      string
	action    string
	grantedBy []string
	call      func(context.Context, *node, auth.Identity) error
}

var useCases = []useCase{
	{
		"CreateServiceToken", "cluster:admin/xpack/security/service_account/token/create",
		[]string{"manage_service_account", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.CreateServiceToken(ctx, who, "elastic", "", "_bad name", tokens.TokenOptions{})
			return err
		},
	},
	{
		"AuthorizeEarly", "cluster:admin/xpack/security/role/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return s.AuthorizeEarly(ctx, who, "", account.ActionPutRole)
		},
	},
	{
		"DeleteServiceTokens", "cluster:admin/xpack/security/service_account/token/delete",
		[]string{"manage_service_account", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.DeleteServiceTokens(ctx, who, []string{"elastic/kibana/absent"})
			return err
		},
	},
	{
		"DeleteServiceToken", "cluster:admin/xpack/security/service_account/token/delete",
		[]string{"manage_service_account", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.DeleteServiceToken(ctx, who, "elastic", "", "_bad name")
			return err
		},
	},
	{
		"Credentials", "cluster:admin/xpack/security/service_account/credential/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Credentials(ctx, who, "elastic", "fleet-server", true)
			return err
		},
	},
	{
		"ServiceAccounts", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.ServiceAccounts(ctx, who, "", "", nil)
			return err
		},
	},
	{
		"ConfiguredSeq", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, _, err := s.ConfiguredSeq(ctx, who, "")
			return err
		},
	},
	{
		"Records", "cluster:admin/xpack/security/issuer/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Records(ctx, who, resource.Issuers, nil)
			return err
		},
	},
	{
		"PutBody", "cluster:admin/xpack/security/role_mapping/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, _, err := s.PutBody(ctx, who, resource.RoleMappings, resource.Name{"staff"}, resource.Body{})
			return err
		},
	},
	{
		"Put", "cluster:admin/xpack/security/issuer/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, _, err := s.Put(ctx, who, resource.Issuers, resource.Name{"_bad name"}, &trust.Issuer{})
			return err
		},
	},
	{
		"Delete", "cluster:admin/xpack/security/issuer/delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Delete(ctx, who, resource.Issuers, resource.Name{"_bad name"}, false)
			return err
		},
	},
	{
		"LastHour", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Protect.LastHour(ctx, who, "_bad name")
			return err
		},
	},
	{
		"CallersSeq", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, _, err := s.Protect.CallersSeq(ctx, who, "_bad name")
			return err
		},
	},
	{
		"ExplainService", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.Protect.ExplainService(ctx, who, "_bad name", service.Question{}))
		},
	},
	{
		"CallSummary", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.Protect.CallSummary(ctx, who))
		},
	},
	{
		"ListGuards", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.Protect.ListGuards(ctx, who))
		},
	},
	{
		"ForgetInstance", resource.Services.Actions().Put,
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.Protect.ForgetInstance(ctx, who, "unknown"))
		},
	},
	{
		"ServiceRoot", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.Protect.ServiceRoot(ctx, who, "shop/orders"))
		},
	},
	{
		"ListFleet", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.Protect.ListFleet(ctx, who))
		},
	},
	{
		"AccountCalls", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.Protect.AccountCalls(ctx, who, "_bad name"))
		},
	},
	{
		"RecordsSeq", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, _, err := s.RecordsSeq(ctx, who, resource.Services, nil)
			return err
		},
	},
	{
		"CompareFiles", "cluster:monitor/nodes/info",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.CompareFiles(ctx, who, "", 0))
		},
	},
	{
		"Budgets", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.Budgets(ctx, who))
		},
	},
	{
		"ConfirmRevocations", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return s.ConfirmRevocations(ctx, who, auth.Revocations{})
		},
	},
	{
		"Rehearse", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Rehearse(ctx, who)
			return err
		},
	},
	{
		"SearchServiceAccounts", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.SearchServiceAccounts(ctx, who, query.NameSearch{})
			return err
		},
	},
	{
		"RenewServiceToken", "cluster:admin/xpack/security/service_account/token/rotate",
		[]string{"manage_service_account", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.RenewServiceToken(ctx, who, "elastic", "", "_bad name", tokens.Rotation{})
			return err
		},
	},
	{
		"ScanTokens", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.ScanTokens(ctx, who))
		},
	},
	{
		"ImportKeys", "cluster:admin/xpack/security/user_managed_service_account/token/import",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.ImportKeys(ctx, who, keyfile.Request{})
			return err
		},
	},
	{
		"ListTokens", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.ListTokens(ctx, who, tokens.TokenFilter{Match: "elastic"}))
		},
	},
	{
		"MatchingCredentials", "cluster:admin/xpack/security/service_account/credential/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.MatchingCredentials(ctx, who, "elastic", "fleet-server", "*", true))
		},
	},
	{
		"CallSummaryOf", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.Protect.CallSummaryOf(ctx, who, "shop/orders"))
		},
	},
	{
		"LeftBehind", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.LeftBehind(ctx, who, "local:ann")
			return err
		},
	},
	{
		"InspectValue", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.InspectValue(ctx, who, token.Secret{})
			return err
		},
	},
	{
		"RevokeValue", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.RevokeValue(ctx, who, token.Secret{})
			return err
		},
	},
	{
		"SearchTokens", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.SearchTokens(ctx, who, tokens.TokenSearch{})
			return err
		},
	},
	{
		"TokenUsesOf", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.TokenUsesOf(ctx, who, nil)
			return err
		},
	},
	{
		"RefreshIssuer", "cluster:admin/xpack/security/issuer/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return s.RefreshIssuer(ctx, who, "")
		},
	},
	{
		"Issuers", "cluster:admin/xpack/security/issuer/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Issuers(ctx, who, trusts.IssuerFilter{UnusedFor: -1})
			return err
		},
	},
	{
		"Put, for a trust", "cluster:admin/xpack/security/user_managed_service_account/trust/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, _, err := s.Put(ctx, who, resource.Trusts, resource.Name{"elastic", "", ""}, &trust.Trust{})
			return err
		},
	},
	{
		"Delete, for a trust", "cluster:admin/xpack/security/user_managed_service_account/trust/delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Delete(ctx, who, resource.Trusts, resource.Name{"elastic", "", ""}, false)
			return err
		},
	},
	{
		"Trusts", "cluster:admin/xpack/security/service_account/trust/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Trusts(ctx, who, trusts.TrustFilter{UnusedFor: -1})
			return err
		},
	},
	{
		"SearchAudit", "cluster:admin/xpack/security/audit/get",
		[]string{"read_audit", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Ops.SearchAudit(ctx, who, audit.Query{Limit: -1})
			return err
		},
	},
	{
		"RoleHolders", "cluster:admin/xpack/security/user/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.RoleHolders(ctx, who, nil)
			return err
		},
	},
	{
		"RoleNames", "cluster:admin/xpack/security/role/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.RoleNames(ctx, who)
			return err
		},
	},
	{
		"ExplainJWT", "cluster:admin/xpack/security/service_account/trust/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.ExplainJWT(ctx, who, auth.Assertion{})
			return err
		},
	},
	{
		"PutServiceAccount", "cluster:admin/xpack/security/user_managed_service_account/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.PutServiceAccount(ctx, who, "", "", records.AccountSettings{})
			return err
		},
	},
	{
		"DeleteServiceAccount", "cluster:admin/xpack/security/user_managed_service_account/delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.DeleteServiceAccount(ctx, who, "", "", true)
			return err
		},
	},
	{
		"QueryServiceAccounts", "cluster:admin/xpack/security/service_account/query",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.QueryServiceAccounts(ctx, who, []byte("[]"))
			return err
		},
	},
	{
		"ClearTokenCache", "cluster:admin/xpack/security/cache/clear",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.ClearTokenCache(ctx, who, "elastic", "fleet-server", []string{"_bad name"})
			return err
		},
	},
	{
		"PutUser", "cluster:admin/xpack/security/user/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.PutUser(ctx, who, users.UserChange{Username: "elastic"})
			return err
		},
	},
	{
		"Users", "cluster:admin/xpack/security/user/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Users(ctx, who, []string{"bob"})
			return err
		},
	},
	{
		"SearchUsers", "cluster:admin/xpack/security/user/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.SearchUsers(ctx, who, query.NameSearch{})
			return err
		},
	},
	{
		"DeleteUser", "cluster:admin/xpack/security/user/delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.DeleteUser(ctx, who, "elastic")
			return err
		},
	},
	{
		"ChangePassword", "cluster:admin/xpack/security/user/change_password",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return s.ChangePassword(ctx, who, "elastic", users.NewPassword{})
		},
	},
	{
		"SetUserEnabled", "cluster:admin/xpack/security/user/set_enabled",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return s.SetUserEnabled(ctx, who, "no such user", true)
		},
	},
	{
		"QueryUsers", "cluster:admin/xpack/security/user/query",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.QueryUsers(ctx, who, []byte("no JSON"))
			return err
		},
	},
	{
		"PutRole", "cluster:admin/xpack/security/role/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.PutRole(ctx, who, "superuser", account.Descriptor{})
			return err
		},
	},
	{
		"PutRoles", "cluster:admin/xpack/security/role/bulk_put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.PutRoles(ctx, who, make([]users.Role, 1001))
			return err
		},
	},
	{
		"Roles", "cluster:admin/xpack/security/role/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Roles(ctx, who, []string{"superuser"})
			return err
		},
	},
	{
		"SearchRoles", "cluster:admin/xpack/security/role/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.SearchRoles(ctx, who, query.NameSearch{})
			return err
		},
	},
	{
		"DeleteRole", "cluster:admin/xpack/security/role/delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.DeleteRole(ctx, who, "superuser")
			return err
		},
	},
	{
		"DeleteRoles", "cluster:admin/xpack/security/role/bulk_delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.DeleteRoles(ctx, who, make([]string, 1001))
			return err
		},
	},
	{
		"QueryRoles", "cluster:admin/xpack/security/role/query",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.QueryRoles(ctx, who, []byte("no JSON"))
			return err
		},
	},
	{
		"HasPrivileges", "cluster:admin/xpack/security/user/has_privileges",
		[]string{"read_ccr", "read_security", "manage_ccr", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.HasPrivileges(ctx, who, "elastic", account.PrivilegesRequest{})
			return err
		},
	},
	{
		"BuiltinPrivileges", "cluster:admin/xpack/security/privilege/builtin/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.BuiltinPrivileges(ctx, who)
			return err
		},
	},
	{
		"PutPrivileges", "cluster:admin/xpack/security/privilege/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.PutPrivileges(ctx, who, nil)
			return err
		},
	},
	{
		"Privileges", "cluster:admin/xpack/security/privilege/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Privileges(ctx, who, "", nil)
			return err
		},
	},
	{
		"DeletePrivileges", "cluster:admin/xpack/security/privilege/delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.DeletePrivileges(ctx, who, "", make([]string, 1001))
			return err
		},
	},
	{
		"ClearCache", "cluster:admin/xpack/security/cache/clear",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.ClearCache(ctx, who, auth.CacheRealms, nil)
			return err
		},
	},
	{
		"CreateOAuthToken", "cluster:admin/xpack/security/token/create",
		[]string{"manage_token", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.CreateOAuthToken(ctx, who, oauth.TokenRequest{})
			return err
		},
	},
	{
		"InvalidateOAuthTokens", "cluster:admin/xpack/security/token/invalidate",
		[]string{"delegate_pki", "manage_saml", "manage_token", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.InvalidateOAuthTokens(ctx, who, oauth.Invalidation{})
			return err
		},
	},
	{
		"People", account.ActionGetUser,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.People(ctx, who, ""))
		},
	},
	{
		"DisabledAtEarlierProvider", account.ActionGetUser,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.DisabledAtEarlierProvider(ctx, who))
		},
	},
	{
		"SetPersonEnabled", account.ActionSetEnabled,
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.SetPersonEnabled(ctx, who, "", false))
		},
	},
	{
		"DeletePerson", account.ActionDeleteUser,
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return storetest.Second(s.DeletePerson(ctx, who, ""))
		},
	},
}

func TestAuthorisationComesFirst(t *testing.T) {
	for _, u := range slices.Concat(useCases, opsCases) {
		t.Run(u.name, func(t *testing.T) {
			n := oneNode(t)
			storetest.ExpectError(t, u.call(t.Context(), n, storetest.Nobody), &auth.PermissionError{
				Action: u.action, Caller: storetest.Nobody, GrantedBy: u.grantedBy,
			})
			n.Log.ExpectTrips(0, 0)
			if n.Peers.Asked.Load() != 0 || len(n.Peers.Removed)+len(n.Peers.Leadership) != 0 {
				t.Error("other nodes were asked")
			}
		})
	}
}

func TestAServiceAccountMayNotManageSecurity(t *testing.T) {
	for _, u := range useCases {
		if u.action == account.ActionNodesInfo { // the account has the privilege monitor
			continue
		}
		t.Run(u.name, func(t *testing.T) {
			who := storetest.FleetServer(t)
			storetest.ExpectError(t, u.call(t.Context(), oneNode(t), who), &auth.PermissionError{
				Action: u.action, Caller: who, GrantedBy: u.grantedBy,
			})
		})
	}
}

func TestEveryCallerCanReadTheirOwnIdentity(t *testing.T) {
	if !storetest.Nobody.May("cluster:admin/xpack/security/user/authenticate") {
		t.Error("joe may not")
	}
}

// Methods that take no identity, with the reason why clients cannot misuse them.
var withoutIdentity = map[string]string{
	"Freshness":             "/readyz is open, and this names nobody",
	"Resilience":            "/readyz is open, and this names nobody",
	"VoterStatus":           "/readyz is open; names of nodes only, asked for once in a second",
	"CACertificates":        "a certificate is public",
	"LoginInfo":             "a command asks before it sends its token, and this names nobody",
	"PreviousUUIDs":         "a machine asks before it sends its token, and this names nobody",
	"IfAsNow":               "only adds a condition to a context",
	"MaxTokenLifetime":      "is a limit that every refusal names",
	"Permits":               "decides what to offer, and attempts nothing",
	"Authenticate":          "creates the identity",
	"AuthenticateAssertion": "creates the identity",
	"AuthenticateClient":    "creates the identity",
	"AuthenticateFor":       "creates the identity",
	"AuthenticateGuard":     "creates the identity",
	"ReleasesSession":       "the session's id is the caller's credential",
	"CheckService":          "the request has the caller's credential",
	"SessionOfToken":        "the token is the caller's credential",
	"Spelling":              "a step of authentication, whose result no client sees",
	"ExchangeJWT":           "the JWT is the caller's credential",
	"SignIn":                "the provider's claims are the caller's credential",
	"Enroll":                "the enrollment string is the caller's credential",
	"RedeemLoginCode":       "the code is the caller's credential",
	"Logout":                "the session is the caller's credential",
	"AuditRefusedSignIn":    "the node records a refused sign-in",
	"OAuthIssuer":           "discovery publishes it",
	"AuthenticateSession":   "creates the identity",
	"AuthenticatePassword":  "creates the identity",
	"Throttle":              "only pauses, before anybody is authenticated",
	"TeamOf":                "only chooses a request's place in a queue, which no client sees",
	"KnowsGuard":            "a session's id is a secret, and the answer only skips the guard's authentication",
	"TeamOfGuard":           "the same, before anybody is authenticated",
	"Ready":                 "/readyz is open, and the answer is only yes or no",
	"AuditMisconfigured":    "the node records a refused gateway",
}

// Operations for which every caller has the privilege, which no privilege grants, or which take what is required.
var notInTable = []string{"AuthorizeGateway", "UserPrivileges", "WhoAmI", "CreateAccessTokenFor", "IntrospectToken", "RevokeToken", "StartSession", "EndSession", "RenewGuard", "Recheck", "ReportProxy", "RotateServiceRoots", "RotateServiceRoot", "Addresses", "Renewal", "RenewOwnToken", "CreateLoginCode", "Self"}

// Nothing may be looked at before the identity.
func TestNoUseCaseForgetsTheCheck(t *testing.T) {
	n := oneNode(t)
	operations := servicetest.Operations[auth.Identity](t, withoutIdentity, n.services()...)
	for _, o := range operations {
		if err := o.Call(t.Context(), auth.Identity{}); !storetest.IsPermissionError(err) {
			t.Errorf("%s does not refuse the zero identity: %v", o.Name, err)
		}
		if !slices.Contains(notInTable, o.Name) && !slices.ContainsFunc(slices.Concat(useCases, opsCases), func(u useCase) bool { return u.name == o.Name }) {
			t.Errorf("%s has no row in useCases", o.Name)
		}
	}
	n.Log.ExpectTrips(0, 0)
}

// A full queue for a name can delay a change to that user by half a minute.
func TestAChangeThatWaitedForAHashNeedsAStillValidCredential(t *testing.T) {
	n := oneNode(t)
	ann := n.User("ann", "superuser")
	ctx, leave := auth.WithRequest(t.Context(), &auth.Request{}), n.Occupy()
	put := make(chan error)
	go func() {
		password := users.NewPassword{Clear: new(token.SecretFrom("a-long-password"))}
		_, err := n.PutUser(ctx, ann, users.UserChange{Username: "backdoor", Password: password, Roles: []string{"superuser"}, Enabled: true})
		put <- err
	}()
	n.Eventually(func() bool { return n.WaitingForHashes() == 1 })
	n.Propose(&fsm.DeleteUser{Name: "ann"})
	leave()
	if _, refused := errors.AsType[*auth.PermissionError](<-put); !refused {
		t.Error("the user was put")
	}
}
