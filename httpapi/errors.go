package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/internal/capacity"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/ops"
	"jeton/protect/fleet"
	"jeton/store/oauth"
	"jeton/store/query"
	"jeton/store/tokens"
)

// errorTable maps the domain's errors to Elasticsearch's. The first row that matches an error,
// or an error that it wraps, applies.
//
// A 503 means that nothing was changed: the official clients automatically retry it on another
// node. An unknown outcome is therefore a 500, with a type of its own.
var errorTable = []errorRow{
	forError(func(_ *request, e *fault) *fault { return e }),
	forError(restoreUnknown), // before what it wraps
	forError(restoreUnconfirmed),
	forSentinel(auth.ErrOutcomeUnknown, outcomeUnknown),
	forError(func(r *request, e *auth.NotReadyError) *fault {
		return unavailable("master_not_discovered_exception")(r, e)
	}),
	forSentinel(auth.ErrNoLeader, unavailable("master_not_discovered_exception")),
	forSentinel(auth.ErrOverloaded, unavailable("es_rejected_execution_exception")),
	forError(func(r *request, e *capacity.DiskError) *fault { return unavailable("cluster_block_exception")(r, e) }),
	forError(func(r *request, e *capacity.MemoryError) *fault { return unavailable("cluster_block_exception")(r, e) }),
	forSentinel(auth.ErrNotMember, unavailable("node_closed_exception")),
	forError(func(_ *request, e *auth.UpgradeError) *fault { return conflict(e) }),
	forSentinel(auth.ErrUpgradeFirst, func(_ *request, err error) *fault { return conflict(err) }),
	forSentinel(oauth.ErrTokensDisabled, tokensDisabled),
	forSentinel(oauth.ErrServiceAccountGrant, refusedToken),
	forSentinel(oauth.ErrNothingToInvalidate, refusedToken),
	forError(unauthenticated), // before what it may wrap
	forError(grantFault),
	forError(tlsRequired),
	forError(tokenUnknown),
	forError(recordNotFound),
	forError(unauthorized),
	forError(func(_ *request, e *auth.ArgumentError) *fault { return illegalArgument("%s", e.Reason) }),
	forError(func(_ *request, e *auth.ValidationError) *fault { return validationFailed(e.Reasons...) }),
	forError(badDescriptor),
	forError(badQuery),
	forSentinel(auth.ErrTooLarge, func(_ *request, err error) *fault {
		return &fault{status: http.StatusRequestEntityTooLarge, kind: "content_too_long_exception", reason: err.Error()}
	}),
	forError(func(r *request, e *auth.TokenNameError) *fault {
		f := validationFailed(e.Error())
		if r.route != nil && r.route.bareNameError {
			f = illegalArgument("%s", e.Error())
		}
		if strings.Contains(e.Name, "*") {
			f.code = codes.TokenNamePattern
		}
		return f
	}),
	forError(func(_ *request, e *auth.EmptyPathError) *fault { return validationFailed(e.Error()) }),
	forError(func(_ *request, e *auth.UnknownAccountError) *fault { return illegalArgument("%s", e.Error()) }),
	forError(tokenExists),
	forError(func(_ *request, e *auth.NameInFileError) *fault { return conflict(e) }),
	forError(func(_ *request, e *tokens.EarlyRenewalError) *fault { return conflict(e) }),
	forSentinel(auth.ErrPreconditionFailed, func(_ *request, err error) *fault {
		return &fault{status: http.StatusPreconditionFailed, kind: "version_conflict_engine_exception", reason: err.Error()}
	}),
	forError(func(_ *request, e *ops.NodeError) *fault {
		row, ok := nodeErrors[e.Kind]
		if !ok {
			return internalError()
		}
		return &fault{status: row.status, kind: row.kind, reason: e.Reason}
	}),
	forError(func(_ *request, e *peer.Refusal) *fault { return conflict(e) }),
	forError(func(_ *request, e *fleet.Refusal) *fault { return conflict(e) }),
	forSentinel(context.DeadlineExceeded, deadlineExceeded),
}

