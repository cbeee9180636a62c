package security

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"jeton/fsm"
	"jeton/internal/clustersettings"
	"jeton/security/account"
	"jeton/security/audit"
)

// auditTrail turns decisions into events of the audit log. Each decision is recorded once,
// where it is made: credentials in Authenticate, permissions in Authorize, changes in
// Propose. Every operation needs these functions, so none can forget to audit. Package admin
// records the changes that no command describes.
type auditTrail struct {
	auditor Auditor // nil: nothing is recorded
	now     func() time.Time
}

// authentication records whether a credential was accepted. It records nothing if
// the node could not decide.
func (t *auditTrail) authentication(ctx context.Context, who Identity, err error) {
	if err == nil {
		t.record(ctx, audit.AuthenticationSuccess, who, func(e *audit.Event) { e.Realm = who.AuthenticationRealm().Name })
		return
	}
	refused, ok := errors.AsType[*AuthenticationError](err)
	if !ok {
		return
	}
	kind, form := audit.AuthenticationFailed, ""
	switch refused.Kind {
	case MissingCredentials:
		kind, form = audit.AnonymousAccessDenied, "ANONYMOUS"
	case BadUser:
		form = "REALM"
	case BadServiceToken, BadBearer, TokenExpired, BadJWT:
		form = "TOKEN"
	}
	t.record(ctx, kind, Identity{Username: refused.Principal}, func(e *audit.Event) {
		e.Authentication = audit.Authentication{Type: form, TokenName: refused.TokenName, Subject: refused.Subject}
		e.Authentication.Failure = cmp.Or(refused.Reason, failures[refused.Kind])
		e.Action = refused.Action
	})
}

// failures are the reasons for refused credentials whose error has none of its own.
var failures = map[AuthenticationKind]string{
	BadServiceToken: "the token is unknown, wrong, expired or revoked, or its account is disabled",
	BadBearer:       "the value is no known token or key",
	TokenExpired:    "the token has expired or was revoked",
	BadAPIKey:       "the value is no known key",
}

// runAs records whether a caller may run as another user.
func (t *auditTrail) runAs(ctx context.Context, who, acting Identity, err error) {
	switch {
	case err != nil:
	case acting.deniedRunAs != "":
		t.record(ctx, audit.RunAsDenied, who, func(e *audit.Event) { e.RunAs.Name = acting.deniedRunAs })
	case acting.RunBy != nil && acting.RunBy != who.RunBy:
		t.record(ctx, audit.RunAsGranted, who, func(e *audit.Event) {
			e.RunAs = audit.User{Name: acting.Username, Realm: acting.Realm.Name}
		})
	}
}

// access records whether an action was allowed. If the caller may not run as another user,
// runAs has recorded it.
func (t *auditTrail) access(ctx context.Context, who Identity, action string, err error) {
	if t.auditor == nil {
		return
	}
	kind, unmet := audit.AccessGranted, ""
	if err != nil {
		refused, ok := errors.AsType[*PermissionError](err)
		if !ok || refused.RunAs != "" {
			return
		}
		kind, who, unmet = audit.AccessDenied, refused.Caller, refused.Unmet
	}
	if !requestOf(ctx).noteDecision(who, action, err == nil) {
		return
	}
	t.record(ctx, kind, who, func(e *audit.Event) { e.Action, e.Unmet = action, unmet })
}

// refusedFor adds the action to the error of a refused credential, and records it.
func (t *auditTrail) refusedFor(ctx context.Context, action string, err error) error {
	refused, ok := errors.AsType[*AuthenticationError](err)
	if !ok {
		return err
	}
	forAction := *refused
	forAction.Action = action
	t.authentication(ctx, Identity{}, &forAction)
	return &forAction
}

// revokedMeanwhile refuses a user whose password was changed since the request was
// authenticated.
func (t *auditTrail) revokedMeanwhile(ctx context.Context, who Identity, action string) error {
	return t.refusedFor(ctx, action, &AuthenticationError{Kind: BadUser, Principal: who.Username})
}

// AuditEvents returns the latest events of this node's audit log, the newest first; on is false if
// it has none.
func (s *Service) AuditEvents(ctx context.Context, who Identity) (events []audit.Entry, on bool, err error) {
	if err := s.Authorize(ctx, who, account.ActionGetAuditEvents); err != nil || s.audit.auditor == nil {
		return nil, false, err
	}
	events, err = s.audit.auditor.Latest()
	slices.Reverse(events)
	return events, true, err
}

// AuditWrongJoinToken records that the named node had no valid join token. An admitted node
// is recorded as a change.
func (s *Service) AuditWrongJoinToken(ctx context.Context, node string) {
	s.audit.record(ctx, audit.AuthenticationFailed, Identity{Username: node}, func(e *audit.Event) {
		e.Authentication.Type = "TOKEN"
		e.Realm = realmJoinToken
	})
}

