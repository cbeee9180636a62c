package client

import (
	"context"
	"net/http"
	"time"
)

// ConfirmTime ends the hold on purging that follows a clock jump or downtime. now is the correct time.
// Members that refuse or do not respond are in Failed, and the error is then nil.
func (c *Client) ConfirmTime(ctx context.Context, now time.Time) (TimeConfirmation, error) {
	return fetch[TimeConfirmation](ctx, c, http.MethodPost, "/_jeton/time/_confirm?now="+now.UTC().Format(time.RFC3339), nil, repeatable)
}