var nodeErrors = map[ops.NodeErrorKind]struct {
	status int
	kind   string
}{
	ops.NodeUnknown:  {http.StatusNotFound, "resource_not_found_exception"},
	ops.NodeConflict: {http.StatusConflict, "status_exception"},
	ops.NodeInvalid:  {http.StatusBadRequest, "illegal_argument_exception"},
	ops.NodeDenied:   {http.StatusForbidden, "security_exception"},
}

const (
	// A version conflict names an index and its id. Clients only show them; Jeton
	// has no index.
	securityIndex     = ".security-7"
	securityIndexUUID = "amV0b25fc2VjdXJpdHlfXw"
)

// errorRow returns nil for an error that it does not match.
type errorRow func(*request, error) *fault

func forError[E error](describe func(*request, E) *fault) errorRow {
	return func(r *request, err error) *fault {
		e, ok := errors.AsType[E](err)
		if !ok {
			return nil
		}
		return describe(r, e)
	}
}

func forSentinel(sentinel error, describe func(*request, error) *fault) errorRow {
	return func(r *request, err error) *fault {
		if !errors.Is(err, sentinel) {
			return nil
		}
		// Only the sentinel's text: an error that wraps it may reveal internals.
		return describe(r, sentinel)
	}
}

// describe returns the response for an error. known is false if no row matches; the error's text
// must then only go to the log.
func describe(r *request, err error) (f *fault, known bool) {
	for _, row := range errorTable {
		if f := row(r, err); f != nil {
			f = r.redactFault(f)
			f.code = cmp.Or(f.code, codes.Of(err))
			return f, true
		}
	}
	return internalError(), false
}

// conflict refuses a change that is impossible in the cluster's present state. Repeating it does
// not help.
func conflict(err error) *fault {
	return &fault{status: http.StatusConflict, kind: "status_exception", reason: err.Error()}
}

func internalError() *fault {
	return &fault{
		status: http.StatusInternalServerError,
		kind:   "exception",
		reason: "an internal error occurred; the log of this node has the details",
	}
}

func unavailable(kind string) func(*request, error) *fault {
	return func(_ *request, err error) *fault {
		return &fault{status: http.StatusServiceUnavailable, kind: kind, reason: err.Error()}
	}
}

func outcomeUnknown(r *request, err error) *fault {
	reason := err.Error() + ": it may or may not have happened"
	if r.route != nil && r.route.findOut != "" {
		reason += ". To find out, " + r.route.findOut
		if !slices.Contains([]string{findCreated, findGranted, findRenewed, findJoinTokens}, r.route.findOut) {
			reason += ". Whatever that shows, a node may still use the previous state until this request succeeds: send it again"
		}
	}
	return &fault{status: http.StatusInternalServerError, kind: "outcome_unknown_exception", reason: reason}
}

// deadlineExceeded handles a deadline that the domain has not turned into an error of its own.
// The outcome is known only if the request changes nothing.
func deadlineExceeded(r *request, _ error) *fault {
	if r.changing() {
		return outcomeUnknown(r, auth.ErrOutcomeUnknown)
	}
	return &fault{
		status: http.StatusServiceUnavailable,
		kind:   "timeout_exception",
		reason: "the request's deadline passed before there was an answer; nothing was changed: retry, or give it a longer [timeout]",
	}
}

// validationFailed lists everything that is wrong with a request, numbered.
func validationFailed(texts ...string) *fault {
	reason := "Validation Failed: "
	for i, text := range texts {
		reason += fmt.Sprintf("%d: %s;", i+1, text)
	}
	return &fault{status: http.StatusBadRequest, kind: "action_request_validation_exception", reason: reason}
}

// unparsable refuses a body that does not have the expected form.
func unparsable(reason string) *fault {
	return &fault{status: http.StatusBadRequest, kind: "parse_exception", reason: reason}
}

func badDescriptor(_ *request, e *account.DescriptorError) *fault {
	switch {
	case e.Validation:
		return validationFailed(e.Reason)
	case e.Argument:
		return illegalArgument("%s", e.Reason)
	default:
		return unparsable(e.Reason)
	}
}

func badQuery(_ *request, e *query.Error) *fault {
	if e.Validation {
		return validationFailed(e.Reason)
	}
	f := illegalArgument("%s", e.Reason)
	if e.Syntax {
		f.kind = "x_content_parse_exception"
	}
	return f
}