// The realms of new nodes in the audit log.
const (
	realmJoinToken  = "_join_token"
	realmJoinSecret = "_join_secret"
)

// AuditWrongSecret records a wrong join secret at the cluster port.
func (s *Service) AuditWrongSecret(address string) {
	ctx := WithRequest(context.Background(), &Request{Address: address})
	s.audit.record(ctx, audit.AuthenticationFailed, Identity{}, func(e *audit.Event) { e.Realm = realmJoinSecret })
}

// AuditProposal records a change that another member has proposed to this node, the
// leader. The member's own log names who requested the change; this line is evidence even
// if the member is compromised.
func (s *Service) AuditProposal(ctx context.Context, entry []byte, err error) {
	if !s.audit.wants(audit.SecurityConfigChange) {
		return
	}
	if p, broken := fsm.Decode(entry); broken == nil {
		outcome, _ := s.state.Outcome(p.ID)
		s.audit.command(ctx, p.Command, outcome.Code, false, err)
	}
}

func (t *auditTrail) wants(k audit.Kind) bool { return t.auditor != nil && t.auditor.Wants(k) }

// record records an event with this user. more adds the other fields.
func (t *auditTrail) record(ctx context.Context, kind audit.Kind, who Identity, more func(*audit.Event)) {
	if !t.wants(kind) {
		return
	}
	e := audit.Event{Kind: kind, Time: t.now(), User: audit.User{Name: who.Username, Realm: who.Realm.Name, Roles: who.Roles}}
	if who.Type != "" && e.User.Roles == nil {
		e.User.Roles = []string{} // a user without roles
	}
	switch who.Type {
	case TypeRealm:
		e.Authentication.Type = "REALM"
	case TypeToken:
		e.Authentication.Type = "TOKEN"
	}
	if who.Token != nil {
		e.Authentication.TokenName, e.Authentication.TokenType = who.Token.Name, who.Token.Type
	}
	if t := who.serviceToken; t != nil && t.Previous != nil {
		e.Authentication.Previous = who.secret == &t.Previous.Hash
	}
	if who.Workload != nil {
		e.Authentication.Subject = who.Workload.Subject
	}
	if who.RunBy != nil {
		e.RunBy = audit.User{Name: who.RunBy.Username, Realm: who.RunBy.Realm.Name}
	}
	e.Origin.Type = audit.OriginLocal
	if r := requestOf(ctx); r != nil && r.ID != "" {
		e.Origin = audit.Origin{Type: audit.OriginREST, Address: r.Address, Method: r.Method}
		e.RequestID, e.OpaqueID = r.ID, r.OpaqueID
		if r.URL != nil {
			e.Origin.Path, e.Origin.Query = r.URL.AuditedURL()
		}
		if r.Gateway != nil {
			e.Gateway = r.Gateway.Audited()
		}
	} else if r != nil && r.Address != "" {
		e.Origin = audit.Origin{Type: audit.OriginTransport, Address: r.Address, Member: r.Member}
	}
	more(&e)
	t.auditor.Record(e)
}

// command records a command that has changed something, or may have.
func (t *auditTrail) command(ctx context.Context, c fsm.Command, code fsm.Code, again bool, err error) {
	if !t.wants(audit.SecurityConfigChange) {
		return
	}
	outcome, ok := outcomeOf(code, again, err)
	if !ok {
		return
	}
	if change := changeBy(c); change.Name != "" {
		change.Outcome = outcome
		t.change(ctx, change, partyOf(requestOf(ctx), c, change))
	}
}

// partyOf returns the Party of a change's event.
func partyOf(r *Request, c fsm.Command, change audit.Change) string {
	switch c := c.(type) {
	case *fsm.SetPassword:
		if c.Previous != "" { // the user's own
			return "user " + c.Name
		}
	case *fsm.InvalidateOAuthTokens: // it takes the same privilege as obtaining a token
		return "user " + r.lastCaller().Username
	case *fsm.CreateOAuthToken, *fsm.RefreshOAuthToken, *fsm.InvalidateOAuthToken:
		if who := r.lastCaller(); who.May(account.ActionGetAuditEvents) { // an administrator's are evidence
			return "user " + who.Username
		}
	case *fsm.SetIssuerKeys:
		return "issuer " + c.Name
	}
	if !r.mayBeDelegated() || len(change.Fields) == 0 || !slices.Contains(delegable, change.Path[len(change.Path)-1]) {
		return ""
	}
	name, _ := change.Fields[0].Value.(string)
	if names, _ := change.Fields[0].Value.([]string); len(names) > 0 {
		name = names[0]
	}
	namespace, _, _ := strings.Cut(name, "/")
	return "namespace " + namespace
}

