package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	jetonclient "jeton/client"
	"jeton/cmd/internal/apply"
	"jeton/cmd/internal/cli"
	"jeton/internal/codes"
	"jeton/model/resource"
)

// configAPI is the cluster as package apply needs it.
type configAPI struct{ client *cli.Client }

func newConfigAPI(c *cli.Client) configAPI {
	if t, ok := c.HTTP.Transport.(*http.Transport); ok {
		t.MaxIdleConns, t.MaxIdleConnsPerHost = apply.Width, apply.Width
	}
	return configAPI{c}
}

// Config implements apply.Cluster.
func (a configAPI) Config(ctx context.Context) (jetonclient.Configuration, error) {
	config, err := a.client.API.Configuration(cli.Streaming(ctx))
	return config, a.client.ExplainedStream(err, len(config.Records) > 0)
}

// Check implements apply.Cluster.
func (a configAPI) Check(ctx context.Context, changes []jetonclient.Record) ([]jetonclient.CheckedChange, error) {
	checked, err := a.client.API.CheckChanges(ctx, changes)
	for i, change := range checked {
		switch code := codes.Code(change.Code); {
		case code == codes.UnknownField, code == codes.UnknownKind: // the files have only what this release knows
			checked[i].Error += "; " + cli.UpgradeAdvice
		case code == codes.LeftoverTokens && i < len(changes):
			checked[i].Error += "; " + a.client.LeftoverAdvice(changes[i].Name)
		}
	}
	return checked, markBusy(a.client.Explained(err))
}

// Do implements apply.Cluster.
func (a configAPI) Do(ctx context.Context, s apply.Step) error {
	err := a.client.Explained(send(ctx, a.client.API, s))
	if cli.IsStatus(err, http.StatusPreconditionFailed) {
		// The step counts as done if somebody else has made the same change, which may not hold everywhere yet.
		return cmp.Or(a.confirm(ctx, apply.Revocations(s.ID)), apply.ErrConflict)
	}
	return markOutcome(err)
}

// Revoke implements apply.Cluster.
func (a configAPI) Revoke(ctx context.Context, names []string) (finished int, err error) {
	found, err := a.client.RevokeBatch(ctx, names)
	return len(found), markOutcome(a.client.Explained(err))
}

func (a configAPI) confirm(ctx context.Context, r jetonclient.Revocations) error {
	return markBusy(a.client.Confirm(ctx, r))
}

// markOutcome marks the error of a change that may have been made, or that can be retried.
func markOutcome(err error) error {
	if mayHaveHappened(err) {
		return &apply.UnknownError{Err: err}
	}
	return markBusy(err)
}

// markBusy marks a 503 that has changed nothing. That of a proxy does not say so.
func markBusy(err error) error {
	if cli.IsStatus(err, http.StatusServiceUnavailable) && errors.Is(err, jetonclient.ErrUnavailable) {
		return &apply.BusyError{Err: err}
	}
	return err
}

// mayHaveHappened reports whether a change may have been made in spite of its error.
func mayHaveHappened(err error) bool {
	if status := cli.Status(err); status != 0 {
		return status >= http.StatusInternalServerError && status != http.StatusServiceUnavailable
	}
	return errors.Is(err, cli.ErrNotExpected) || errors.Is(err, jetonclient.ErrOutcomeUnknown)
}

func send(ctx context.Context, api *jetonclient.Client, s apply.Step) error {
	kind := jetonclient.RoleKind
	if row := resource.Find(s.Kind); row != nil {
		kind = jetonclient.Kind{Name: row.Name, Path: row.Path}
	}
	condition := jetonclient.Condition{IfMatch: s.ETag}
	if s.Action == apply.Create {
		condition = jetonclient.Condition{IfAbsent: true}
	} else if s.ETag == "" { // the change would have no condition
		return fmt.Errorf("the node gave no ETag for %s", s.ID)
	}
	if s.Action == apply.Delete {
		return api.DeleteRecord(ctx, kind, s.Name, jetonclient.DeleteOptions{Condition: condition})
	}
	_, err := api.PutRecord(ctx, kind, s.Name, s.Body, condition)
	return err
}
