package apply

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"jeton/client"
	"jeton/internal/codes"
	"jeton/model/trust"
)

// Cluster is the API of a cluster.
type Cluster interface {
	// Config returns the records that the caller may see.
	Config(ctx context.Context) (client.Configuration, error)
	// Check says what would happen to each change, and changes nothing.
	Check(ctx context.Context, changes []client.Record) ([]client.CheckedChange, error)
	// Do sends one step that is not about a token. It is called concurrently. The error is ErrConflict if the record is
	// not the planned one, and an *UnknownError if the change may have been made. Like
	// Check, it may return a *BusyError.
	Do(ctx context.Context, s Step) error
	// Revoke revokes up to client.MaxRevokedTokens tokens, and returns how many it has finished. A token that
	// is already gone counts as finished. The errors are those of Do.
	Revoke(ctx context.Context, names []string) (finished int, err error)
}

// ErrConflict refuses a step that would overwrite another change.
var ErrConflict = errors.New("somebody else changed it after the plan was made")

// BusyError is a node's response that it has done nothing, and that the request may succeed later.
type BusyError struct{ Err error }

func (e *BusyError) Error() string { return e.Err.Error() }

// UnknownError is the error of a step that may have been done.
type UnknownError struct{ Err error }

func (e *UnknownError) Error() string { return e.Err.Error() }

// Options change what Prepare plans.
type Options struct {
	Prune bool // see NewPlan
	// Found is where the files came from. What was skipped there can prevent pruning.
	Found Found
	// CompareOnly is for a plan that will not be run. It may have steps that the caller is not allowed.
	CompareOnly bool
	// SimilarRole returns the role that a missing one may be a misspelling of, or "". It may be nil.
	SimilarRole func(missing string) string
}

func (o Options) suggestRole(missing string) string {
	if o.SimilarRole != nil {
		if meant := o.SimilarRole(missing); meant != "" {
			return "; did you mean " + meant + "?"
		}
	}
	return ""
}

// Prepare returns a plan whose steps the cluster would accept. It changes nothing. The error is
// Problems if the cluster would refuse some steps.
func Prepare(ctx context.Context, c Cluster, w *Wanted, o Options) (*Plan, error) {
	if o.Prune && len(w.empty) > 0 {
		return nil, w.empty
	}
	actual, err := c.Config(ctx)
	if err != nil {
		return nil, err
	}
	draft := NewPlan(w, actual, o.Prune)
	if err := w.checkPruning(draft, o.Found); err != nil {
		return nil, err
	}
	checked, err := check(ctx, c, draft.Steps)
	if err != nil {
		return nil, err
	}
	limitIssuers(actual, draft.Steps, checked)
	// The cluster has added defaults, such as the URL of a preset. Records that seemed to differ
	// may now be equal.
	w = &Wanted{records: maps.Clone(w.records), pruned: w.pruned}
	for id, result := range checked {
		if want, ok := w.records[id]; ok && result.Body != nil {
			want.stored = result.Body
			w.records[id] = want
		}
	}
	p := NewPlan(w, actual, o.Prune)
	return p, p.annotate(w, checked, o).err()
}

// limitIssuers refuses the issuers above the cluster's limit. A node counts only those of one request.
func limitIssuers(actual client.Configuration, steps []Step, checked map[ID]client.CheckedChange) {
	issuers := 0
	for _, r := range actual.Records {
		if r.Kind == Issuer {
			issuers++
		}
	}
	for _, s := range steps {
		if s.Kind != Issuer || s.Action != Create {
			continue
		}
		if issuers++; issuers > trust.MaxIssuers {
			checked[s.ID] = client.CheckedChange{Error: fmt.Sprintf("the cluster would have %d issuers, and the limit is %d", issuers, trust.MaxIssuers)}
		}
	}
}

// Complete adds the cluster's objections to the errors of Read, so that one run shows both. If the
// cluster does not respond, there are none.
func (ps Problems) Complete(ctx context.Context, c Cluster, w *Wanted, o Options) error {
	if len(w.records) == 0 {
		return ps
	}
	o.Prune = false // records are missing
	_, err := Prepare(ctx, c, w, o)
	more, _ := errors.AsType[Problems](err)
	return append(ps, more...).err()
}