// delegable are the objects that teams change. The first field of each begins with its namespace.
var delegable = []string{"service_account", "service_token", "service_tokens", "trust"}

// outcomeOf returns false for a command that has certainly changed nothing.
func outcomeOf(code fsm.Code, again bool, err error) (audit.Outcome, bool) {
	switch {
	case errors.Is(err, ErrOutcomeUnknown):
		return audit.Unknown, true
	case err != nil:
		return "", false
	case code == fsm.OK || code == fsm.Replaced:
		return audit.Success, true
	default: // the conflict may be with an earlier attempt of the same command
		return audit.Unknown, again
	}
}

// AuditChange records a change that no command describes: one of the cluster's members, or
// a saved backup.
func (s *Service) AuditChange(ctx context.Context, c audit.Change) { s.audit.change(ctx, c, "") }

func (t *auditTrail) change(ctx context.Context, c audit.Change, party string) {
	t.record(ctx, audit.SecurityConfigChange, requestOf(ctx).lastCaller(), func(e *audit.Event) { e.Change, e.Party = c, party })
}

// changed returns a Change; path is separated by dots.
func changed(name, path string, fields ...audit.Field) audit.Change {
	return audit.Change{Name: name, Path: strings.Split(path, "."), Fields: fields}
}

func is(name string, value any) audit.Field { return audit.Field{Name: name, Value: value} }

// changeBy returns the audit event of a command, with Elasticsearch's names where it has
// them. The name is empty for housekeeping, which changes no privileges, and for commands
// that no node proposes.
func changeBy(c fsm.Command) audit.Change {
	switch c := c.(type) {
	case *fsm.NoteTokenUses, *fsm.NoteIssuerFetch, *fsm.PurgeExpired, *fsm.SettleSettings, *fsm.StageRestore, *fsm.DropRestore, *fsm.RecoverCluster:
		return audit.Change{}

	case *fsm.CreateServiceToken:
		return changed("create_service_token", "create.service_token", append(serviceToken(c.Token.Account, c.Token.Name), limits(c.Token.Roles, nil)...)...)
	case *fsm.DeleteServiceToken:
		return changed("delete_service_token", "delete.service_token", serviceToken(c.Account, c.Name)...)
	case *fsm.RevokePreviousSecret:
		return changed("revoke_previous_secret", "change.service_token", serviceToken(c.Account, c.Name)...)
	case *fsm.RotateServiceToken:
		fields := serviceToken(c.Account, c.Name)
		if c.Expires != nil {
			fields = append(fields, is("expiration", *c.Expires))
		}
		return changed("rotate_service_token", "change.service_token", fields...)
	case *fsm.ImportServiceTokens:
		names := make([]string, len(c.Tokens))
		for i, t := range c.Tokens {
			names[i] = t.Account + "/" + t.Name
		}
		return changed("import_service_tokens", "create.service_tokens", is("names", names))

	case *fsm.SetIssuerKeys:
		return changed("change_issuer_keys", "change.issuer", is("name", c.Name), is("keys", thumbprints(c.Keys)))

	case *fsm.PutUser:
		return changed("put_user", "put.user", is("name", c.User.Name), is("enabled", !c.User.Disabled), is("roles", c.User.Roles), is("has_password", c.User.Password != ""))
	case *fsm.DeleteUser:
		return changed("delete_user", "delete.user", is("name", c.Name))
	case *fsm.SetPassword:
		return changed("change_password", "change.password.user", is("name", c.Name))
	case *fsm.SetUserEnabled:
		if c.Enabled {
			return changed("change_enable_user", "change.enable.user", is("name", c.Name))
		}
		return changed("change_disable_user", "change.disable.user", is("name", c.Name))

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

func changeOfCluster(c fsm.Command) audit.Change {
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
	}
	return changed(fsm.NameOf(c), "change") // better than no event
}

func serviceToken(principal, name string) []audit.Field {
	namespace, service, _ := strings.Cut(principal, "/")
	return []audit.Field{is("namespace", namespace), is("service", service), is("name", name)}
}

func oauthToken(t *fsm.OAuthToken) []audit.Field {
	return append([]audit.Field{is("name", t.Owner.Username), is("realm", t.Owner.Realm)}, limits(t.Roles, t.Audiences)...)
}

// limits are the fields of a token that is narrow or bound.
func limits(roles, audiences []string) (fields []audit.Field) {
	if roles != nil {
		fields = append(fields, is("roles", roles))
	}
	if len(audiences) > 0 {
		fields = append(fields, is("audiences", audiences))
	}
	return fields
}

// recordsSuccess reports whether requests with valid credentials are audited.
func (t *auditTrail) recordsSuccess() bool {
	return t.wants(audit.AuthenticationSuccess) || t.wants(audit.AccessGranted)
}
