package client

import (
	"context"
	"net/http"
)

const fleetPath = "/_jeton/fleet"

// Fleet lists the guards and proxies of the accounts that the caller may see.
func (c *Client) Fleet(ctx context.Context) (Fleet, error) {
	f := Fleet{Instances: []Instance{}}
	others := members{
		"complete": &f.Complete, "complete_since": &f.CompleteSince, "missing_nodes": &f.MissingNodes, "truncated": &f.Truncated,
		"next_ca": &f.NextCA, "findings": &f.Findings, "warned_services": &f.Warned, "own_only": &f.OwnOnly,
	}
	for instance, err := range listWith(ctx, c, fleetPath, "instances", others, itself[Instance]) {
		if err != nil {
			return Fleet{}, err
		}
		f.Instances = append(f.Instances, instance)
	}
	return f, nil
}

func (f *ForgetResult) complete() bool { return f.Instance.ID != "" }

// ForgetInstance declares a lost instance of the [Fleet] dead, so that revocations no longer warn about it. If it is
// only partitioned, it may then admit revoked callers without a warning. A node refuses an instance that is in
// contact. Errors include [ErrNotFound].
func (c *Client) ForgetInstance(ctx context.Context, id string) (result ForgetResult, err error) {
	err = c.call(ctx, http.MethodPost, fleetPath+"/"+segment(id)+"/_forget", nil, &result)
	return result, err
}