func tokenExists(_ *request, e *tokens.TokenExistsError) *fault {
	return &fault{
		status: http.StatusConflict,
		kind:   "version_conflict_engine_exception",
		reason: fmt.Sprintf("[service_account_token-%s/%s]: version conflict, document already exists (current version [1])", e.Principal, e.Name),
		extra:  object{{"index_uuid", securityIndexUUID}, {"shard", "0"}, {"index", securityIndex}},
	}
}

func unauthenticated(r *request, e *auth.AuthenticationError) *fault {
	f := &fault{status: http.StatusUnauthorized, kind: "security_exception", reason: e.Error(), challenges: r.challenges}
	switch {
	case e.Kind == auth.TokenExpired && e.Reason != "":
		f.challenges = []string{`Bearer realm="security", error="invalid_token"`}
	case e.Kind == auth.TokenExpired:
		f.challenges = []string{expiredChallenge}
	case e.Kind == auth.BadJWT:
		f.challenges = []string{jwtChallenge(e.Reason)}
	case e.Kind == auth.NotTried:
		f.cause = &fault{kind: "exception", reason: e.Cause.Error()}
		f.root = f.cause
	case e.Kind == auth.BadServiceToken, e.Kind == auth.BadScheme:
	case e.Kind == auth.BadBearer:
		f.extra = object{{"additional_unsuccessful_credentials", "oauth2 token: invalid token"}}
	case e.Kind == auth.BadAPIKey:
		f.extra = object{{"additional_unsuccessful_credentials", "API key: there are no API keys here"}}
	case e.Action != "":
		f.reason += fmt.Sprintf(" for action [%s]", e.Action)
	default:
		f.reason += fmt.Sprintf(" for REST request [%s]", r.uri)
	}
	return f
}

func unauthorized(r *request, e *auth.PermissionError) *fault {
	caller := callerText(r, e.Caller)
	details := url.Values{"caller": {e.Caller.Username}}
	reason := fmt.Sprintf("action [%s] is unauthorized for %s%s", e.Action, caller, rolesText(e, details))
	switch {
	case e.RunAs != "":
		reason += fmt.Sprintf(", because %s is unauthorized to run as [%s]", caller, e.RunAs)
	case e.Outside != "":
		reason += ", because " + e.Outside
		details.Set("because", e.Outside)
	case len(e.GrantedBy) > 0:
		reason += fmt.Sprintf(", this action is granted by the cluster privileges [%s]", strings.Join(e.GrantedBy, ","))
		details.Set("privileges", strings.Join(e.GrantedBy, ","))
	}
	return &fault{status: http.StatusForbidden, kind: "security_exception", reason: reason, code: codes.Forbidden, details: details}
}

// callerText names the caller, and the user that the caller runs as.
func callerText(r *request, who auth.Identity) string {
	switch {
	case who.RunBy != nil:
		return fmt.Sprintf("user [%s] run as [%s]", who.RunBy.Username, who.Username)
	case who.ServiceAccount && !r.media.legacy():
		return fmt.Sprintf("service account [%s]", who.Username)
	default:
		return fmt.Sprintf("user [%s]", who.Username)
	}
}

// rolesText lists the roles that exist, then those that do not. It lists none for service
// accounts. It also adds the lists to details.
func rolesText(e *auth.PermissionError, details url.Values) string {
	if e.Caller.ServiceAccount {
		return ""
	}
	effective := slices.DeleteFunc(slices.Sorted(slices.Values(e.Caller.Roles)), func(name string) bool {
		return slices.Contains(e.MissingRoles, name)
	})
	text := fmt.Sprintf(" with effective roles [%s]", strings.Join(effective, ","))
	details.Set("roles", strings.Join(effective, ","))
	if len(e.MissingRoles) > 0 {
		missing := slices.Sorted(slices.Values(e.MissingRoles))
		text += fmt.Sprintf(" (assigned roles [%s] were not found)", strings.Join(missing, ","))
		details.Set("undefined_roles", strings.Join(missing, ","))
	}
	return text
}
