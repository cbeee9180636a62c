//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coder/websocket"
	"github.com/modelcontextprotocol/go-sdk/mcp"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/reflection"
	reflectionpb "google.golang.org/grpc/reflection/grpc_reflection_v1"
)

// callerAccount is the account of every caller behind a proxy.
const callerAccount = "shop/web"

// startOrders starts a service for all kinds of clients, and returns its URL. It checks nothing.
func startOrders(t *testing.T) string {
	mux, calls, tools := http.NewServeMux(), grpc.NewServer(), mcp.NewServer(&mcp.Implementation{Name: "tools"}, nil)
	mux.HandleFunc("/whoami", func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.Header.Get("Remote-User")) })
	mux.HandleFunc("/echo", func(w http.ResponseWriter, r *http.Request) {
		if conn, err := websocket.Accept(w, r, nil); err == nil {
			echo := websocket.NetConn(r.Context(), conn, websocket.MessageText)
			_, _ = io.Copy(echo, echo)
			_ = conn.CloseNow()
		}
	})
	reflection.Register(calls)
	mux.Handle("/grpc.reflection.v1.ServerReflection/", calls)
	mcp.AddTool(tools, &mcp.Tool{Name: "whoami"}, func(_ context.Context, r *mcp.CallToolRequest, _ struct{}) (*mcp.CallToolResult, any, error) {
		return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: r.Extra.Header.Get("Remote-User")}}}, nil, nil
	})
	mux.Handle("/mcp", mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return tools }, nil))
	if git, err := exec.LookPath("git"); err == nil {
		root := t.TempDir()
		if _, err := output(t.Context(), "sh", "-ec", `cd "$0"; git init -q repo; cd repo; echo `+callerAccount+` >README; git add README
			git -c user.name=a -c user.email=a@example.com commit -qm first`, root); err != nil {
			t.Fatal(err)
		}
		mux.Handle("/git/", &cgi.Handler{Path: git, Args: []string{"http-backend"}, Root: "/git", Env: []string{"GIT_PROJECT_ROOT=" + root, "GIT_HTTP_EXPORT_ALL=1"}})
	}
	server := httptest.NewUnstartedServer(mux)
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	t.Cleanup(server.Close)
	return server.URL
}

// output runs a program without the user's proxies and configuration of git.
func output(ctx context.Context, program string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(withoutOurs(os.Environ()), "no_proxy=*", "GIT_CONFIG_GLOBAL=/dev/null", "GIT_TERMINAL_PROMPT=0")
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", program, err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

func wantCaller(name string, err error) error {
	if err == nil && name != callerAccount {
		return fmt.Errorf("the response is %q", name)
	}
	return err
}

// unchangedClients returns one call of each kind of client. None of them has a credential.
func unchangedClients(t *testing.T, url string) map[string]func(context.Context) error {
	clone := filepath.Join(t.TempDir(), "clone")
	clients := map[string]func(context.Context) error{
		"curl": func(ctx context.Context) error {
			return wantCaller(output(ctx, "curl", "--silent", "--show-error", url+"/whoami"))
		},
		"python3": func(ctx context.Context) error {
			return wantCaller(output(ctx, "python3", "-c", "import sys, urllib.request as u; print(u.urlopen(sys.argv[1], b'order').read().decode())", url+"/whoami"))
		},
		"git": func(ctx context.Context) error {
			return wantCaller(output(ctx, "sh", "-ec", `rm -rf "$1"; git clone -q "$0" "$1"; cat "$1/README"`, url+"/git/repo", clone))
		},
	}
	for program := range clients {
		if _, err := exec.LookPath(program); err != nil {
			t.Logf("%s is not installed, so it is left out", program)
			delete(clients, program)
		}
	}
	clients["MCP"] = func(ctx context.Context) error {
		session, err := mcp.NewClient(&mcp.Implementation{Name: "agent"}, nil).Connect(ctx, &mcp.StreamableClientTransport{Endpoint: url + "/mcp"}, nil)
		if err != nil {
			return err
		}
		result, err := session.CallTool(ctx, &mcp.CallToolParams{Name: "whoami"})
		if err == nil {
			err = wantCaller(result.Content[0].(*mcp.TextContent).Text, nil)
		}
		return errors.Join(err, session.Close())
	}
	for name, open := range streamClients(t, url) {
		clients[name] = func(ctx context.Context) error {
			s, err := open(ctx)
			if err != nil {
				return err
			}
			return s.exchange()
		}
	}
	return clients
}

// duplex is an open stream, on which the service responds to each message.
type duplex struct{ send, receive func() error }

func (d duplex) exchange() error {
	if err := d.send(); err != nil {
		return err
	}
	return d.receive()
}

// streamClients open streams that last until their context ends.
func streamClients(t *testing.T, url string) map[string]func(context.Context) (duplex, error) {
	conn, err := grpc.NewClient("passthrough:///"+strings.TrimPrefix(url, "http://"), grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return map[string]func(context.Context) (duplex, error){
		"gRPC": func(ctx context.Context) (duplex, error) {
			stream, err := reflectionpb.NewServerReflectionClient(conn).ServerReflectionInfo(ctx)
			list := &reflectionpb.ServerReflectionRequest{MessageRequest: &reflectionpb.ServerReflectionRequest_ListServices{}}
			return duplex{func() error { return stream.Send(list) }, func() error { _, err := stream.Recv(); return err }}, err
		},
		"WebSocket": func(ctx context.Context) (duplex, error) {
			socket, _, err := websocket.Dial(ctx, url+"/echo", nil)
			if err == nil {
				context.AfterFunc(ctx, func() { _ = socket.CloseNow() })
			}
			return duplex{
				func() error { return socket.Write(ctx, websocket.MessageText, []byte("hello")) },
				func() error { _, _, err := socket.Read(ctx); return err },
			}, err
		},
	}
}
