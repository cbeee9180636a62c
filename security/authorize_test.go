package security

import (
	"context"
	"errors"
	"testing"

	"jeton/fsm"
	"jeton/internal/resource"
	"jeton/internal/testing/servicetest"
	"jeton/security/account"
	"jeton/security/audit"
	"jeton/security/keyfile"
	"jeton/security/service"
	"jeton/security/token"
	"jeton/security/trust"
)

// useCases calls every use case with arguments that each of them would refuse,
// or could not carry out.
var useCases = []struct {
	name      string
	action    string
	grantedBy []string
	call      func(context.Context, *Service, Identity) error
}{
	{
		"CreateServiceToken", "cluster:admin/xpack/security/service_account/token/create",
		[]string{"manage_service_account", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.CreateServiceToken(ctx, who, "elastic", "", "_bad name", TokenOptions{})
			return err
		},
	},
	{
		"AuthorizeEarly", "cluster:admin/xpack/security/role/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return s.AuthorizeEarly(ctx, who, "", account.ActionPutRole)
		},
	},
	{
		"DeleteServiceTokens", "cluster:admin/xpack/security/service_account/token/delete",
		[]string{"manage_service_account", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.DeleteServiceTokens(ctx, who, []string{"elastic/kibana/absent"})
			return err
		},
	},
	{
		"DeleteServiceToken", "cluster:admin/xpack/security/service_account/token/delete",
		[]string{"manage_service_account", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.DeleteServiceToken(ctx, who, "elastic", "", "_bad name")
			return err
		},
	},
	{
		"Credentials", "cluster:admin/xpack/security/service_account/credential/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.Credentials(ctx, who, "elastic", "fleet-server", true)
			return err
		},
	},
	{
		"ServiceAccounts", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.ServiceAccounts(ctx, who, "", "", nil)
			return err
		},
	},
	{
		"Configuration", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.Configuration(ctx, who, "")
			return err
		},
	},
	{
		"ConfiguredSeq", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, _, err := s.ConfiguredSeq(ctx, who, "")
			return err
		},
	},
	{
		"Configured", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, _, err := s.Configured(ctx, who, "")
			return err
		},
	},
	{
		"Records", "cluster:admin/xpack/security/issuer/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.Records(ctx, who, resource.Issuers, nil)
			return err
		},
	},
	{
		"PutBody", "cluster:admin/xpack/security/role_mapping/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, _, err := s.PutBody(ctx, who, resource.RoleMappings, resource.Name{"staff"}, resource.Body{})
			return err
		},
	},
	{
		"Put", "cluster:admin/xpack/security/issuer/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, _, err := s.Put(ctx, who, resource.Issuers, resource.Name{"_bad name"}, &trust.Issuer{})
			return err
		},
	},
	{
		"Delete", "cluster:admin/xpack/security/issuer/delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.Delete(ctx, who, resource.Issuers, resource.Name{"_bad name"}, false)
			return err
		},
	},
	{
		"Callers", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return second(s.Callers(ctx, who, "_bad name"))
		},
	},
	{
		"LastHour", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.LastHour(ctx, who, "_bad name")
			return err
		},
	},
	{
		"CallersSeq", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, _, err := s.CallersSeq(ctx, who, "_bad name")
			return err
		},
	},
	{
		"ExplainService", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return second(s.ExplainService(ctx, who, "_bad name", service.Question{}))
		},
	},
	{
		"CallSummary", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error { return second(s.CallSummary(ctx, who)) },
	},
	{
		"ListGuards", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error { return second(s.ListGuards(ctx, who)) },
	},
	{
		"ForgetInstance", resource.Services.Actions().Put,
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return second(s.ForgetInstance(ctx, who, "unknown"))
		},
	},
	{
		"ServiceRoot", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return second(s.ServiceRoot(ctx, who, "shop/orders"))
		},
	},
	{
		"ListFleet", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error { return second(s.ListFleet(ctx, who)) },
	},
	{
		"AccountCalls", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return second(s.AccountCalls(ctx, who, "_bad name"))
		},
	},
	{
		"RecordsSeq", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, _, err := s.RecordsSeq(ctx, who, resource.Services, nil)
			return err
		},
	},
	{
		"CompareFiles", "cluster:monitor/nodes/info",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return second(s.CompareFiles(ctx, who, "", 0))
		},
	},
	{
		"Budgets", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error { return second(s.Budgets(ctx, who)) },
	},
	{
		"ConfirmRevocations", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return s.ConfirmRevocations(ctx, who, Revocations{})
		},
	},
	{
		"Rehearse", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.Rehearse(ctx, who)
			return err
		},
	},
	{
		"SearchServiceAccounts", "cluster:admin/xpack/security/service_account/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.SearchServiceAccounts(ctx, who, NameSearch{})
			return err
		},
	},
	{
		"RenewServiceToken", "cluster:admin/xpack/security/service_account/token/rotate",
		[]string{"manage_service_account", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.RenewServiceToken(ctx, who, "elastic", "", "_bad name", Rotation{})
			return err
		},
	},
	{
		"RotateServiceToken", "cluster:admin/xpack/security/service_account/token/rotate",
		[]string{"manage_service_account", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.RotateServiceToken(ctx, who, "elastic", "", "_bad name", nil)
			return err
		},
	},
	{
		"AllCredentials", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.AllCredentials(ctx, who, -1)
			return err
		},
	},
	{
		"ScanTokens", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error { return second(s.ScanTokens(ctx, who)) },
	},
	{
		"AllCredentialsSeq", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, _, err := s.AllCredentialsSeq(ctx, who, -1)
			return err
		},
	},
	{
		"ImportKeys", "cluster:admin/xpack/security/user_managed_service_account/token/import",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.ImportKeys(ctx, who, keyfile.Request{})
			return err
		},
	},
	{
		"ListTokens", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return second(s.ListTokens(ctx, who, TokenFilter{Match: "elastic"}))
		},
	},
	{
		"MatchingCredentials", "cluster:admin/xpack/security/service_account/credential/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return second(s.MatchingCredentials(ctx, who, "elastic", "fleet-server", "*", true))
		},
	},
	{
		"CallSummaryOf", resource.Services.Actions().Get,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return second(s.CallSummaryOf(ctx, who, "shop/orders"))
		},
	},
	{
		"TokensCreatedBy", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.TokensCreatedBy(ctx, who, "local:ann", 0)
			return err
		},
	},
	{
		"LeftBehind", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.LeftBehind(ctx, who, "local:ann")
			return err
		},
	},
	{
		"InspectValue", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.InspectValue(ctx, who, token.Secret{})
			return err
		},
	},
	{
		"RevokeValue", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.RevokeValue(ctx, who, token.Secret{})
			return err
		},
	},
	{
		"SearchTokens", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.SearchTokens(ctx, who, TokenSearch{})
			return err
		},
	},
	{
		"TokenUsesOf", "cluster:admin/xpack/security/service_account/credential/list",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.TokenUsesOf(ctx, who, nil)
			return err
		},
	},
	{
		"PutIssuer", "cluster:admin/xpack/security/issuer/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, _, err := s.PutIssuer(ctx, who, "", trust.Issuer{})
			return err
		},
	},
	{
		"RefreshIssuer", "cluster:admin/xpack/security/issuer/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return s.RefreshIssuer(ctx, who, "")
		},
	},
	{
		"DeleteIssuer", "cluster:admin/xpack/security/issuer/delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.DeleteIssuer(ctx, who, "", true)
			return err
		},
	},
	{
		"Issuers", "cluster:admin/xpack/security/issuer/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.Issuers(ctx, who, IssuerFilter{UnusedFor: -1})
			return err
		},
	},
	{
		"PutTrust", "cluster:admin/xpack/security/user_managed_service_account/trust/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, _, err := s.PutTrust(ctx, who, "elastic", "", "", trust.Trust{})
			return err
		},
	},
	{
		"DeleteTrust", "cluster:admin/xpack/security/user_managed_service_account/trust/delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.DeleteTrust(ctx, who, "elastic", "", "")
			return err
		},
	},
	{
		"Trusts", "cluster:admin/xpack/security/service_account/trust/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.Trusts(ctx, who, TrustFilter{UnusedFor: -1})
			return err
		},
	},
	{
		"SearchAudit", "cluster:admin/xpack/security/audit/get",
		[]string{"read_audit", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.SearchAudit(ctx, who, audit.Query{Limit: -1})
			return err
		},
	},
	{
		"RoleHolders", "cluster:admin/xpack/security/user/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.RoleHolders(ctx, who, nil)
			return err
		},
	},
	{
		"RoleNames", "cluster:admin/xpack/security/role/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.RoleNames(ctx, who)
			return err
		},
	},
	{
		"ExplainJWT", "cluster:admin/xpack/security/service_account/trust/get",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.ExplainJWT(ctx, who, Assertion{})
			return err
		},
	},
	{
		"PutServiceAccount", "cluster:admin/xpack/security/user_managed_service_account/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.PutServiceAccount(ctx, who, "", "", AccountSettings{})
			return err
		},
	},
	{
		"DeleteServiceAccount", "cluster:admin/xpack/security/user_managed_service_account/delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.DeleteServiceAccount(ctx, who, "", "", true)
			return err
		},
	},
	{
		"QueryServiceAccounts", "cluster:admin/xpack/security/service_account/query",
		[]string{"manage_service_account", "read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.QueryServiceAccounts(ctx, who, []byte("[]"))
			return err
		},
	},
	{
		"ClearTokenCache", "cluster:admin/xpack/security/cache/clear",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.ClearTokenCache(ctx, who, "elastic", "fleet-server", []string{"_bad name"})
			return err
		},
	},
	{
		"PutUser", "cluster:admin/xpack/security/user/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.PutUser(ctx, who, UserChange{Username: "elastic"})
			return err
		},
	},
	{
		"Users", "cluster:admin/xpack/security/user/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.Users(ctx, who, []string{"bob"})
			return err
		},
	},
	{
		"SearchUsers", "cluster:admin/xpack/security/user/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.SearchUsers(ctx, who, NameSearch{})
			return err
		},
	},
	{
		"DeleteUser", "cluster:admin/xpack/security/user/delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.DeleteUser(ctx, who, "elastic")
			return err
		},
	},
	{
		"ChangePassword", "cluster:admin/xpack/security/user/change_password",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return s.ChangePassword(ctx, who, "elastic", NewPassword{})
		},
	},
	{
		"SetUserEnabled", "cluster:admin/xpack/security/user/set_enabled",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return s.SetUserEnabled(ctx, who, "no such user", true)
		},
	},
	{
		"QueryUsers", "cluster:admin/xpack/security/user/query",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.QueryUsers(ctx, who, []byte("no JSON"))
			return err
		},
	},
	{
		"PutRole", "cluster:admin/xpack/security/role/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.PutRole(ctx, who, "superuser", account.Descriptor{})
			return err
		},
	},
	{
		"PutRoles", "cluster:admin/xpack/security/role/bulk_put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.PutRoles(ctx, who, make([]Role, maxBulk+1))
			return err
		},
	},
	{
		"Roles", "cluster:admin/xpack/security/role/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.Roles(ctx, who, []string{"superuser"})
			return err
		},
	},
	{
		"SearchRoles", "cluster:admin/xpack/security/role/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.SearchRoles(ctx, who, NameSearch{})
			return err
		},
	},
	{
		"DeleteRole", "cluster:admin/xpack/security/role/delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.DeleteRole(ctx, who, "superuser")
			return err
		},
	},
	{
		"DeleteRoles", "cluster:admin/xpack/security/role/bulk_delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.DeleteRoles(ctx, who, make([]string, maxBulk+1))
			return err
		},
	},
	{
		"QueryRoles", "cluster:admin/xpack/security/role/query",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.QueryRoles(ctx, who, []byte("no JSON"))
			return err
		},
	},
	{
		"HasPrivileges", "cluster:admin/xpack/security/user/has_privileges",
		[]string{"read_ccr", "read_security", "manage_ccr", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.HasPrivileges(ctx, who, "elastic", account.PrivilegesRequest{})
			return err
		},
	},
	{
		"BuiltinPrivileges", "cluster:admin/xpack/security/privilege/builtin/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.BuiltinPrivileges(ctx, who)
			return err
		},
	},
	{
		"PutPrivileges", "cluster:admin/xpack/security/privilege/put",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.PutPrivileges(ctx, who, nil)
			return err
		},
	},
	{
		"Privileges", "cluster:admin/xpack/security/privilege/get",
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.Privileges(ctx, who, "", nil)
			return err
		},
	},
	{
		"DeletePrivileges", "cluster:admin/xpack/security/privilege/delete",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.DeletePrivileges(ctx, who, "", make([]string, maxBulk+1))
			return err
		},
	},
	{
		"ClearCache", "cluster:admin/xpack/security/cache/clear",
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.ClearCache(ctx, who, CacheRealms, nil)
			return err
		},
	},
	{
		"CreateOAuthToken", "cluster:admin/xpack/security/token/create",
		[]string{"manage_token", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.CreateOAuthToken(ctx, who, TokenRequest{})
			return err
		},
	},
	{
		"InvalidateOAuthTokens", "cluster:admin/xpack/security/token/invalidate",
		[]string{"delegate_pki", "manage_saml", "manage_token", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			_, err := s.InvalidateOAuthTokens(ctx, who, Invalidation{})
			return err
		},
	},
	{
		"People", account.ActionGetUser,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error { return second(s.People(ctx, who, "")) },
	},
	{
		"DisabledAtEarlierProvider", account.ActionGetUser,
		[]string{"read_security", "manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return second(s.DisabledAtEarlierProvider(ctx, who))
		},
	},
	{
		"SetPersonEnabled", account.ActionSetEnabled,
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error {
			return second(s.SetPersonEnabled(ctx, who, "", false))
		},
	},
	{
		"DeletePerson", account.ActionDeleteUser,
		[]string{"manage_security", "all"},
		func(ctx context.Context, s *Service, who Identity) error { return second(s.DeletePerson(ctx, who, "")) },
	},
}

