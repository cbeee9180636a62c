//go:build unix

package cli_test

import (
	"net"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
)

func TestARevocationWhoseHandshakeIsShedSaysWhatToDo(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_, _ = conn.Read(make([]byte, 1)) // closing with the rest unread resets the connection
			_ = conn.Close()
		}
	}()
	commandtest.NewStub(t, nil).Run(t, "token", "revoke", "shop/web", "ci", "--url", "https://"+listener.Addr().String()).
		Expect(t, exit.Failed, "", "may be overloaded, so repeat the command, or give all nodes with --url")
}
