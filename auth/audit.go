package auth

import (
	"cmp"
	"context"
	"errors"
	"time"

	"jeton/auth/audit"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
)

// AuditTrail turns decisions into events of the audit log. Each decision is recorded once, where it is made:
// credentials when they are authenticated, privileges when they are checked, and changes when they are proposed. Every
// operation needs those steps, so none can forget to audit. Package ops records the changes that no command describes.
type AuditTrail struct {
	auditor Auditor // nil: nothing is recorded
	now     func() time.Time
}

// Authentication records whether a credential was accepted. It records nothing if
// the node could not decide.
func (t *AuditTrail) Authentication(ctx context.Context, who Identity, err error) {
	if err == nil {
		t.Record(ctx, audit.AuthenticationSuccess, who, func(e *audit.Event) { e.Realm = who.AuthenticationRealm().Name })
		return
	}
	refused, ok := errors.AsType[*AuthenticationError](err)
	if errors.Is(err, errOnlyAccounts) { // its name is left out, because that may be a key
		refused = &AuthenticationError{Kind: BadUser, cause: CauseOf(err)}
	} else if !ok {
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
	case NotTried, BadAPIKey, BadScheme: // their form is not known
	}
	c := CauseOf(refused)
	t.Record(ctx, kind, Identity{Username: cmp.Or(c.owner, refused.Principal)}, func(e *audit.Event) {
		e.Authentication = audit.Authentication{
			Type: form, TokenName: cmp.Or(c.tokenName, refused.TokenName), Subject: refused.Subject,
			Failure: failureOf(refused, c), Claimed: c.owner == "" && refused.Principal != "", Fingerprint: c.Fingerprint,
		}
		e.Action, e.Reason = refused.Action, c.Reason
	})
}

// failureOf says in words why a token or a JWT was refused. What the caller was told may be vague on purpose.
func failureOf(refused *AuthenticationError, c Cause) string {
	switch {
	case refused.Kind == MissingCredentials, refused.Kind == BadUser && c.Reason == codes.ReasonUnknownCredential:
		return ""
	case refused.Kind == BadJWT, c.Reason == codes.ReasonMalformedCredential, c.Reason == codes.ReasonWrongAudience, c.Reason == codes.ReasonMisconfigured:
		return cmp.Or(refused.Reason, codes.ReasonPhrase(c.Reason))
	}
	return codes.ReasonPhrase(c.Reason)
}

// AuditMisconfigured records that a gateway's request was refused because of its configuration.
func (s *Service) AuditMisconfigured(ctx context.Context, why string) {
	s.core.Audit.Authentication(ctx, Identity{}, &AuthenticationError{Kind: NotTried, Reason: why})
}

// runAs records whether a caller may run as another user.
func (t *AuditTrail) runAs(ctx context.Context, who, acting Identity, err error) {
	switch {
	case err != nil:
	case acting.deniedRunAs != "":
		t.Record(ctx, audit.RunAsDenied, who, func(e *audit.Event) { e.RunAs.Name, e.Reason = acting.deniedRunAs, codes.ReasonNoPrivilege })
	case acting.RunBy != nil && acting.RunBy != who.RunBy:
		t.Record(ctx, audit.RunAsGranted, who, func(e *audit.Event) {
			e.RunAs = audit.User{Name: acting.Username, Realm: acting.Realm.Name}
		})
	}
}

// Access records whether an action was allowed. If the caller may not run as another user,
// runAs has recorded it.
func (t *AuditTrail) Access(ctx context.Context, who Identity, action string, err error) {
	if t.auditor == nil {
		return
	}
	kind, unmet, why := audit.AccessGranted, "", ""
	if err != nil {
		refused, ok := errors.AsType[*PermissionError](err)
		if !ok || refused.RunAs != "" {
			return
		}
		kind, who, unmet, why = audit.AccessDenied, refused.Caller, refused.Unmet, CauseOf(refused).Reason
	}
	if err == nil && !RequestOf(ctx).noteGranted(action) {
		return
	}
	t.Record(ctx, kind, who, func(e *audit.Event) { e.Action, e.Unmet, e.Reason = action, unmet, why })
}

// RefusedFor adds the action to the error of a refused credential, and records it.
func (t *AuditTrail) RefusedFor(ctx context.Context, action string, err error) error {
	refused, ok := errors.AsType[*AuthenticationError](err)
	if !ok {
		return err
	}
	forAction := *refused
	forAction.Action = action
	t.Authentication(ctx, Identity{}, &forAction)
	return &forAction
}

// RevokedMeanwhile refuses a user whose password was changed since the request was
// authenticated.
func (t *AuditTrail) RevokedMeanwhile(ctx context.Context, who Identity, action string) error {
	return t.RefusedFor(ctx, action, &AuthenticationError{Kind: BadUser, Principal: who.Username, cause: CauseFor(codes.ReasonRevoked, who)})
}

