package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	jetonclient "jeton/client"
	"jeton/httpapi/response"
	"jeton/internal/apply"
)

const configURL = "/_jeton/config"

// configAPI is the cluster as package apply needs it.
type configAPI struct{ client *client }

func newConfigAPI(c *client) configAPI {
	if t, ok := c.http.Transport.(*http.Transport); ok {
		t.MaxIdleConns, t.MaxIdleConnsPerHost = apply.Width, apply.Width
	}
	return configAPI{c}
}

// Config implements apply.Cluster.
func (a configAPI) Config(ctx context.Context) (config response.Config, err error) {
	get := request{method: http.MethodGet, path: configURL}
	err = a.client.readList(ctx, get, "records", map[string]any{"account": &config.Account}, func(r *jsonReader) error {
		return readElements(r, func(record response.Record) error {
			config.Records = append(config.Records, record)
			return nil
		})
	})
	if isStatus(err, http.StatusBadRequest) {
		err = fmt.Errorf("%w; if the node runs an earlier release, upgrade it", err)
	}
	return config, err
}

// Check implements apply.Cluster.
func (a configAPI) Check(ctx context.Context, changes []response.Record) ([]response.CheckedChange, error) {
	var checked response.CheckedChanges
	body := map[string][]response.Record{"changes": changes}
	err := a.client.do(ctx, request{method: http.MethodPost, path: configURL + "/_check", body: body, reads: true}, &checked)
	return checked.Changes, markBusy(err)
}

// Do implements apply.Cluster.
func (a configAPI) Do(ctx context.Context, s apply.Step) error {
	r := request{method: http.MethodPut, path: recordURL(s.ID), body: s.Body}
	if s.Action == apply.Delete {
		r.method, r.body = http.MethodDelete, nil
	}
	if s.Action == apply.Create {
		r.path += "?if_none_match=*"
	} else if s.Kind != apply.Token {
		r.path += "?if_match=" + url.QueryEscape(s.ETag)
	}
	c := *a.client // a client remembers which node responds, so goroutines cannot share one
	switch err := c.do(ctx, r, nil); {
	case s.Kind == apply.Token && isNotFound(err):
		return nil
	case isStatus(err, http.StatusPreconditionFailed):
		return apply.ErrConflict
	case mayHaveHappened(err):
		return &apply.UnknownError{Err: err}
	default:
		return markBusy(err)
	}
}

// markBusy marks a 503 that has changed nothing. That of a proxy does not say so.
func markBusy(err error) error {
	if isStatus(err, http.StatusServiceUnavailable) && errors.Is(err, jetonclient.ErrUnavailable) {
		return &apply.BusyError{Err: err}
	}
	return err
}

// mayHaveHappened reports whether a change may have been made in spite of its error.
func mayHaveHappened(err error) bool {
	if refused, ok := errors.AsType[*serverError](err); ok {
		return refused.status >= http.StatusInternalServerError && refused.status != http.StatusServiceUnavailable
	}
	return errors.Is(err, errNotExpected) || errors.Is(err, jetonclient.ErrOutcomeUnknown)
}

func recordURL(id apply.ID) string {
	account, name := id.Split()
	switch id.Kind {
	case apply.Role:
		return roleURL(name)
	case apply.Issuer:
		return issuerURL(name)
	case apply.Trust:
		return trustURL(account, name)
	case apply.Token:
		return tokenPath(account, name)
	default:
		return accountURL(account)
	}
}
