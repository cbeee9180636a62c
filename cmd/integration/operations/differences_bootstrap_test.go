package operations_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
	"jeton/node/settings"
)

// This needs the real clock. Virtual time stands still while the node hashes the password, so no request
// would arrive meanwhile.
func TestThePasswordWorksAsSoonAsANewClusterIsReady(t *testing.T) {
	t.Parallel()
	dir, address := t.TempDir(), testkit.FreeAddress(t)
	_, port, _ := net.SplitHostPort(address)
	s, _, err := settings.Load(dir, []string{
		"path.data=" + filepath.Join(dir, "data"), "http.port=" + port, "transport.port=0", "auth.timeout=1m",
		"xpack.security.authc.password_hashing.algorithm=bcrypt14",
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	started := make(chan *node.Node, 1)
	go func() {
		n, err := node.Start(t.Context(), node.Options{Settings: s, ConfigDir: dir, Bootstrap: true, Password: nodetest.Password, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Error(err)
		}
		started <- n
	}()
	defer func() {
		if n := <-started; n != nil {
			_ = n.Stop(context.Background())
		}
	}()

	testkit.Eventually(t, "readiness", func() error {
		status, body, err := programtest.Send(http.MethodGet, "http://"+address+"/readyz", "")
		if err == nil && status != http.StatusOK {
			return fmt.Errorf("%d %s", status, body)
		}
		return err
	})

	status, body, err := programtest.SendAs(http.MethodGet, "http://"+address+"/_security/_authenticate", "elastic", nodetest.Password, "")
	if err != nil || status != http.StatusOK {
		t.Errorf("the right password: %d %s %v", status, body, err)
	}
}
