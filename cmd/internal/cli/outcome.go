package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"slices"
	"sync/atomic"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/internal/codes"
)

// Outcome is an exit code of --detailed-exit-codes. None is 2, with which Go ends a panic.
type Outcome int

const (
	NotFound    Outcome = 3
	Denied      Outcome = 4 // the credential is refused, or lacks the privilege
	Conflict    Outcome = 5 // the record exists already, or a condition has failed
	Unavailable Outcome = 6
	Uncertain   Outcome = 7 // the outcome is unknown or partial
	No          Outcome = 8 // the command has worked, and its answer is no
)

// Error makes an Outcome a target for errors.Is.
func (o Outcome) Error() string { return fmt.Sprintf("exit code %d", int(o)) }

// Errorf is fmt.Errorf for a failure with this outcome, where the errors of package client do not say it.
func (o Outcome) Errorf(format string, a ...any) error {
	return &outcomeError{fmt.Errorf(format, a...), o}
}

type outcomeError struct {
	error
	outcome Outcome
}

func (e *outcomeError) Is(target error) bool { return target == e.outcome }

func (e *outcomeError) Unwrap() error { return e.error }

// outcomes maps errors to exit codes. The first row that matches applies, so that NotFound, which a script may
// tolerate, never hides a worse failure.
var outcomes = []struct {
	outcome Outcome
	errors  []error
	codes   []codes.Code
}{
	{Uncertain, []error{jetonclient.ErrOutcomeUnknown}, nil},
	{Denied, []error{jetonclient.ErrUnauthenticated, jetonclient.ErrForbidden, ErrEmptyCredential, ErrNeedsSignIn, ErrOtherCluster}, []codes.Code{codes.Forbidden}},
	{Unavailable, []error{jetonclient.ErrUnavailable}, nil},
	{Conflict, []error{jetonclient.ErrExists, jetonclient.ErrConflict}, []codes.Code{codes.DuplicateURL, codes.LeftoverTokens}},
	{NotFound, []error{jetonclient.ErrNotFound}, []codes.Code{codes.UnknownIssuer, codes.UnknownUser}},
	{No, nil, nil},
}

// codeOf returns the detailed exit code of a failure that has changed nothing.
func codeOf(err error) int {
	is := func(target error) bool { return errors.Is(err, target) }
	has := func(code codes.Code) bool { return HasCode(err, code) }
	for _, row := range outcomes {
		if is(row.outcome) || slices.ContainsFunc(row.errors, is) || slices.ContainsFunc(row.codes, has) {
			return int(row.outcome)
		}
	}
	if IsStatus(err, http.StatusConflict) { // the change is impossible in the cluster's present state
		return int(Conflict)
	}
	return exitFailed
}

// progress is what a command's error does not say about its outcome. A command can send several requests at the
// same time.
type progress struct {
	changed atomic.Bool // the cluster has or may have changed, so a failure is a partial outcome
	sent    atomic.Bool // a request with the context of MayChange was sent
	partial atomic.Bool // a warning has said that the answer or the change is incomplete
	limited atomic.Bool // the answer is all that was asked for, but says that there is more
	no      atomic.Bool
}

// OfferDetailedExitCodes adds the flag to all commands below root.
func (p *Program) OfferDetailedExitCodes(root *cobra.Command) {
	root.PersistentFlags().BoolVar(&p.detailed, "detailed-exit-codes", false,
		"exit with 3 if something does not exist, 4 if you are refused, 5 for a conflict, 6 if the cluster is unavailable, 7 if the outcome is unknown or partial, 8 if the answer is no")
}

// MarkPartial makes a command fail, as Uncertain, that has warned about an incomplete answer or change. The command
// still prints what it has.
func (p *Program) MarkPartial() {
	if p.progress != nil {
		p.progress.partial.Store(true)
	}
}

// Partialf is Notef and MarkPartial.
func (p *Program) Partialf(format string, a ...any) {
	p.Notef(format, a...)
	p.MarkPartial()
}

// IsPartial reports whether the command, or a node's response to a read, has warned about an incomplete answer.
func (p *Program) IsPartial() bool { return p.progress != nil && p.progress.partial.Load() }

// MarkLimited makes Uncertain the outcome of a command that exits with 0 unless exit codes are detailed. It is for
// an answer that ends at a limit or at the user's privileges, and for a record that is shown without some of its context.
func (p *Program) MarkLimited() {
	if p.progress != nil {
		p.progress.limited.Store(true)
	}
}

// MarkNo makes a command fail, as No, whose output says why.
func (p *Program) MarkNo() {
	if p.progress != nil {
		p.progress.no.Store(true)
	}
}

// exitCode returns the exit code of a command that has ended with err, which may be nil.
func (p *Program) exitCode(err error) int {
	switch {
	case !p.detailed && (err != nil || p.IsPartial() || p.progress.no.Load()):
		return exitFailed
	case !p.detailed:
		return exitOK
	case err == nil && p.progress.no.Load(): // what the answer lacks could not make it a yes
		return int(No)
	case p.IsPartial(), p.progress.limited.Load(), p.pending.list() != nil, err != nil && p.progress.changed.Load():
		return int(Uncertain)
	case err == nil:
		return exitOK
	}
	code := codeOf(err)
	if refused := code != exitFailed && code != int(Unavailable); p.progress.sent.Load() && !refused {
		return int(Uncertain)
	}
	return code
}

// MarkChanged records that the command has changed the cluster, or may have. A client does that itself, except for
// a request with the context of MayNotChange.
func (c *Client) MarkChanged() {
	if c.progress != nil {
		c.progress.changed.Store(true)
	}
}

type mayNotChangeKey struct{}

// MayNotChange returns a context for a request of which only the response says whether it has changed anything.
func MayNotChange(ctx context.Context) context.Context {
	return context.WithValue(ctx, mayNotChangeKey{}, true)
}

// MayChange returns a context for a change that is safe to retry. Package client treats such a request like a read,
// so its error does not say whether the request was sent.
func (p *Program) MayChange(ctx context.Context) context.Context {
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() {
		if p.progress != nil {
			p.progress.sent.Store(true)
		}
	}})
}

// recordProgress notes what a response means for the command's outcome.
func (c *Client) recordProgress(req *http.Request, response *http.Response) {
	_, repeatable := req.Header["Idempotency-Key"] // such a request only reads, unless it has the context of MayChange
	switch {
	case c.progress == nil:
	case response.Header.Get("X-Jeton-Namesake") != "": // the warning names the nodes whose files may still give access
		c.progress.partial.Store(true)
	case response.StatusCode/100 != 2:
	case req.Method == http.MethodGet || req.Method == http.MethodHead:
		if response.Header.Get("X-Jeton-Warning") != "" { // such as the warning that a node has not reported its uses
			c.progress.partial.Store(true)
		}
	case !repeatable && req.Context().Value(mayNotChangeKey{}) == nil:
		c.MarkChanged()
	}
}
