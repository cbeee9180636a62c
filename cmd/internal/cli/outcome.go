package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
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
}{
	{Uncertain, []error{jetonclient.ErrOutcomeUnknown}},
	{Denied, []error{jetonclient.ErrUnauthenticated, jetonclient.ErrForbidden, ErrEmptyCredential, ErrNeedsSignIn, ErrOtherCluster}},
	{Unavailable, []error{jetonclient.ErrUnavailable}},
	{Conflict, []error{jetonclient.ErrExists, jetonclient.ErrConflict}},
	{NotFound, []error{jetonclient.ErrNotFound}},
	{No, nil},
}

func outcomeOf(err error) Outcome {
	for _, row := range outcomes {
		for _, target := range append([]error{row.outcome}, row.errors...) {
			if errors.Is(err, target) {
				return row.outcome
			}
		}
	}
	if IsStatus(err, http.StatusConflict) { // the change is impossible in the cluster's present state
		return Conflict
	}
	return exitFailed
}

// progress is what a command's error does not say about its outcome.
type progress struct {
	detailed bool // --detailed-exit-codes was given

	changed, partial, no atomic.Bool // a command can send several requests at the same time
}

// OfferDetailedExitCodes adds the flag to all commands below root.
func (p *Program) OfferDetailedExitCodes(root *cobra.Command) {
	p.progress = new(progress)
	root.PersistentFlags().BoolVar(&p.progress.detailed, "detailed-exit-codes", false,
		"exit with 3 if something does not exist, 4 if you are refused, 5 for a conflict, 6 if the cluster is unavailable, 7 if the outcome is unknown or partial, 8 if the answer is no")
}

// Partialf is Notef for a warning that the command's answer or change is incomplete.
func (p *Program) Partialf(format string, a ...any) {
	p.Notef(format, a...)
	p.Conclude(Uncertain)
}

// Conclude sets Uncertain or No as the outcome of a command that exits with 0 unless exit codes are detailed.
func (p *Program) Conclude(o Outcome) {
	switch {
	case p.progress == nil:
	case o == No:
		p.progress.no.Store(true)
	default:
		p.progress.partial.Store(true)
	}
}

// exitCode returns the exit code of a command that has ended with err, which may be nil.
func (p *Program) exitCode(err error) int {
	g := p.progress
	switch detailed := g != nil && g.detailed; {
	case !detailed && err == nil:
		return exitOK
	case !detailed:
		return exitFailed
	case err == nil && g.no.Load(): // what the answer lacks could not make it a yes
		return int(No)
	case g.partial.Load(), p.pending.list() != nil, err != nil && g.changed.Load():
		return int(Uncertain)
	case err == nil:
		return exitOK
	}
	return int(outcomeOf(err))
}

type progressKey struct{} // its value is a *progress, which may be nil

// MayNotChange returns a context for a request that can succeed without changing anything. If the response says
// that something has changed, pass the original context to RecordChange.
func MayNotChange(ctx context.Context) context.Context {
	return context.WithValue(ctx, progressKey{}, (*progress)(nil))
}

// RecordChange records that the command has changed the cluster, so that a later failure is a partial outcome.
func RecordChange(ctx context.Context) {
	if g, _ := ctx.Value(progressKey{}).(*progress); g != nil {
		g.changed.Store(true)
	}
}

// isChange reports whether a request changes the cluster. Package client gives a POST that only reads an
// Idempotency-Key.
func isChange(req *http.Request) bool {
	_, reads := req.Header["Idempotency-Key"]
	return req.Method != http.MethodGet && req.Method != http.MethodHead && !reads
}
