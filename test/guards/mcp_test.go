package guards

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/auth/extauth"
	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/modelcontextprotocol/go-sdk/oauthex"

	"jeton/internal/testing/testkit"
)

// tools is an MCP server with the tool whoami. The tool wait sends a channel to waiting, and responds when
// that is closed.
func tools(t *testing.T, waiting chan<- chan struct{}) http.Handler {
	server := mcp.NewServer(&mcp.Implementation{Name: "tools"}, nil)
	whoami := func(_ context.Context, r *mcp.CallToolRequest, _ struct{}) (*mcp.CallToolResult, any, error) {
		return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: r.Extra.Header.Get("Remote-User")}}}, nil, nil
	}
	mcp.AddTool(server, &mcp.Tool{Name: "whoami"}, whoami)
	mcp.AddTool(server, &mcp.Tool{Name: "wait"}, func(ctx context.Context, r *mcp.CallToolRequest, in struct{}) (*mcp.CallToolResult, any, error) {
		release := make(chan struct{})
		waiting <- release
		select {
		case <-release:
		case <-t.Context().Done():
		}
		return whoami(ctx, r, in)
	})
	return mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return server }, nil)
}

// connect gives the SDK's client nothing but the endpoint and the account's credentials.
func (s *site) connect(path string, a account) *mcp.ClientSession {
	s.t.Helper()
	web := &http.Client{Transport: s.transport(false)}
	login := must(extauth.NewClientCredentialsHandler(&extauth.ClientCredentialsHandlerConfig{
		Credentials: &oauthex.ClientCredentials{ClientID: a.name, ClientSecretAuth: &oauthex.ClientSecretAuth{ClientSecret: a.token}},
		HTTPClient:  web,
	}))
	transport := &mcp.StreamableClientTransport{Endpoint: s.url + path, OAuthHandler: login, HTTPClient: web}
	session, err := mcp.NewClient(&mcp.Implementation{Name: "agent"}, nil).Connect(testkit.Within(s.t, 3*patience), transport, nil)
	if err != nil {
		s.t.Fatalf("connect to %s: %v", transport.Endpoint, err)
	}
	s.t.Cleanup(func() { session.Close() })
	return session
}

// call returns a channel for the tool's text, or for the error after "error: ".
func call(t *testing.T, session *mcp.ClientSession, tool string) <-chan string {
	text := make(chan string, 1)
	go func() {
		if result, err := session.CallTool(t.Context(), &mcp.CallToolParams{Name: tool}); err != nil {
			text <- "error: " + err.Error()
		} else {
			text <- result.Content[0].(*mcp.TextContent).Text
		}
	}()
	return text
}

func TestAnMCPClientLogsInAndARevocationEndsItsCall(t *testing.T) {
	behindEachGuard(t, func(t *testing.T, s *site) {
		waiting := make(chan chan struct{}, 2)
		s.serve("/mcp", tools(t, waiting))
		revoked, kept := s.account("revoked"), s.account("kept")
		ofRevoked, ofKept := s.connect("/mcp", revoked), s.connect("/mcp", kept)
		if text := await(t, "the tool", call(t, ofRevoked, "whoami")); text != revoked.name {
			t.Fatalf("the tool responds %q", text)
		}
		ending := call(t, ofRevoked, "wait")
		await(t, "the first call", waiting)
		staying := call(t, ofKept, "wait")
		release := await(t, "the second call", waiting)

		s.revoke(revoked)
		if text := await(t, "the end of the call", ending); !strings.HasPrefix(text, "error: ") {
			t.Errorf("the revoked caller's call gets %q", text)
		}
		if text := await(t, "the refusal", call(t, ofRevoked, "whoami")); !strings.HasPrefix(text, "error: ") {
			t.Errorf("the revoked caller's next call gets %q", text)
		}
		close(release)
		if text := await(t, "the other call", staying); text != kept.name {
			t.Errorf("the other caller's call gets %q", text)
		}
	})
}

