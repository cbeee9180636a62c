package outgrow

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"
)

// WithTraffic runs do beside logins, checks and revocations at all nodes. None of those may fail, and none is retried.
func (c *Cluster) WithTraffic(do func()) {
	c.t.Helper()
	ctx, stop := context.WithCancel(c.t.Context())
	done := make(chan struct{})
	defer func() { stop(); <-done }()
	go func() {
		defer close(done)
		var slowest time.Duration
		round := 0
		for ; round < len(c.URLs) || ctx.Err() == nil; round++ {
			began := time.Now()
			if err := c.logInAndRevoke(round); err != nil {
				c.t.Errorf("round %d of the traffic: %v", round, err)
				return
			}
			slowest = max(slowest, time.Since(began))
			time.Sleep(50 * time.Millisecond)
		}
		c.t.Logf("%d rounds of a login, checks and a revocation; the slowest took %v", round, slowest.Round(time.Millisecond))
	}()
	do()
}

func (c *Cluster) logInAndRevoke(turn int) error {
	const check = "GET /_jeton/check/apps/api/"
	var issued struct {
		AccessToken string `json:"access_token"`
	}
	text, err := c.send(turn, basic(callerAccount, c.caller), "POST /oauth2/token", "grant_type=client_credentials")
	if err := errors.Join(err, json.Unmarshal(text, &issued)); err != nil {
		return err
	}
	for node := range c.URLs {
		if _, err := c.send(node, "Bearer "+issued.AccessToken, check, ""); err != nil {
			return err
		}
	}
	if _, err := c.send(turn, c.admin, "DELETE /_security/oauth2/token", `{"token":"`+issued.AccessToken+`"}`); err != nil {
		return err
	}
	for node := range c.URLs {
		if _, err := c.send(node, "Bearer "+issued.AccessToken, check, ""); !hasStatus(err, http.StatusUnauthorized, "") {
			return errors.Join(fmt.Errorf("%s does not refuse a revoked token", c.URLs[node]), err)
		}
	}
	return nil
}
