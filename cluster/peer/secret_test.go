package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"
)

const testSecret = "a join secret for tests, long enough"

// quickSecret is a join secret that is derived in less time.
func quickSecret(t testing.TB, text, clusterName string) *JoinSecret {
	t.Helper()
	s, err := stretch(text, clusterName, 2)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// session returns both ends of a TLS connection.
func session(t *testing.T) (caller, answerer *tls.Conn) {
	t.Helper()
	key, _ := newCSR(t)
	certificate, err := ProvisionalCertificate(key, nil)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	accepted := make(chan *tls.Conn, 1)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			close(accepted)
			return
		}
		secure := tls.Server(conn, &tls.Config{MinVersion: tls.VersionTLS13, NextProtos: []string{protoForm}, Certificates: []tls.Certificate{certificate}})
		_ = secure.Handshake()
		accepted <- secure
	}()
	caller, err = tls.Dial("tcp", l.Addr().String(), &tls.Config{MinVersion: tls.VersionTLS13, NextProtos: []string{protoForm}, InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	answerer = <-accepted
	t.Cleanup(func() { _, _ = caller.Close(), answerer.Close() })
	return caller, answerer
}

// meet lets both sides prove their secrets. Like the nodes, each hangs up after a proof
// that fails.
func meet(t *testing.T, caller, answerer *tls.Conn, of, to *JoinSecret) (called, answered error) {
	t.Helper()
	ctx := within(t, patience)
	done := make(chan error, 1)
	go func() {
		err := to.answer(ctx, answerer)
		if err != nil {
			_ = answerer.Close()
		}
		done <- err
	}()
	called = of.prove(ctx, caller)
	if called != nil {
		_ = caller.Close()
	}
	return called, <-done
}

func TestBothSidesProveTheSecret(t *testing.T) {
	t.Parallel()
	mine, same := quickSecret(t, testSecret, "jeton"), quickSecret(t, testSecret, "jeton")
	caller, answerer := session(t)
	if called, answered := meet(t, caller, answerer, mine, same); called != nil || answered != nil {
		t.Errorf("%v, %v", called, answered)
	}
	for about, other := range map[string]*JoinSecret{
		"another secret":       quickSecret(t, strings.Repeat("another", 6), "jeton"),
		"another cluster.name": quickSecret(t, testSecret, "production"),
	} {
		caller, answerer := session(t)
		called, answered := meet(t, caller, answerer, mine, other)
		if !errors.Is(called, errUnproven) || !errors.Is(answered, errUnproven) {
			t.Errorf("%s: %v, %v", about, called, answered)
		}
	}
}

// A man in the middle has a session with each side and forwards everything.
func TestAManInTheMiddleIsDetected(t *testing.T) {
	t.Parallel()
	secret := quickSecret(t, testSecret, "jeton")
	caller, toCaller := session(t)
	toAnswerer, answerer := session(t)
	go func() { _, _ = io.Copy(toAnswerer, toCaller); _ = toAnswerer.Close() }()
	go func() { _, _ = io.Copy(toCaller, toAnswerer); _ = toCaller.Close() }()
	called, answered := meet(t, caller, answerer, secret, secret)
	if !errors.Is(called, errUnproven) || !errors.Is(answered, errUnproven) {
		t.Errorf("%v, %v", called, answered)
	}
}

func TestAReflectedProofIsRefused(t *testing.T) {
	t.Parallel()
	secret := quickSecret(t, testSecret, "jeton")
	caller, mirror := session(t)
	go func() { _, _ = io.Copy(mirror, mirror) }()
	if err := secret.prove(within(t, patience), caller); !errors.Is(err, errUnproven) {
		t.Error(err)
	}
}

func TestAProofEndsWithItsContext(t *testing.T) {
	t.Parallel()
	secret := quickSecret(t, testSecret, "jeton")
	ctx, cancel := context.WithCancel(t.Context())
	caller, answerer := session(t)
	_, _ = caller.Write([]byte("hello"))
	result := make(chan error, 1)
	go func() { result <- secret.answer(ctx, answerer) }()
	cancel()
	if err := <-result; err == nil {
		t.Error("half a nonce was enough")
	}
}

// An impostor speaks the protocol without the secret.
func TestAnAnswerWithoutAProofIsRefused(t *testing.T) {
	t.Parallel()
	key, _ := newCSR(t)
	certificate, err := ProvisionalCertificate(key, nil)
	if err != nil {
		t.Fatal(err)
	}
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{MinVersion: tls.VersionTLS13, NextProtos: []string{protoForm}, Certificates: []tls.Certificate{certificate}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	received := make(chan []byte, 1)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		nonce := make([]byte, nonceSize)
		_, _ = io.ReadFull(conn, nonce)
		_, _ = conn.Write(nonce)
		_, _ = io.ReadFull(conn, make([]byte, proofSize))
		_, _ = fmt.Fprintf(conn, "%32sHTTP/1.1 200 OK\r\nContent-Length: 18\r\n\r\n{\"state\":\"member\"}", "")
		rest, _ := io.ReadAll(conn)
		received <- rest
	}()
	secret := quickSecret(t, testSecret, "jeton")
	var answer struct{ State string }
	if err := secret.Ask(within(t, patience), new(net.Dialer).DialContext, l.Addr().String(), "presence", nil, &answer); !errors.Is(err, errUnproven) || answer.State != "" {
		t.Errorf("%v, %+v", err, answer)
	}
	if rest := <-received; len(rest) > 0 {
		t.Errorf("it received %q", rest)
	}
}

func TestAJoinSecretIsNotPrinted(t *testing.T) {
	t.Parallel()
	s := quickSecret(t, testSecret, "jeton")
	var log strings.Builder
	slog.New(slog.NewJSONHandler(&log, nil)).Info("x", "secret", s, "config", fmt.Sprintf("%+v %v %#v %x %s", s, *s, s, s.key[:0], s))
	key := fmt.Sprintf("%x", s.key)
	if strings.Contains(log.String(), key[:8]) || strings.Contains(log.String(), fmt.Sprint(s.key[0], " ", s.key[1])) {
		t.Error(log.String())
	}
}

func TestARememberedKeyServesOnlyItsOwnTextAndCluster(t *testing.T) {
	derive := func(text, clusterName string) string {
		secret, err := NewJoinSecret(text, clusterName)
		if err != nil {
			t.Fatal(err)
		}
		return string(secret.key)
	}
	first := derive(testSecret, "staging")
	if derive(testSecret, "staging") != first {
		t.Error("the same secret gives a different key")
	}
	second := derive(testSecret, "production")
	if second == first {
		t.Error("a different cluster gets the same key")
	}
	if derive(testSecret+" changed", "production") == second {
		t.Error("a different text gives the same key")
	}
}

func TestDerivingTheKeyTakesTime(t *testing.T) {
	t.Parallel()
	began := time.Now()
	if _, err := stretch(testSecret, "jeton", stretching); err != nil {
		t.Fatal(err)
	}
	t.Logf("each start of a node, and each guess, takes %v", time.Since(began))
}
