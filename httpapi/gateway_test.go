package httpapi

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"jeton/auth"
)

// nginx forwards the header Content-Length, even if it is configured not to forward the body.
func TestAGatewayNeedNotSendTheBody(t *testing.T) {
	address := serve(t, Config{})
	for _, length := range []string{"Content-Length: 7", "Transfer-Encoding: chunked", "Content-Length: 7\r\nExpect: 100-continue"} {
		began := time.Now()
		a := send(t, address, "POST", known("POST /_jeton/auth?account=* HTTP/1.1\r\nHost: jeton\r\nAuthorization: Bearer $worker\r\n"+length+"\r\n\r\n"))
		if a.status != 200 || time.Since(began) > 5*time.Second {
			t.Errorf("%s: %d after %s", length, a.status, time.Since(began))
		}
	}
}

// A gateway copies the headers that it gets; a missing one might leave the client's.
func TestAllHeadersAboutTheCallerAreAlwaysSet(t *testing.T) {
	a := exchange(t, serve(t, Config{}), "GET /_jeton/auth?privilege=a:b&users=true")
	for _, name := range []string{"Remote-User", "Remote-Groups", "X-Jeton-Token"} {
		if len(a.header.Values(name)) != 1 {
			t.Errorf("%s: %q", name, a.header.Values(name))
		}
	}
}

func TestARoleWithACommaIsNotTwoGroups(t *testing.T) {
	if got := groupsOf(auth.Identity{Roles: []string{"viewer", "a,admin", "editor"}}); got != "viewer,editor" {
		t.Error(got)
	}
}

func TestTheLogSaysWhyAGatewayIsRefused(t *testing.T) {
	for request, want := range map[string]string{
		"GET /_jeton/auth": "it states no requirement: in the gateway's configuration, add ?account=",
		"GET /_jeton/auth?account=*\nX-Forwarded-Uri: /?account=*":          "its query is the one that the client sent",
		"GET /_jeton/auth/orders":                                           "set the header X-Jeton-Require to account=",
		"GET /_jeton/auth?account=apps/cron\nAuthorization: Bearer $worker": `required="account=apps/cron"`,
		"GET /_jeton/auth?role=viewer":                                      `required="a service account"`,
		"GET /_jeton/auth?role=lost\nAuthorization: Bearer $worker":         `role lost does not exist" user=apps/worker required="role=lost"`,
	} {
		var log bytes.Buffer
		exchange(t, serve(t, Config{Logger: slog.New(slog.NewTextHandler(&log, nil))}), request)
		if !strings.Contains(log.String(), want) {
			t.Errorf("%s: the log has %q, not %q", request, log.String(), want)
		}
	}
}

func TestOneRefusalDoesNotHideAnotherInTheLog(t *testing.T) {
	var log bytes.Buffer
	address := serve(t, Config{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	refuse := func(role string) {
		exchange(t, address, "GET /_jeton/auth?role="+role+"\nAuthorization: Bearer $worker")
	}
	refuse("one")
	refuse("one")
	refuse("two")
	if strings.Count(log.String(), "role=one") != 1 || strings.Count(log.String(), "role=two") != 1 {
		t.Error(log.String())
	}
	for i := range 100 {
		refuse(strings.Repeat("x", i+1))
	}
	if lines := strings.Count(log.String(), "\n"); lines > 10 {
		t.Errorf("a caller can fill the log: %d lines", lines)
	}
}

// This node does not know whether the token is valid.
func TestAGatewayGetsA503IfServiceAccountsNeedTLS(t *testing.T) {
	w := newWorld(func(c *auth.Config) { c.RequireTLS = true })
	a := exchange(t, serve(t, w.with(Config{})), "GET /_jeton/auth?account=*\nAuthorization: Bearer $worker")
	if a.status != 503 {
		t.Error(a.status)
	}
}
