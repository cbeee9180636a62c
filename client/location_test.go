package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// enrolling is a directory that is enrolled in production after some reads, and then advances by pace steps with each read.
type enrolling struct{ reads, begins, pace int }

func (d *enrolling) read() (url, token string) {
	d.reads++
	steps := [][2]string{{"https://staging", "staging"}, {"", "staging"}, {"", "production"}, {"https://production", "production"}}
	step := steps[min(max(0, d.reads-d.begins)*d.pace, len(steps)-1)]
	return step[0], step[1]
}

func (d *enrolling) locate() (Location, error) {
	if url, _ := d.read(); url != "" {
		return Location{URL: url}, nil
	}
	return Location{}, errors.New("not enrolled")
}

func (d *enrolling) token(context.Context) (Secret, error) {
	_, token := d.read()
	return Secret(token), nil
}

// witness records which host has received which token.
type witness struct{ host, token string }

func (w *witness) RoundTrip(req *http.Request) (*http.Response, error) {
	w.host, w.token = req.URL.Host, strings.TrimPrefix(req.Header.Get("Authorization"), "Bearer ")+req.PostFormValue("client_secret")
	return nil, errors.New("no response")
}

func TestATokenReachesOnlyItsOwnClusterWheneverTheLocationChanges(t *testing.T) {
	for name, send := range map[string]func(context.Context, *Client, Login){
		"call":   func(ctx context.Context, c *Client, _ Login) { _, _ = c.WhoAmI(ctx) },
		"login":  func(ctx context.Context, c *Client, l Login) { _, _ = c.Login(ctx, l) },
		"report": func(ctx context.Context, c *Client, l Login) { _ = c.sendReport(ctx, l, &proxyReport{}, loginTimeout) },
	} {
		for i := range 15 {
			dir, seen := &enrolling{begins: 1 + i/3, pace: 1 + i%3}, &witness{}
			t.Run(fmt.Sprintf("%s/%+v", name, *dir), func(t *testing.T) {
				t.Parallel()
				c, err := New(Config{Locate: dir.locate, Token: dir.token, Transport: seen})
				if err != nil {
					t.Fatal(err)
				}
				if send(context.Background(), c, Login{Account: "shop/web", Token: dir.token}); seen.host == "" || seen.host != seen.token {
					t.Errorf("%q has received the token of %q", seen.host, seen.token)
				}
			})
		}
	}
}