func TestAuthorisationComesFirst(t *testing.T) {
	for _, u := range useCases {
		t.Run(u.name, func(t *testing.T) {
			n := oneNode(t)
			expectError(t, u.call(t.Context(), n.Service, nobody), &PermissionError{
				Action: u.action, Caller: nobody, GrantedBy: u.grantedBy,
			})
			n.Log.ExpectTrips(0, 0)
			if n.Peers.Asked.Load() != 0 {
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
			who := fleetServer(t)
			expectError(t, u.call(t.Context(), oneNode(t).Service, who), &PermissionError{
				Action: u.action, Caller: who, GrantedBy: u.grantedBy,
			})
		})
	}
}

func TestEveryCallerCanReadTheirOwnIdentity(t *testing.T) {
	if !nobody.May("cluster:admin/xpack/security/user/authenticate") {
		t.Error("joe may not")
	}
}

// Methods that take no identity, with the reason why clients cannot misuse them.
var withoutIdentity = map[string]string{
	"IfAsNow":               "only adds a condition to a context",
	"IfUnchanged":           "only adds a condition to a context",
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
	"ManyUses":              "says only when to call NoteUses",
	"Throttle":              "only pauses, before anybody is authenticated",
	"TeamOf":                "only chooses a request's place in a queue, which no client sees",
	"TeamOfGuard":           "the same, before anybody is authenticated",
	"Sheds":                 "two counts",
	"Ready":                 "/readyz is open, and the answer is only yes or no",
	"CatchUp":               "the program that runs the node",
	"Lender":                "the program that runs the node",
	"DisownGuards":          "the program that runs the node",
	"Topics":                "other nodes ask, over mutual TLS",
	"NoteUses":              "the node records the tokens that it has accepted",
	"NoteCalls":             "the node records the calls that it has counted",
	"GatherCalls":           "a node that stops makes the others do so",
	"KeepKeys":              "the leader fetches the keys of issuers",
	"KeepFleet":             "the program that runs the node",
	"KeepOutages":           "the program that runs the node",
	"StopOutages":           "the program that runs the node",
	"Removing":              "package admin, once it has authorized the removal",
	"LocalOutages":          "the node's metrics, which need their own privilege",
	"LocalCalls":            "the node's metrics, which need their own privilege",
	"LocalBudgets":          "the node's metrics, which need their own privilege",
	"FetchedKeys":           "the node's metrics, which need their own privilege",
	"Purge":                 "the leader drops expired records",
	"AuditProposal":         "the node records what a member has proposed",
	"ExpiredTokensInUse":    "the node's metrics, which need their own privilege",
	"AuditMisconfigured":    "the node records a refused gateway",
	"AuditWrongSecret":      "the node records a refused node",
	"AuditWrongJoinToken":   "package admin records a refused node",
	"AuditChange":           "a step of operations of package admin, which have authorized the caller",
	"AsNode": "the program that runs the node",
	"Fresh":                 "a step of such operations",
	"Now":                   "a step of such operations",
	"CheckTLS":              "a step of such operations",
	"CheckLevel":            "a step of such operations",
	"CreatorMayInvite":      "a step of admitting a node, whose credential is the join token",
}

// Operations for which every caller has the privilege, which no privilege grants, or which take what is required.
var notInTable = []string{"Authorize", "AuthorizeChange", "AuthorizeGateway", "UserPrivileges", "WhoAmI", "CreateAccessTokenFor", "IntrospectToken", "RevokeToken", "StartSession", "EndSession", "RenewGuard", "Recheck", "ReportProxy", "RotateServiceRoots", "RotateServiceRoot", "Addresses", "Renewal", "RenewOwnToken", "CreateLoginCode", "Self"}

// Nothing may be looked at before the identity.
func TestNoUseCaseForgetsTheCheck(t *testing.T) {
	n := oneNode(t)
	operations := servicetest.Operations[Identity](t, n.Service, withoutIdentity)
	for _, o := range operations {
		if err := o.Call(t.Context(), Identity{}); !isPermissionError(err) {
			t.Errorf("%s does not refuse the zero identity: %v", o.Name, err)
		}
	}
	if len(operations) != len(useCases)+len(notInTable) {
		t.Errorf("%d use cases, %d of them in the table above", len(operations), len(useCases))
	}
	n.Log.ExpectTrips(0, 0)
}

func isPermissionError(err error) bool {
	_, ok := err.(*PermissionError)
	return ok
}

// A full queue for a name can delay a change to that user by half a minute.
func TestAChangeThatWaitedForAHashNeedsAStillValidCredential(t *testing.T) {
	n := oneNode(t)
	ann := n.user("ann", "superuser")
	ctx, leave := WithRequest(t.Context(), &Request{}), n.occupy()
	put := make(chan error)
	go func() {
		password := NewPassword{Clear: new(token.SecretFrom("a-long-password"))}
		_, err := n.PutUser(ctx, ann, UserChange{Username: "backdoor", Password: password, Roles: []string{"superuser"}, Enabled: true})
		put <- err
	}()
	n.eventually(func() bool { return n.waitingForHashes() == 1 })
	n.propose(&fsm.DeleteUser{Name: "ann"})
	leave()
	if _, refused := errors.AsType[*PermissionError](<-put); !refused {
		t.Error("the user was put")
	}
}
