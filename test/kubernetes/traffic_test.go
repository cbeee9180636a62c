package kubernetes

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// client sends each request once, so that it sees every failure.
type client struct {
	host string
	http *http.Client

	failovers *failovers // if it is set, the client does retry
}

// newClient returns a client of the Service that trusts ca and keeps its connection.
func (r release) newClient(ca string) client {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(ca))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: r.host()}, DialContext: dialWithFIN}
	r.t.Cleanup(transport.CloseIdleConnections)
	return client{host: r.host(), http: &http.Client{Transport: transport, Timeout: time.Minute}}
}

// dialWithFIN returns a connection that ends with a FIN. A socket that is closed with unread data, such as the end
// of TLS, sends only a RST, which connection tracking can ignore. The Service then sends the next connection from
// that port to the same pod, even if the pod has been deleted.
func dialWithFIN(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return finConn{conn.(*net.TCPConn)}, nil
}

type finConn struct{ *net.TCPConn }

func (c finConn) Close() error {
	_ = c.CloseWrite() // it fails only if the connection has already ended
	return c.TCPConn.Close()
}

func (c client) transport() *http.Transport { return c.http.Transport.(*http.Transport) }

// expect returns the response's body, or an error if it has another status.
func (c client) expect(status int, method, path, authorization, body string) (string, error) {
	req, err := http.NewRequest(method, "https://"+c.host+":9200"+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Header.Set("Authorization", authorization)
	req.Header.Set("Content-Type", "application/json")
	resp, err := c.failovers.do(c.http, req)
	if err != nil {
		return "", err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != status {
		err = fmt.Errorf("%s %s at %s: %s %s", method, path, c.host, resp.Status, text)
	}
	return string(text), err
}

// check asks what a gateway asks.
func (c client) check(status int, token string) error {
	_, err := c.expect(status, http.MethodGet, "/_jeton/auth?account=elastic/fleet-server", "Bearer "+token, "")
	return err
}

func basic(user, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
}

// traffic checks, creates and revokes tokens through the Service.
type traffic struct {
	r      release
	ca     string
	admin  string // an Authorization header
	cancel context.CancelFunc
	loops  sync.WaitGroup

	checks, writes atomic.Int64
	valid, revoked []string // as acknowledged; only the writing loop changes them
}

func (r release) startTraffic(ca string) *traffic {
	r.t.Helper()
	return r.startTrafficOf(ca, func() client { return r.newClient(ca) })
}

func (r release) startTrafficOf(ca string, newClient func() client) *traffic {
	r.t.Helper()
	// Its own user, because a story resets the password of elastic.
	tr := &traffic{r: r, ca: ca, admin: basic("traffic", "traffic-password")}
	writer := newClient()
	_, err := writer.expect(http.StatusOK, http.MethodPut, "/_security/user/traffic", basic("elastic", r.secret("elastic_password")), `{"password":"traffic-password","roles":["superuser"]}`)
	must(r.t, err)
	must(r.t, tr.write(writer))
	token := tr.valid[0]

	var ctx context.Context
	ctx, tr.cancel = context.WithCancel(r.t.Context())
	r.t.Cleanup(tr.loops.Wait)
	tr.repeat(ctx, 200*time.Millisecond, &tr.writes, func() error { return writer.failovers.excuse(tr.write(writer)) })
	kept, fresh, http2 := newClient(), newClient(), newClient()
	fresh.transport().DisableKeepAlives = true
	http2.transport().ForceAttemptHTTP2 = true
	for _, c := range []client{kept, fresh, http2} {
		tr.repeat(ctx, 50*time.Millisecond, &tr.checks, func() error { return c.check(http.StatusOK, token) })
	}
	return tr
}

// repeat fails the test for each request that fails, and gives up after five.
func (tr *traffic) repeat(ctx context.Context, pause time.Duration, succeeded *atomic.Int64, request func() error) {
	tr.loops.Go(func() {
		for failed := 0; ctx.Err() == nil && failed < 5; time.Sleep(pause) {
			if err := request(); err != nil {
				failed++
				tr.r.t.Errorf("a request failed at %s: %v", time.Now().Format("15:04:05.000"), err)
			} else {
				succeeded.Add(1)
			}
		}
	})
}

// write creates a token, and revokes every tenth one.
func (tr *traffic) write(c client) error {
	const path = "/_security/service/elastic/fleet-server/credential/token"
	body, err := c.expect(http.StatusOK, http.MethodPost, path, tr.admin, "")
	var created struct{ Token struct{ Name, Value string } }
	if err != nil || json.Unmarshal([]byte(body), &created) != nil {
		return errors.Join(errors.New("no token was created"), err)
	}
	if (len(tr.valid)+len(tr.revoked))%10 < 9 {
		tr.valid = append(tr.valid, created.Token.Value)
		return nil
	}
	if _, err = c.expect(http.StatusOK, http.MethodDelete, path+"/"+created.Token.Name, tr.admin, ""); err == nil {
		tr.revoked = append(tr.revoked, created.Token.Value)
	}
	return err
}

// awaitWrites waits for that many more writes, each of which needs a majority.
func (tr *traffic) awaitWrites(count int64) {
	tr.r.t.Helper()
	want := tr.writes.Load() + count
	eventually(tr.r.t, fmt.Sprint(count, " more writes succeeded"), func() error {
		if missing := want - tr.writes.Load(); missing > 0 {
			return fmt.Errorf("%d are missing", missing)
		}
		return nil
	})
}

// stop ends the traffic, and verifies the tokens.
func (tr *traffic) stop() {
	tr.r.t.Helper()
	tr.awaitWrites(1)
	tr.cancel()
	tr.loops.Wait()
	tr.r.t.Logf("%d checks and %d writes succeeded", tr.checks.Load(), tr.writes.Load())
	tr.verify()
}

// verify asks every node about every token.
func (tr *traffic) verify() {
	tr.r.t.Helper()
	for _, address := range tr.r.pods(".status.podIP") {
		c := tr.r.newClient(tr.ca)
		c.host = address
		for status, tokens := range map[int][]string{http.StatusOK: tr.valid, http.StatusUnauthorized: tr.revoked} {
			for _, token := range tokens {
				must(tr.r.t, c.check(status, token))
			}
		}
	}
}
