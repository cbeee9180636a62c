package audit

import (
	"errors"
	"slices"
	"strings"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/clustersettings"
)

// This file, with changes_*.go, describes the commands of the replicated state as changes in the audit log.

// changed returns a Change; path is separated by dots.
func changed(name, path string, fields ...Field) Change {
	return Change{Name: name, Path: strings.Split(path, "."), Fields: fields}
}

func is(name string, value any) Field { return Field{Name: name, Value: value} }

// ChangeBy returns the audit event of a command, with Elasticsearch's names where it has
// them. The name is empty for housekeeping, which changes no privileges, and for commands
// that no node proposes.
func ChangeBy(c fsm.Command) Change {
	switch c := c.(type) {
	case *fsm.NoteTokenUses, *fsm.RecordCalls, *fsm.PruneCalls, *fsm.RewindTimes, *fsm.NoteOutages, *fsm.MarkGuarded, *fsm.NoteIssuerFetch, *fsm.PurgeExpired, *fsm.SettleSettings, *fsm.StageRestore, *fsm.DropRestore, *fsm.RecoverCluster, *fsm.CompareStates, *fsm.CreateRootSecret:
		return Change{}

	case *fsm.CreateServiceToken:
		fields := append(serviceToken(c.Token.Account, c.Token.Name), limits(c.Token.Roles, nil)...)
		if c.Token.Renewal != nil {
			fields = append(fields, is("renewable", true))
		}
		fields = append(fields, enrollment(c.Enrollment)...)
		return changed("create_service_token", "create.service_token", fields...)
	case *fsm.RenewServiceToken:
		return changed("renew_service_token", "change.service_token", append(serviceToken(c.Account, c.Name), is("expiration", c.Now+c.Lifetime))...)
	case *fsm.EnrollServiceToken:
		return changed("enroll_service_token", "change.service_token", append(serviceToken(c.Account, c.Name), is("enrolled_from", c.Address))...)
	case *fsm.ReportSecondHolder:
		fields := append(serviceToken(c.Account, c.Name), is("renewed_from", c.Report.RenewedFrom), is("refused_from", c.Report.RefusedFrom))
		return changed("report_second_holder", "change.service_token", fields...)
	case *fsm.DeleteServiceToken:
		return changed("delete_service_token", "delete.service_token", serviceToken(c.Account, c.Name)...)
	case *fsm.RevokePreviousSecret:
		return changed("revoke_previous_secret", "change.service_token", serviceToken(c.Account, c.Name)...)
	case *fsm.RotateServiceToken:
		fields := serviceToken(c.Account, c.Name)
		if c.Expires != nil {
			fields = append(fields, is("expiration", *c.Expires))
		}
		if c.Lifetime != 0 {
			fields = append(fields, is("renewable", true))
		}
		fields = append(fields, enrollment(c.Enrollment)...)
		return changed("rotate_service_token", "change.service_token", fields...)
	case *fsm.ImportServiceTokens:
		if c.Originals != nil && len(c.Tokens) == 0 {
			return Change{} // it only records receipts
		}
		names := make([]string, len(c.Tokens))
		for i, t := range c.Tokens {
			names[i] = t.Account + "/" + t.Name
		}
		return changed("import_service_tokens", "create.service_tokens", is("names", names))

	case *fsm.ForgetInstance:
		if c.Service == "" {
			return changed("forget_instance", "change.node", is("name", c.Host), is("instance", c.ID))
		}
		return changed("forget_instance", "change.service", is("name", c.Service), is("instance", c.ID), is("host", c.Host))

	case *fsm.SetIssuerKeys:
		return changed("change_issuer_keys", "change.issuer", is("name", c.Name), is("keys", thumbprints(c.Keys)))

	case *fsm.PutUser:
		return changed("put_user", "put.user", is("name", c.User.Name), is("enabled", !c.User.Disabled), is("roles", c.User.Roles), is("has_password", c.User.Password != ""))
	case *fsm.DeleteUser:
		if c.Name == "" {
			return Change{} // it only waits for earlier revocations
		}
		return changed("delete_user", "delete.user", is("name", c.Name))
	case *fsm.SetPassword:
		return changed("change_password", "change.password.user", is("name", c.Name))
	case *fsm.SetUserEnabled:
		if c.Enabled {
			return changed("change_enable_user", "change.enable.user", is("name", c.Name))
		}
		return changed("change_disable_user", "change.disable.user", is("name", c.Name))

	case *fsm.SignInPerson:
		return changed("sign_in_person", "put.person", is("name", c.Claims.Principal()), is("issuer", c.Claims.Issuer), is("subject", c.Claims.Subject), is("groups", c.Claims.Groups))
	case *fsm.DeletePerson:
		return changed("delete_user", "delete.user", is("name", c.Principal))
	case *fsm.SetPersonEnabled:
		return ChangeBy(&fsm.SetUserEnabled{Name: c.Principal, Enabled: c.Enabled})
	case *fsm.RedeemLoginCode:
		return changed("redeem_login_code", "create.token.user", oauthToken(&c.Session)...)

	case *fsm.PutRole:
		return changed("put_role", "put.role", is("name", c.Role.Name))
	case *fsm.DeleteRole:
		return changed("delete_role", "delete.role", is("name", c.Name))
	case *fsm.PutApplicationPrivilege:
		return changed("put_privileges", "put.privileges", is("application", c.Privilege.Application), is("name", c.Privilege.Name))
	case *fsm.DeleteApplicationPrivilege:
		return changed("delete_privileges", "delete.privileges", is("application", c.Application), is("privileges", []string{c.Name}))

	// The id of an OAuth token is part of its text, so it is not shown.
	case *fsm.CreateOAuthToken:
		return changed("create_token", "create.token.user", oauthToken(&c.Token)...)
	case *fsm.RefreshOAuthToken:
		return changed("refresh_token", "change.token.user", oauthToken(&c.New)...)
	case *fsm.InvalidateOAuthToken:
		kind := "refresh_token"
		if c.Access != "" {
			kind = "access_token"
		}
		return changed("invalidate_token", "invalidate.token", is("type", kind))
	case *fsm.InvalidateOAuthTokens:
		return changed("invalidate_tokens", "invalidate.tokens.user", is("name", c.Username), is("realm", c.Realm))
	}
	if record, ok := recordChangedBy(c); ok {
		return record.event()
	}
	return changeOfCluster(c)
}

