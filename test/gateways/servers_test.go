package gateways

import (
	"net"
	"net/http"
	"os"
	"os/exec"
	"testing"

	"jeton/internal/testing/testkit"
)

// gunicorn runs a Flask application. It believes the header SCRIPT_NAME from loopback.
func gunicorn(t *testing.T, _ *deployment) string {
	need(t, "gunicorn", "/usr/lib/python3/dist-packages/flask")
	dir, address := t.TempDir(), testkit.FreeAddress(t)
	write(t, dir, "shop.py", `
import flask

app = flask.Flask(__name__)

@app.delete("/admin/export")
def export():
    return "exported"
`)
	cmd := exec.Command("gunicorn", "--chdir", dir, "--bind", address, "--graceful-timeout", "1", "shop:app")
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "PYTHONDONTWRITEBYTECODE=1"}
	serve(t, cmd, address)
	direct := &gateway{url: "http://" + address, client: newClient(t)}
	if direct.ask("DELETE", "/healthz/admin/export", "", "SCRIPT_NAME", "/healthz").status != http.StatusOK {
		t.Skip("this gunicorn ignores the header SCRIPT_NAME")
	}
	return direct.url
}

// nodeWithTunnels runs a server that accepts every upgrade, as many do that expect only WebSockets.
func nodeWithTunnels(t *testing.T, _ *deployment) string {
	need(t, "node")
	address := testkit.FreeAddress(t)
	host, port, _ := net.SplitHostPort(address)
	script := write(t, t.TempDir(), "server.js", `
const [host, port] = process.argv.slice(2);
require("http").createServer((request, response) => response.end())
    .on("upgrade", (request, socket) => socket.end("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: " + request.headers.upgrade + "\r\n\r\n"))
    .listen(port, host);
`)
	serve(t, exec.Command("node", script, host, port), address)
	return "http://" + address
}

// withClient starts a service that has a real client.
func withClient(prepare func(*testing.T) (string, func(address, token string) error)) func(*testing.T, *deployment) string {
	return func(t *testing.T, d *deployment) (url string) {
		url, d.use = prepare(t)
		return url
	}
}
