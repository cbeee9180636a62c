package signin

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"runtime"
	"time"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
)

// browserTimeout is how long the command waits for the person to sign in.
const browserTimeout = 15 * time.Minute

// browserOpener returns the command that opens an address, or nil if this machine seems to have no browser.
func browserOpener(p *cli.Program) []string {
	switch {
	case p.Getenv("BROWSER") != "":
		return []string{p.Getenv("BROWSER")}
	case p.Getenv("SSH_CONNECTION")+p.Getenv("CI") != "":
		return nil
	case runtime.GOOS == "darwin":
		return []string{"open"}
	case runtime.GOOS == "windows":
		return []string{"rundll32", "url.dll,FileProtocolHandler"}
	case p.Getenv("DISPLAY")+p.Getenv("WAYLAND_DISPLAY") != "":
		return []string{"xdg-open"}
	}
	return nil
}

// byBrowser takes the code from the browser, at a loopback port.
func (s *signIn) byBrowser(ctx context.Context, opener []string) (none jetonclient.Session, err error) {
	listener, err := s.p.Machine.Listen("127.0.0.1:0")
	if err != nil {
		return none, fmt.Errorf("%w; use --no-browser", err)
	}
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	address := s.address(url.Values{"port": {port}, "state": {s.state}})
	browser := exec.Command(opener[0], append(opener[1:], address)...)
	browser.Env = s.p.Environ
	if err := browser.Start(); err != nil {
		s.p.Notef("cannot open a browser: %v", err)
		return s.byPasting(ctx)
	}
	go func() { _ = browser.Wait() }() // it may run for as long as the browser does
	fmt.Fprintf(s.p.Stderr, "Sign in with your browser. If it has not opened, open this address on this machine, or use --no-browser:\n\n%s\n\n", address)
	fmt.Fprintln(s.p.Stderr, "Waiting for the browser. If you are refused, the page says why, and offers another account. Press Ctrl-C to stop waiting.")

	code, finish := s.receiveCode(ctx, listener)
	if code == "" {
		finish("")
		return none, errors.New("nobody signed in within 15 minutes; run the command again")
	}
	session, err := s.redeem(ctx, code)
	if err != nil {
		finish("You are not signed in. The terminal says why.")
		return none, err
	}
	finish("You are signed in. You can close this page.")
	return session, nil
}

// receiveCode waits for the browser, and returns "" if it does not come. finish gives the browser
// its response, and stops the server.
func (s *signIn) receiveCode(ctx context.Context, listener net.Listener) (code string, finish func(message string)) {
	codes, finished := make(chan string, 1), make(chan struct{})
	var response string
	server := &http.Server{ReadHeaderTimeout: 10 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		if subtle.ConstantTimeCompare([]byte(query.Get("state")), []byte(s.state)) != 1 || query.Get("code") == "" {
			http.Error(w, "This request does not belong to the running jeton login.", http.StatusBadRequest)
			return
		}
		select {
		case codes <- query.Get("code"):
		default: // the person has reloaded the page
		}
		<-finished
		w.Header().Set("Cache-Control", "no-store")
		fmt.Fprintln(w, response)
	})}
	go func() { _ = server.Serve(listener) }()
	select {
	case code = <-codes:
	case <-time.After(browserTimeout):
	case <-ctx.Done():
	}
	return code, func(message string) {
		response = message
		close(finished)
		// Browsers open connections in advance, for which Shutdown would wait.
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_ = server.Shutdown(ctx)
		_ = server.Close()
	}
}