func changeOfCluster(c fsm.Command) Change {
	switch c := c.(type) {
	case *fsm.BootstrapCluster:
		return changed("found_cluster", "create.cluster", is("name", c.Cluster.Name), is("uuid", c.Cluster.UUID))
	case *fsm.CreateJoinToken:
		return changed("create_join_token", "create.join_token", is("id", c.Token.ID), is("creator", c.Token.Creator.Principal))
	case *fsm.DeleteJoinToken:
		return changed("delete_join_token", "delete.join_token", is("id", c.ID))
	case *fsm.AdmitMember:
		return changed("admit_node", "create.node", is("id", c.Member.ID), is("name", c.Member.Name), is("join_token", c.TokenID))
	case *fsm.AdmitSeededMember:
		return changed("admit_node", "create.node", is("id", c.Member.ID), is("name", c.Member.Name), is("join_secret", true))
	case *fsm.RepairMember:
		return changed("repair_node", "change.node", is("id", c.Member.ID), is("name", c.Member.Name), is("replaces", c.Replaces), is("cause", c.Cause))
	case *fsm.UpdateMember:
		return changed("update_node", "change.node", is("id", c.Member.ID), is("name", c.Member.Name))
	case *fsm.RemoveMember:
		return changed("retire_node", "delete.node", is("id", c.ID))
	case *fsm.SetMemberVoting:
		return changed("set_node_voting", "change.node", is("id", c.ID), is("voting", c.Voting))
	case *fsm.PutSettings, *fsm.PutAutopilotSettings:
		return changed("put_cluster_settings", "change.cluster_settings", is("names", clustersettings.ChangedBy(c)))
	case *fsm.CommitRestore:
		return changed("restore_backup", "change.cluster", is("id", c.ID), is("backup_of", c.Source.ClusterUUID), is("bring_back", c.BringBack))
	case *fsm.RaiseLevel:
		return changed("raise_level", "change.feature_level", is("level", c.Level))
	case *fsm.BeginCARotation:
		return changed("begin_ca_rotation", "create.ca", is("fingerprint", c.Fingerprint))
	case *fsm.ReleaseCARotation:
		return changed("release_ca_rotation", "change.ca", is("fingerprint", c.Fingerprint))
	case *fsm.SwitchCA:
		return changed("switch_ca", "change.ca", is("fingerprint", c.Fingerprint))
	case *fsm.FinishCARotation:
		return changed("finish_ca_rotation", "change.ca", is("fingerprint", c.Fingerprint))
	case *fsm.RotateRootSecret:
		return changed("rotate_service_roots", "change.service_roots")
	case *fsm.RotateServiceRoot:
		return changed("rotate_service_root", "change.service", is("name", c.Service))
	}
	return changed(fsm.NameOf(c), "change") // better than no event
}

func serviceToken(principal, name string) []Field {
	namespace, service, _ := strings.Cut(principal, "/")
	return []Field{is("namespace", namespace), is("service", service), is("name", name)}
}

func enrollment(e *fsm.EnrollmentString) []Field {
	if e == nil {
		return nil
	}
	return []Field{is("enroll_by", e.Expires)}
}

func oauthToken(t *fsm.OAuthToken) []Field {
	fields := append([]Field{is("name", t.Owner.Username), is("realm", t.Owner.Realm)}, limits(t.Roles, t.Audiences)...)
	if t.Service != "" {
		fields = append(fields, is("confined_to", t.Service))
	}
	return fields
}

// limits are the fields of a token that is narrow or bound.
func limits(roles, audiences []string) (fields []Field) {
	if roles != nil {
		fields = append(fields, is("roles", roles))
	}
	if audiences = slices.DeleteFunc(slices.Clone(audiences), func(a string) bool { return a == "" }); len(audiences) > 0 {
		fields = append(fields, is("audiences", audiences))
	}
	return fields
}

// OutcomeOf returns false for a command that has certainly changed nothing.
func OutcomeOf(code fsm.Code, again bool, err error) (Outcome, bool) {
	switch {
	case errors.Is(err, peer.ErrOutcomeUnknown):
		return Unknown, true
	case err != nil:
		return "", false
	case code == fsm.OK || code == fsm.Replaced:
		return Success, true
	default: // the conflict may be with an earlier attempt of the same command
		return Unknown, again
	}
}

// delegable are the objects that teams change. The first field of each begins with its namespace.
var delegable = []string{"service_account", "service_token", "service_tokens", "trust", "service"}

// NamespaceOf returns the namespace of a change that a team can make.
func NamespaceOf(change Change) (namespace string, ok bool) {
	if len(change.Fields) == 0 || !slices.Contains(delegable, change.Path[len(change.Path)-1]) {
		return "", false
	}
	name, _ := change.Fields[0].Value.(string)
	if names, _ := change.Fields[0].Value.([]string); len(names) > 0 {
		name = names[0]
	}
	namespace, _, _ = strings.Cut(name, "/")
	return namespace, true
}
