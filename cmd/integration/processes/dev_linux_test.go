package processes_test

import (
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/text/shell"
)

// The cluster of one node and a further one needs both, so a restart must not forget the second.
func TestTheJoinCommandOfDevWorksAcrossRestarts(t *testing.T) {
	t.Parallel()
	dir, path := filepath.Join(t.TempDir(), "ann's $cluster"), installed(t)
	const name = "-Ecluster.name=ann's"
	dev := startDev(t, dir, path, "--nodes", "1", name)
	if !strings.Contains(dev.welcome, "config: "+shell.Quote(dev.config(0))+"\n") {
		t.Errorf("no config directory in\n%s", dev.welcome)
	}
	term := openTerminal(t, path, dev.export)
	term.paste(dev.join + " &\nNODE1=$!\njeton health --wait-for-status green --wait-for-nodes 2")

	// The new node has the token service, although nothing turns that on by default on loopback.
	granted := term.paste(`curl -f -u "elastic:$JETON_PASSWORD" -H 'Content-Type: application/json' -d '{"grant_type":"client_credentials"}' \
		"http://127.0.0.1:$(sed -n 's/^http.port: //p' "$DEV_DIR/node1/config/jeton.yml")/_security/oauth2/token"`)
	if !strings.Contains(granted, "access_token") {
		t.Errorf("node1 responded with %s", granted)
	}
	if strings.Contains(term.screen.String(), "DEV_DIR") {
		t.Error("node1 warns about the variable of the export line")
	}

	// node1 keeps running during a restart, and the next command is for node2.
	dev.stop()
	dev = startDev(t, dir, path, name)
	term.paste(dev.join + " &\nNODE2=$!\njeton health --wait-for-status green --wait-for-nodes 3")

	// Once both have stopped, jeton dev starts them itself.
	dev.stop()
	term.paste("kill -9 $NODE1 $NODE2; wait")
	dev = startDev(t, dir, path, name)
	if !strings.Contains(dev.welcome, "cluster with 3 nodes") || !strings.Contains(dev.join, shell.Quote(dev.config(3))) {
		t.Errorf("after the second restart:\n%s", dev.welcome)
	}
}