// The end of a response does not reach a tool unless the server asks for that.
func TestARevocationCancelsTheContextOfAToolWhoseServerOptsIn(t *testing.T) {
	behindEachGuard(t, func(t *testing.T, s *site) {
		contexts, server := make(chan context.Context, 1), mcp.NewServer(&mcp.Implementation{Name: "tools"}, nil)
		mcp.AddTool(server, &mcp.Tool{Name: "wait"}, func(ctx context.Context, _ *mcp.CallToolRequest, _ struct{}) (*mcp.CallToolResult, any, error) {
			contexts <- ctx
			select {
			case <-ctx.Done():
			case <-t.Context().Done():
			}
			return nil, nil, ctx.Err()
		})
		options := &mcp.StreamableHTTPOptions{Stateless: true, PropagateRequestCancellation: true}
		s.serve("/mcp", mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return server }, options))
		caller := s.account("caller")
		call(t, s.connect("/mcp", caller), "wait")
		ctx := await(t, "the tool", contexts)
		if ctx.Err() != nil {
			t.Fatal("the tool's context has ended before the revocation")
		}
		s.revoke(caller)
		await(t, "the end of the tool's context", ctx.Done())
	})
}

const wellKnown = "/.well-known/oauth-protected-resource"

// askAsStranger sends a request without a credential, and with a Host of its own choice.
func (s *site) askAsStranger(method, path string) (status int, challenge, body string) {
	r := must(http.NewRequestWithContext(testkit.Within(s.t, patience), method, s.url+path, nil))
	r.Host, r.Close = "other.example", true
	response := must(s.transport(false).RoundTrip(r))
	defer response.Body.Close()
	return response.StatusCode, response.Header.Get("WWW-Authenticate"), strings.TrimSpace(string(must(io.ReadAll(response.Body))))
}

func TestTheMetadataFollowsTheServicesURL(t *testing.T) {
	behindEachGuard(t, func(t *testing.T, s *site) {
		s.serve("/mcp", tools(t, nil))
		caller, issuer := s.account("caller"), s.cluster.Leader().URL()
		awaitChallenge := func(want string) {
			t.Helper()
			testkit.Eventually(t, "the challenge is "+want, func() bool {
				_, challenge, _ := s.askAsStranger(http.MethodPost, "/mcp")
				return challenge == want
			})
		}
		for _, c := range []struct {
			url, named string
			endpoints  []string
		}{
			{"/mcp", "/mcp", []string{"/mcp", "/mcp/"}},
			{"/", "", []string{"", "/", "/mcp"}},
			{"/v1/mcp/", "/v1/mcp/", []string{"/v1/mcp", "/v1/mcp/"}},
			{"", "", []string{"", "/", "/mcp"}},
		} {
			s.setURL(s.url + c.url)
			awaitChallenge(`Bearer realm="security", resource_metadata="` + s.url + wellKnown + c.named + `"`)
			want := `{"resource":"` + s.url + c.named + `","authorization_servers":["` + issuer + `"],"bearer_methods_supported":["header"]}`
			if _, _, body := s.askAsStranger(http.MethodGet, wellKnown+c.named); body != want {
				t.Errorf("the metadata is %s, want %s", body, want)
			}
			for _, endpoint := range c.endpoints {
				s.connect(endpoint, caller).Close()
			}
			for method, path := range map[string]string{http.MethodPost: c.named, http.MethodGet: c.named + "/other"} {
				if status, _, _ := s.askAsStranger(method, wellKnown+path); status != http.StatusUnauthorized {
					t.Errorf("%s %s gets status %d", method, wellKnown+path, status)
				}
			}
		}

		s.setURL("")
		awaitChallenge(`Bearer realm="security"`)
		if status, _, _ := s.askAsStranger(http.MethodGet, wellKnown); status != http.StatusUnauthorized {
			t.Errorf("without a url, the metadata has status %d", status)
		}
	})
}
