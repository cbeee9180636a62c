package security

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"jeton/fsm"
	"jeton/internal/person"
	"jeton/internal/reason"
	"jeton/internal/safetext"
	"jeton/internal/shell"
	"jeton/security/account"
	"jeton/security/audit"
)

// SignIn records a person's sign-in, and returns their identity for StartSession or CreateLoginCode. The caller
// must have verified that the claims come from the provider. Errors: *SignInError, and *ArgumentError for
// claims that cannot be stored.
func (s *Service) SignIn(ctx context.Context, claims person.Claims) (Identity, error) {
	if err := claims.Check(); err != nil {
		s.AuditRefusedSignIn(ctx, err.Error())
		return Identity{}, &ArgumentError{err.Error()}
	}
	if err := s.proposer.requireLevel(ctx, fsm.PeopleLevel); err != nil {
		return Identity{}, err
	}
	if err := s.recordSignIn(ctx, &claims); err != nil {
		return Identity{}, err
	}
	state, c := s.state.Current(), &personCredential{id: claims.ID()}
	p, known := state.Person(c.id)
	if known {
		c.generation = p.Generation
	}
	switch who, err := s.directory.identify(c, state); {
	case err == nil:
		s.audit.authentication(ctx, who, nil)
		return who, nil
	case errors.Is(err, errDisabled):
		return Identity{}, s.refuseSignIn(ctx, &claims, reason.AccountDisabled, shell.Command("jeton user enable", p.Principal()))
	case errors.Is(err, errNoRole) || !known:
		return Identity{}, s.refuseSignIn(ctx, &claims, reason.NoRole, mappingCommand(&claims))
	}
	return Identity{}, s.refuseSignIn(ctx, &claims, reason.Misconfigured, shell.Command("jeton user delete --local", claims.Principal()))
}

// recordSignIn stores the claims, unless the person is disabled or is a stranger without a role. A known
// person's claims are stored even if they give no role, so that their other sessions lose theirs.
func (s *Service) recordSignIn(ctx context.Context, claims *person.Claims) error {
	state, err := s.Fresh(ctx)
	if err != nil {
		return err
	}
	c := &fsm.SignInPerson{Claims: *claims, Generation: rand.Text()}
	who := Identity{Username: claims.Principal(), Roles: s.directory.rolesOf(state, claims), Realm: realmPeople, Type: TypeToken}
	if len(who.Roles) > 0 {
		c.At = s.now().UnixMilli()
	}
	_, code := state.Try(c)
	if code == fsm.OK {
		s.authorizeOwn(ctx, who, account.ActionAuthenticate)
		code, err = s.proposer.outcomeOf(ctx, c)
	}
	if code == fsm.Full {
		return &ArgumentError{fmt.Sprintf("the cluster remembers %d people, the limit: an administrator can delete those who have left with `jeton user delete`", fsm.MaxPeople)}
	}
	return err
}

// SignInError refuses a person whom the provider has authenticated. Its text is for that person.
type SignInError struct {
	// reason is no_role, account_disabled, or misconfigured if a local user has the person's principal.
	reason string
	claims person.Claims
	// Command lets the person in if an administrator runs it. It is empty if no group or name can be mapped.
	Command string
}

func (e *SignInError) Error() string {
	name := safetext.Line(e.claims.Name)
	switch e.reason {
	case reason.AccountDisabled:
		return "the person " + name + " is disabled in this cluster"
	case reason.Misconfigured:
		return "the person " + name + " cannot sign in, because a local user is named " + e.claims.Principal()
	}
	text := "no role mapping gives " + name + " a role. "
	switch {
	case len(e.claims.Groups) > 0:
		text += "The provider sent the groups " + safetext.Line(strings.Join(e.claims.Groups, ", "))
	case e.claims.GroupsKnown:
		text += "The provider says that they are in no group"
	default:
		text += "The provider sent no claim of groups: check the settings claims.groups and rp.requested_scopes"
	}
	if e.claims.NameUnverified {
		text += ". The provider has not verified the address, so no mapping can match it"
	}
	return text
}

// mappingCommand returns a command that gives the person a role.
func mappingCommand(claims *person.Claims) string {
	const create = "jeton role-mapping create NAME --role ROLE "
	switch {
	case len(claims.Groups) == 1 && isLiteral(claims.Groups[0]):
		return create + "--group " + shell.Quote(claims.Groups[0])
	case len(claims.Groups) > 0:
		return create + "--group GROUP" // the first one may well be that of all employees
	case !claims.NameUnverified && isLiteral(claims.Name):
		return create + "--username " + shell.Quote(claims.Name)
	}
	return ""
}

// isLiteral reports whether a rule with this value matches nothing else. People may choose their names, and
// an administrator must not be handed a command for the name *.
func isLiteral(value string) bool {
	return !strings.ContainsAny(value, `*?\,`) && !strings.HasSuffix(value, "/")
}

func (s *Service) refuseSignIn(ctx context.Context, claims *person.Claims, why, command string) error {
	refusal := &SignInError{why, *claims, command}
	s.audit.refusedSignIn(ctx, claims.Principal(), why, refusal.Error())
	return refusal
}

// AuditRefusedSignIn records a sign-in that has failed before the provider named a person.
func (s *Service) AuditRefusedSignIn(ctx context.Context, why string) {
	s.audit.refusedSignIn(ctx, "", reason.UnknownCredential, why)
}

func (t *auditTrail) refusedSignIn(ctx context.Context, principal, why, failure string) {
	t.record(ctx, audit.AuthenticationFailed, Identity{Username: principal}, func(e *audit.Event) {
		e.Authentication = audit.Authentication{Type: "TOKEN", Failure: failure}
		e.Realm, e.Reason = realmPeople.Name, why
	})
}