// annotate adds the cluster's warnings and the tokens of deleted accounts to the plan, and returns
// what prevents it.
func (p *Plan) annotate(w *Wanted, checked map[ID]client.CheckedChange, o Options) Problems {
	var tokens []Step
	problems, missing := p.problems, 0
	for _, s := range p.Steps {
		result, want := checked[s.ID], w.records[s.ID]
		if !o.CompareOnly && result.Error == "" && result.Denied != "" {
			result.Error, result.Code = result.Denied, string(codes.Forbidden)
		}
		switch {
		case result.Error != "" && s.Action == Delete:
			problems = append(problems, Problem{At: w.records[ID{Account, s.account()}].at, Text: fmt.Sprintf("%s cannot be deleted: %s", s.ID, result.Error), Code: codes.Code(result.Code)})
		case result.Error != "":
			problems = append(problems, Problem{At: want.about(result.Error), Text: fmt.Sprintf("%s: %s", s.ID, result.Error), Code: codes.Code(result.Code)})
		case s.Action == Delete && s.ID == ID{Account, p.caller} && !o.CompareOnly:
			problems = append(problems, Problem{Text: fmt.Sprintf("--prune would delete %s, which you are signed in as: add it to the files", s.ID)})
		}
		p.CutsOffRecentCaller = p.CutsOffRecentCaller || result.CutsOffRecentCaller
		for _, warning := range result.Warnings {
			p.warn(want.about(warning), "%s: %s", s.ID, warning)
		}
		for _, role := range result.MissingRoles {
			if _, wanted := w.records[ID{Role, role}]; !wanted && missing < maxProblems {
				missing++
				p.warn(want.about("["+role+"]"), "%s: role %s does not exist%s", s.ID, role, o.suggestRole(role))
			}
		}
		for _, account := range result.MissingAccounts {
			if _, wanted := w.records[ID{Account, account}]; !wanted && missing < maxProblems {
				missing++
				p.warn(want.about("["+account+"]"), "%s: account %s does not exist", s.ID, account)
			}
		}
		for _, token := range result.Tokens {
			tokens = append(tokens, Step{Action: Delete, ID: ID{Token, s.Name + "/" + token}})
		}
	}
	p.Steps = append(p.Steps, tokens...)
	p.sort()
	return problems
}

// about returns the position that a message of the cluster is about.
func (w wanted) about(message string) Position {
	if w.node == nil {
		return w.at
	}
	return Position{w.at.File, lineAbout(message, w.node, w.at.Line)}
}

// Limits of one request, below those of a node.
const (
	batchChanges = 500
	batchBytes   = 256 << 10
)

// check asks the cluster about the steps. A record is checked against those that it needs as
// they will be, so their steps precede it in the same request.
func check(ctx context.Context, c Cluster, steps []Step) (map[ID]client.CheckedChange, error) {
	puts := map[ID]Step{}
	for _, s := range steps {
		if s.Action != Delete {
			puts[s.ID] = s
		}
	}
	checked := make(map[ID]client.CheckedChange, len(steps))
	for len(steps) > 0 {
		var batch []client.Record
		size, added := 0, map[ID]bool{}
		var add func(s Step)
		add = func(s Step) {
			for _, id := range needs(s.ID, s.Body) {
				if needed, changes := puts[id]; changes && !added[id] {
					add(needed)
				}
			}
			batch = append(batch, client.Record{Kind: s.Kind, Name: s.Name, Body: s.Body})
			size, added[s.ID] = size+len(s.Name)+len(s.Body), true
		}
		for ; len(steps) > 0 && len(batch) < batchChanges && (size == 0 || size+len(steps[0].Body) < batchBytes); steps = steps[1:] {
			add(steps[0])
		}
		var results []client.CheckedChange
		err := untilAccepted(ctx, func() (err error) {
			results, err = c.Check(ctx, batch)
			return err
		})
		if err != nil {
			return nil, err
		}
		if len(results) != len(batch) {
			return nil, fmt.Errorf("the node has checked %d changes instead of %d", len(results), len(batch))
		}
		for i, result := range results {
			checked[idOf(batch[i])] = result
		}
	}
	return checked, nil
}