// AuditWrongJoinToken records that the named node had no valid join token. An admitted node
// is recorded as a change.
func (s *Core) AuditWrongJoinToken(ctx context.Context, node string) {
	s.Audit.Record(ctx, audit.AuthenticationFailed, Identity{Username: node}, func(e *audit.Event) {
		e.Authentication.Type = "TOKEN"
		e.Realm, e.Reason = realmJoinToken, codes.ReasonUnknownCredential
	})
}

// The realms of new nodes in the audit log.
const (
	realmJoinToken  = "_join_token"
	realmJoinSecret = "_join_secret"
)

// AuditWrongSecret records a wrong join secret at the cluster port.
func (s *Core) AuditWrongSecret(address string) {
	ctx := WithRequest(context.Background(), &Request{Address: address})
	s.Audit.Record(ctx, audit.AuthenticationFailed, Identity{}, func(e *audit.Event) { e.Realm, e.Reason = realmJoinSecret, codes.ReasonUnknownCredential })
}

// Wants reports whether events of that kind are recorded.
func (t *AuditTrail) Wants(k audit.Kind) bool { return t.auditor != nil && t.auditor.Wants(k) }

// Record records an event with this user. more adds the other fields.
func (t *AuditTrail) Record(ctx context.Context, kind audit.Kind, who Identity, more func(*audit.Event)) {
	if !t.Wants(kind) {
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
	e.Authentication.Previous = who.UsesPreviousSecret()
	if who.Workload != nil {
		e.Authentication.Subject = who.Workload.Subject
	}
	if who.RunBy != nil {
		e.RunBy = audit.User{Name: who.RunBy.Username, Realm: who.RunBy.Realm.Name}
	}
	e.Origin.Type = audit.OriginLocal
	if r := RequestOf(ctx); r != nil && r.ID != "" {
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

// partyOf returns the Party of a change's event.
func partyOf(r *Request, perm Permission, c fsm.Command, change audit.Change) string {
	switch c := c.(type) {
	case *fsm.SetPassword:
		if c.Previous != "" { // the user's own
			return "user " + c.Name
		}
	case *fsm.InvalidateOAuthTokens: // it takes the same privilege as obtaining a token
		return "user " + perm.who.Username
	case *fsm.SignInPerson: // people may sign in as often as they like
		return "user " + c.Claims.Principal()
	case *fsm.CreateOAuthToken, *fsm.RefreshOAuthToken, *fsm.InvalidateOAuthToken, *fsm.RedeemLoginCode:
		if who := perm.who; who.May(account.ActionPutRole) { // an administrator's are evidence
			return "user " + who.Username
		}
	case *fsm.RenewServiceToken, *fsm.EnrollServiceToken, *fsm.ReportSecondHolder:
		namespace, _ := audit.NamespaceOf(change)
		return "renewals of " + namespace
	case *fsm.SetIssuerKeys:
		return "issuer " + c.Name
	}
	namespace, ok := audit.NamespaceOf(change)
	// A member that forwards a change does not say who has asked for it.
	if mayBeDelegated := len(perm.claims) > 0 || (r != nil && r.Member != ""); !ok || !mayBeDelegated {
		return ""
	}
	return "namespace " + namespace
}

// AuditChange records a change that no command describes: one of the cluster's members, or
// a saved backup. who is zero if the node has made the change by itself.
func (s *Core) AuditChange(ctx context.Context, c audit.Change, who Identity) {
	s.Audit.Record(ctx, audit.SecurityConfigChange, who, func(e *audit.Event) { e.Change = c })
}

// recordsSuccess reports whether requests with valid credentials are audited.
func (t *AuditTrail) recordsSuccess() bool {
	return t.Wants(audit.AuthenticationSuccess) || t.Wants(audit.AccessGranted)
}

// Enabled reports whether this node has an audit log.
func (t *AuditTrail) Enabled() bool { return t.auditor != nil }

// RecordEvent records an event that is complete, because it belongs to no request.
func (t *AuditTrail) RecordEvent(e audit.Event) {
	if t.Wants(e.Kind) {
		t.auditor.Record(e)
	}
}

// Drain waits briefly until the recorded events can be found.
func (t *AuditTrail) Drain() {
	if log, queues := t.auditor.(interface{ Drain(context.Context) }); queues {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		log.Drain(ctx)
	}
}

// flush waits briefly until the recorded events are written. Unlike drain, it also waits for a pipe.
func (t *AuditTrail) flush(ctx context.Context) {
	if log, queues := t.auditor.(interface{ Flush(context.Context) }); queues {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		log.Flush(ctx)
	}
}

// RefusedSignIn records a refused sign-in. principal is "" if the provider has named nobody, and why is a reason from
// package codes.
func (t *AuditTrail) RefusedSignIn(ctx context.Context, principal, why, failure string) {
	t.Record(ctx, audit.AuthenticationFailed, Identity{Username: principal}, func(e *audit.Event) {
		e.Authentication = audit.Authentication{Type: "TOKEN", Failure: failure}
		e.Realm, e.Reason = RealmPeople.Name, why
	})
}
