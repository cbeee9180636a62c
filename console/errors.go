package console

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"jeton/auth"
	"jeton/internal/capacity"
	"jeton/internal/text/safetext"
	"jeton/model/account"
	"jeton/store/oauth"
	"jeton/store/tokens"
)

var errNoPage = errors.New("there is no such page")

// refusal is an error that the console has worded itself.
type refusal struct {
	status int
	text   string
}

func (e *refusal) Error() string { return e.text }

// invalid refuses what somebody has entered.
func invalid(text string) error { return &refusal{http.StatusBadRequest, text} }

// absent reports that the object of a form does not exist.
func absent(kind, name string) error {
	return &refusal{http.StatusNotFound, "there is no " + kind + " [" + name + "]. Nothing was changed"}
}

func exists(kind, name string) error { return invalid(kind + " [" + name + "] already exists") }

// replaced reports that somebody else created an object after the console had found its name free.
func replaced(kind, name string) error {
	return &refusal{http.StatusConflict, "somebody else created " + kind + " [" + name + "] at the same moment, and this form has replaced it. Check its settings"}
}

// interrupted is the error of a form that makes several changes and has made some of them.
type interrupted struct {
	before string // what was done
	err    error
	after  string // how to do the rest
}

func (e *interrupted) Error() string { return e.before + " " + e.err.Error() }

func (e *interrupted) Unwrap() error { return e.err }

// outcomeOf returns the error of a change. A change that ran out of time may have happened.
func outcomeOf(err error) error {
	if errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, auth.ErrNoLeader) {
		return errors.Join(err, auth.ErrOutcomeUnknown)
	}
	return err
}

// explain returns the status and the text for an error. An unexpected error is only logged: its
// text may reveal internals.
func (c *console) explain(ctx context.Context, err error) (status int, text string) {
	if e, ok := errors.AsType[*interrupted](err); ok {
		status, text = c.explain(ctx, outcomeOf(e.err))
		return status, e.before + " " + text + " " + e.after
	}
	if e, ok := errors.AsType[*refusal](err); ok {
		return e.status, sentence(e)
	}
	switch {
	case errors.Is(err, errNoPage):
		return http.StatusNotFound, sentence(err)
	case errors.Is(err, errForm):
		return http.StatusForbidden, "This form was not sent from the page that you are signed in to. Nothing was changed. Go back, reload the page and try again."
	case errors.Is(err, auth.ErrOutcomeUnknown):
		return http.StatusInternalServerError, "It is not known whether that has happened: the cluster did not confirm it in time. Look at the list before you try again."
	case errors.Is(err, auth.ErrNoLeader), errors.Is(err, context.DeadlineExceeded):
		return http.StatusServiceUnavailable, "This node cannot reach a leader, so it can check no session and change nothing. Try again in a moment. If that does not help, /readyz at this node says which nodes do not answer."
	case errors.Is(err, auth.ErrOverloaded), errors.Is(err, auth.ErrNotMember), as[*capacity.DiskError](err) != nil, as[*capacity.MemoryError](err) != nil:
		return http.StatusServiceUnavailable, sentence(err)
	case errors.Is(err, auth.ErrPreconditionFailed):
		return http.StatusConflict, "Somebody else made a change at the same moment, so yours was not saved. Compare the page with what you entered, and send the form again."
	case errors.Is(err, auth.ErrTooLarge):
		return http.StatusRequestEntityTooLarge, sentence(err)
	case as[*auth.AuthenticationError](err) != nil: // revoked while the form was carried out
		return http.StatusUnauthorized, "Your session has ended. Sign in, and try again."
	}
	if failed := as[*auth.FetchError](err); failed != nil {
		return http.StatusConflict, sentence(failed) // a proxy might replace the page of a 502
	}
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return http.StatusRequestEntityTooLarge, "The form is too large. Nothing was changed. Enter shorter texts, or select less at once."
	}
	if denied, ok := errors.AsType[*auth.PermissionError](err); ok {
		text := "You may not do that."
		if denied.Outside != "" {
			text += " Your identity is limited: " + safetext.Redact(denied.Outside) + "."
		}
		if len(denied.GrantedBy) > 0 {
			text += " It takes one of the cluster privileges " + strings.Join(denied.GrantedBy, ", ") + "."
		}
		return http.StatusForbidden, text
	}
	if refused, ok := errors.AsType[*oauth.GrantError](err); ok { // its code is for OAuth clients
		return http.StatusBadRequest, sentence(errors.New(refused.Description))
	}
	if known := badRequest(err); known != nil {
		return http.StatusBadRequest, sentence(known)
	}
	c.Logger.ErrorContext(ctx, "internal error", "error", err)
	return http.StatusInternalServerError, "An internal error occurred. The log of this node has the details."
}

// badRequest returns the part of the error that is written for the caller, or nil.
func badRequest(err error) error {
	for _, find := range []func(error) error{
		as[*auth.ValidationError], as[*auth.ArgumentError], as[*auth.TokenNameError], as[*auth.EmptyPathError],
		as[*auth.UnknownAccountError], as[*tokens.TokenUnknownError], as[*tokens.TokenExistsError], as[*auth.TLSRequiredError],
		as[*auth.UpgradeError], as[*account.DescriptorError], as[*auth.NotFoundError], as[*auth.NameInFileError],
	} {
		if known := find(err); known != nil {
			return known
		}
	}
	return nil
}

func as[E error](err error) error {
	if known, ok := errors.AsType[E](err); ok {
		return known
	}
	return nil
}

// sentence returns the error's text as a sentence, without the credentials that it may quote.
func sentence(err error) string {
	text := safetext.Redact(err.Error())
	return strings.ToUpper(text[:1]) + strings.TrimSuffix(text[1:], ".") + "."
}
