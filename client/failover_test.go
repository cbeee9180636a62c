package client

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// The tests of this module cover failures that a real node does not produce on request. Those
// against real nodes are in test/goclient.

// server counts the requests that it handles. It is always ready.
type server struct {
	url      string
	requests atomic.Int32
}

func serve(t *testing.T, handle http.HandlerFunc) *server {
	s := &server{}
	h := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/readyz" {
			s.requests.Add(1)
			handle(w, r)
		}
	}))
	t.Cleanup(h.Close)
	s.url = h.URL
	return s
}

func respond(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

func hangUp(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

func cutOff(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Length", "100")
	_, _ = io.WriteString(w, `{"fou`)
}

// frozen returns the address of a node that was stopped by SIGSTOP: the kernel accepts
// connections, and nothing reads them.
func frozen(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}

// down returns the URL of a node that refuses connections.
func down() string {
	s := httptest.NewServer(nil)
	s.Close()
	return s.URL
}

func connect(t *testing.T, urls ...string) *Client {
	t.Helper()
	c, err := New(Config{URL: strings.Join(urls, ", "), Token: Static("own-token")})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

const noLeader = `{"error":{"type":"master_not_discovered_exception","reason":"no leader"}}`

func TestAChangeThatMayHaveHappenedIsNeverRepeated(t *testing.T) {
	for name, first := range map[string]http.HandlerFunc{
		"lost connection":   hangUp,
		"partial response":  cutOff,
		"unknown outcome":   respond(500, `{"error":{"type":"outcome_unknown_exception","reason":"x"}}`),
		"internal error":    respond(500, `{"error":{"type":"exception","reason":"x"}}`),
		"a proxy's 502":     respond(502, "<html>"),
		"a proxy's 503":     respond(503, "upstream connect error or disconnect/reset before headers"),
		"a proxy's JSON":    respond(503, `{"error":"upstream connection reset"}`),
		"a cloud's JSON":    respond(503, `{"error":{"code":503,"message":"backend closed the connection"}}`),
		"a proxy's 504":     respond(504, ""),
		"a login page":      respond(200, "<html>"),
		"an unrelated JSON": respond(200, "{}"),
	} {
		t.Run(name, func(t *testing.T) {
			one, other := serve(t, first), serve(t, respond(200, `{"found":true}`))
			err := connect(t, one.url, other.url).RevokeToken(t.Context(), "apps/ci", "build")
			if !errors.Is(err, ErrOutcomeUnknown) || errors.Is(err, ErrUnavailable) {
				t.Errorf("error %v", err)
			}
			if one.requests.Load() != 1 || other.requests.Load() != 0 {
				t.Errorf("the nodes got %d and %d requests", one.requests.Load(), other.requests.Load())
			}
		})
	}
}

func TestAChangeThatDidNotHappenGoesToTheNextNode(t *testing.T) {
	busy := serve(t, respond(503, noLeader))
	good := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); string(body) == `{"enabled":true,"roles":[]}` {
			_, _ = io.WriteString(w, `{"created":true}`)
		}
	})
	c := connect(t, down(), busy.url, down(), good.url)
	for range 2 {
		if created, err := c.PutAccount(t.Context(), Account{Name: "apps/ci"}); !created || err != nil {
			t.Fatal(created, err)
		}
	}
	if busy.requests.Load() != 1 || good.requests.Load() != 2 || c.URL() != good.url {
		t.Errorf("%d and %d requests, now at %s", busy.requests.Load(), good.requests.Load(), c.URL())
	}
}

func TestAReadGoesToTheNextNodeAfterAnyLostResponse(t *testing.T) {
	c := connect(t, serve(t, hangUp).url, serve(t, respond(502, "")).url, serve(t, respond(200, `{"apps/ci":{"enabled":true}}`)).url)
	if a, err := c.Account(t.Context(), "apps/ci"); err != nil || a.Name != "apps/ci" {
		t.Error(a, err)
	}
}

func TestAFrozenNodeIsPassedOver(t *testing.T) {
	good := serve(t, respond(200, `{"found":true}`))
	for _, scheme := range []string{"http://", "https://"} {
		for _, method := range []string{http.MethodGet, http.MethodDelete} {
			t.Run(scheme+method, func(t *testing.T) {
				t.Parallel()
				ctx, cancel := context.WithTimeout(t.Context(), connectTimeout-time.Second)
				defer cancel()
				c := connect(t, scheme+frozen(t), good.url)
				if err := c.call(ctx, method, "/x", nil, &found{}); err != nil || c.URL() != good.url {
					t.Error(err, c.URL())
				}
			})
		}
	}
}

func TestADeadlineLeavesTheOutcomeUnknownOnlyIfTheChangeWasSent(t *testing.T) {
	for nodes, want := range map[string]error{
		"http://" + frozen(t):                          ErrOutcomeUnknown,
		"https://" + frozen(t):                         ErrUnavailable,
		"http://" + frozen(t) + ",http://" + frozen(t): ErrUnavailable,
	} {
		t.Run("", func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if err := connect(t, nodes).DeleteRole(ctx, "r"); !errors.Is(err, want) || !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%s: %v, want %v", nodes, err, want)
			}
		})
	}
}

type roundTripFunc func(*http.Request) (*http.Response, error)

func (f roundTripFunc) RoundTrip(req *http.Request) (*http.Response, error) { return f(req) }

func TestATransportThatDoesNotTraceMayHaveSentTheChange(t *testing.T) {
	c, err := New(Config{URL: down(), Transport: roundTripFunc(func(*http.Request) (*http.Response, error) { return nil, io.EOF })})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.DeleteRole(t.Context(), "r"); !errors.Is(err, ErrOutcomeUnknown) {
		t.Error(err)
	}
}

func TestAStreamIsSentOnce(t *testing.T) {
	busy, other := serve(t, respond(503, noLeader)), serve(t, respond(200, ""))
	req, err := http.NewRequest(http.MethodPost, "/x", io.MultiReader(strings.NewReader("text")))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := connect(t, down(), busy.url, other.url).Do(req); !errors.Is(err, ErrUnavailable) || other.requests.Load() != 0 {
		t.Error(err, other.requests.Load())
	}
}

func TestTheErrorNamesTheFailureOfEachNode(t *testing.T) {
	gone := down()
	err := connect(t, gone, serve(t, respond(503, noLeader)).url).DeleteRole(t.Context(), "r")
	if !errors.Is(err, ErrUnavailable) || errors.Is(err, ErrOutcomeUnknown) || !strings.Contains(err.Error(), gone) || !strings.Contains(err.Error(), "no leader (HTTP 503)") {
		t.Error(err)
	}
}

func TestReadyNamesTheFailedChecksOfEachNodeAndEndsWithThePreferredOne(t *testing.T) {
	var urls []string
	for _, name := range []string{"first", "second"} {
		node := httptest.NewServer(respond(http.StatusServiceUnavailable, "[-]the "+name+" has no leader\n"))
		t.Cleanup(node.Close)
		urls = append(urls, node.URL)
	}
	c := connect(t, urls...)
	for _, last := range []int{1, 0} {
		text := c.Ready(t.Context()).Error()
		first, second := strings.Index(text, "the first has no leader"), strings.Index(text, "the second has no leader")
		if first < 0 || second < 0 || (first < second) != (last == 1) || c.URL() != urls[last] {
			t.Errorf("%s; the client prefers %s", text, c.URL())
		}
	}
}
