package apply

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	jetonclient "jeton/client"
	"jeton/httpapi/response"
	"jeton/internal/apply"
	"jeton/internal/cli"
	"jeton/internal/cli/record"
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
func (a configAPI) Config(ctx context.Context) (config response.Config, err error) {
	get := cli.Request{Method: http.MethodGet, Path: cli.ConfigURL}
	err = a.client.ReadList(ctx, get, "records", map[string]any{"account": &config.Account}, func(r *cli.JSONReader) error {
		return cli.ReadElements(r, func(record response.Record) error {
			config.Records = append(config.Records, record)
			return nil
		})
	})
	if cli.IsStatus(err, http.StatusBadRequest) {
		err = fmt.Errorf("%w; if the node runs an earlier release, upgrade it", err)
	}
	return config, err
}

// Check implements apply.Cluster.
func (a configAPI) Check(ctx context.Context, changes []response.Record) ([]response.CheckedChange, error) {
	var checked response.CheckedChanges
	body := map[string][]response.Record{"changes": changes}
	err := a.client.Do(ctx, cli.Request{Method: http.MethodPost, Path: cli.ConfigURL + "/_check", Body: body, Reads: true}, &checked)
	return checked.Changes, markBusy(err)
}

// Do implements apply.Cluster.
func (a configAPI) Do(ctx context.Context, s apply.Step) error {
	r := cli.Request{Method: http.MethodPut, Path: recordURL(s.ID), Body: s.Body}
	if s.Action == apply.Delete {
		r.Method, r.Body = http.MethodDelete, nil
	}
	if s.Action == apply.Create {
		r.Path += "?if_none_match=*"
	} else if s.Kind != apply.Token {
		r.Path += "?if_match=" + url.QueryEscape(s.ETag)
	}
	c := *a.client // a client remembers which node responds, so goroutines cannot share one
	switch err := c.Do(ctx, r, nil); {
	case s.Kind == apply.Token && cli.IsNotFound(err):
		return nil
	case cli.IsStatus(err, http.StatusPreconditionFailed):
		return apply.ErrConflict
	case mayHaveHappened(err):
		return &apply.UnknownError{Err: err}
	default:
		return markBusy(err)
	}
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
	if refused, ok := errors.AsType[*cli.ServerError](err); ok {
		return refused.Status >= http.StatusInternalServerError && refused.Status != http.StatusServiceUnavailable
	}
	return errors.Is(err, cli.ErrNotExpected) || errors.Is(err, jetonclient.ErrOutcomeUnknown)
}

func recordURL(id apply.ID) string {
	account, name := id.Split()
	switch id.Kind {
	case apply.Role:
		return cli.RoleURL(name)
	case apply.Issuer:
		return record.IssuerURL(name)
	case apply.Trust:
		return record.TrustURL(account, name)
	case apply.Token:
		return cli.TokenPath(account, name)
	default:
		return cli.AccountURL(account)
	}
}
