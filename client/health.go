package client

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Health is the health of a cluster.
type Health struct {
	ClusterName      string `json:"cluster_name"`
	Status           string `json:"status"` // green, yellow or red
	Nodes            int    `json:"number_of_nodes"`
	FailureTolerance int    `json:"failure_tolerance"` // how many voters can fail
	TimedOut         bool   `json:"timed_out"`
	Jeton            struct {
		Reason string `json:"reason,omitempty"` // why the status is not green
	} `json:"jeton,omitzero"`
}

// HealthOptions say what [Client.Health] waits for. An empty field accepts any health.
type HealthOptions struct {
	Status  string        // green or yellow; a better one counts too
	Nodes   string        // how many must answer, such as 3 or >=3
	Timeout time.Duration // zero leaves it to the node
}

// Health returns the cluster's health. If the node has waited in vain, TimedOut is set, and the
// error is nil.
func (c *Client) Health(ctx context.Context, o HealthOptions) (Health, error) {
	query := nonEmpty(map[string]string{"wait_for_status": o.Status, "wait_for_nodes": o.Nodes})
	if len(query) > 0 && o.Timeout != 0 {
		query.Set("timeout", strconv.FormatInt(max(o.Timeout.Milliseconds(), 1), 10)+"ms")
	}
	h, err := fetch[Health](ctx, c, http.MethodGet, withQuery("/_cluster/health", query), nil)
	var late *Error
	if errors.As(err, &late) && late.Status == http.StatusRequestTimeout && json.Unmarshal(late.Body, &h) == nil && h.TimedOut {
		return h, nil
	}
	return h, err
}

// Ready returns nil if a node is ready. Otherwise the [Error] names the checks that failed. It
// needs no credentials.
func (c *Client) Ready(ctx context.Context) error {
	_, err := c.probe(ctx, "/readyz?verbose")
	var each *unavailableError
	if !errors.As(err, &each) {
		each = &unavailableError{err}
	}
	for _, failure := range *each {
		if refused := (*Error)(nil); errors.As(failure, &refused) {
			nameFailedChecks(refused)
		}
	}
	return err
}

func nameFailedChecks(refused *Error) {
	var checks []string
	for line := range strings.Lines(string(refused.Body)) {
		if why, ok := strings.CutPrefix(strings.TrimSpace(line), "[-]"); ok {
			checks = append(checks, printable(why))
		}
	}
	if checks != nil {
		refused.Reason = strings.Join(checks, "; ")
	}
}

// TLS describes the connection to a node, with its certificate. It is nil for plain HTTP.
func (c *Client) TLS(ctx context.Context) (*tls.ConnectionState, error) {
	resp, err := c.probe(ctx, "/livez")
	var refused *Error
	if errors.As(err, &refused) {
		resp = refused.Response
	} else if err != nil {
		return nil, err
	}
	return resp.TLS, nil
}
