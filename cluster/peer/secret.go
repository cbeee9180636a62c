package peer

import (
	"context"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
)

// JoinSecret is the key derived from the secret that all nodes of a cluster were given.
// It is valid for one cluster.name, and is never sent.
type JoinSecret struct{ key []byte }

// stretching is the number of PBKDF2 rounds. They cost 0.1 to 0.2 s at each start of a
// process, and for each guess of an attacker who has seen a proof.
const stretching = 600_000

// lastSecret is the result of the latest NewJoinSecret, for nodes that start in the same process, or start again.
var lastSecret atomic.Pointer[derivedSecret]

type derivedSecret struct {
	input  [sha256.Size]byte // a digest, so that the secret's text does not stay in memory
	secret *JoinSecret
}

// NewJoinSecret derives the key from the secret's text. It takes 0.1 to 0.2 s, unless the previous call had the
// same arguments.
func NewJoinSecret(text, clusterName string) (*JoinSecret, error) {
	input := sha256.Sum256(fmt.Appendf(nil, "%q%q", clusterName, text))
	if last := lastSecret.Load(); last != nil && last.input == input {
		return last.secret, nil
	}
	secret, err := stretch(text, clusterName, stretching)
	if err == nil {
		lastSecret.Store(&derivedSecret{input, secret})
	}
	return secret, err
}

func stretch(text, clusterName string, rounds int) (*JoinSecret, error) {
	key, err := pbkdf2.Key(sha256.New, text, []byte(protoForm+"\x00"+clusterName), rounds, sha256.Size)
	if err != nil {
		return nil, fmt.Errorf("stretch the join secret: %w", err)
	}
	return &JoinSecret{key}, nil
}

// LogValue implements slog.LogValuer; the key is left out.
func (JoinSecret) LogValue() slog.Value { return slog.StringValue("join secret") }

// Format implements fmt.Formatter for every verb; the key is left out.
func (JoinSecret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "join secret") }

// The labels of the roles: a proof that is sent back proves nothing.
const (
	roleCaller   = "caller"
	roleAnswerer = "answerer"
)

const (
	nonceSize = 32
	proofSize = sha256.Size
)

// errUnproven: the other side has not shown that it has the secret.
var errUnproven = errors.New("cluster: the other side did not prove the join secret")

// proof is an HMAC over the role, the TLS session and both nonces. Two sessions never
// share their exporter, so an attacker in the middle cannot pass a proof on.
func (s *JoinSecret) proof(role string, session tls.ConnectionState, caller, answerer []byte) ([]byte, error) {
	exported, err := session.ExportKeyingMaterial("EXPORTER-"+protoForm, nil, sha256.Size)
	if err != nil {
		return nil, err
	}
	mac := hmac.New(sha256.New, s.key)
	for _, part := range [][]byte{[]byte(role + "\x00"), exported, caller, answerer} {
		mac.Write(part)
	}
	return mac.Sum(nil), nil
}

// prove is the caller's side. The caller shows its proof first, so that an attacker who
// only connects to a node gets nothing on which to try guesses.
func (s *JoinSecret) prove(ctx context.Context, conn *tls.Conn) error {
	defer boundTo(ctx, conn)()
	mine := make([]byte, nonceSize)
	_, _ = rand.Read(mine)
	if _, err := conn.Write(mine); err != nil {
		return err
	}
	theirs := make([]byte, nonceSize)
	if _, err := io.ReadFull(conn, theirs); err != nil {
		return err
	}
	proof, err := s.proof(roleCaller, conn.ConnectionState(), mine, theirs)
	if err != nil {
		return err
	}
	if _, err := conn.Write(proof); err != nil {
		return err
	}
	err = s.expect(roleAnswerer, conn, mine, theirs)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w; use the same cluster.join_secret_file and cluster.name on both nodes", errUnproven)
	}
	return err
}

// answer is the other side of prove.
func (s *JoinSecret) answer(ctx context.Context, conn *tls.Conn) error {
	defer boundTo(ctx, conn)()
	theirs := make([]byte, nonceSize)
	if _, err := io.ReadFull(conn, theirs); err != nil {
		return err
	}
	mine := make([]byte, nonceSize)
	_, _ = rand.Read(mine)
	if _, err := conn.Write(mine); err != nil {
		return err
	}
	if err := s.expect(roleCaller, conn, theirs, mine); err != nil {
		return err
	}
	proof, err := s.proof(roleAnswerer, conn.ConnectionState(), theirs, mine)
	if err != nil {
		return err
	}
	_, err = conn.Write(proof)
	return err
}

// expect reads the other side's proof and compares it in constant time.
func (s *JoinSecret) expect(role string, conn *tls.Conn, caller, answerer []byte) error {
	got := make([]byte, proofSize)
	if _, err := io.ReadFull(conn, got); err != nil {
		return err
	}
	want, err := s.proof(role, conn.ConnectionState(), caller, answerer)
	if err != nil {
		return err
	}
	if !hmac.Equal(got, want) {
		return errUnproven
	}
	return nil
}

// boundTo closes the connection if ctx ends before the returned function is called.
func boundTo(ctx context.Context, conn net.Conn) func() bool {
	return context.AfterFunc(ctx, func() { _ = conn.Close() })
}

// Ask sends one question to the node at the address, after both sides have proven the
// secret.
func (s *JoinSecret) Ask(ctx context.Context, dial DialFunc, address, name string, body []byte, answer any) error {
	data, err := askOnce(ctx, name, body, func(ctx context.Context) (net.Conn, error) { return s.connect(ctx, dial, address) })
	if err != nil {
		return err
	}
	return json.Unmarshal(data, answer)
}

func (s *JoinSecret) connect(ctx context.Context, dial DialFunc, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, ConnectTimeout)
	defer cancel()
	conn, err := dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	// A node without a cluster cannot check certificates. The proof is bound to the TLS
	// session instead.
	secure := tls.Client(conn, &tls.Config{
		MinVersion:             tls.VersionTLS13,
		NextProtos:             []string{protoForm, "http/1.1"}, // only an HTTPS port chooses the second
		SessionTicketsDisabled: true,
		InsecureSkipVerify:     true,
	})
	err = secure.HandshakeContext(ctx)
	if err == nil && secure.ConnectionState().NegotiatedProtocol != protoForm || errors.As(err, new(tls.RecordHeaderError)) {
		err = errors.New("that is not a transport port; put the node's transport.port in discovery.seed_hosts")
	}
	if err == nil {
		err = s.prove(ctx, secure)
	}
	if err != nil {
		_ = conn.Close()
		return nil, explained(err)
	}
	return secure, nil
}

// explained adds what to do where the error of the handshake does not say it.
func explained(err error) error {
	if strings.Contains(err.Error(), "no application protocol") {
		return errors.New("the node there takes no join secret; set cluster.join_secret_file there too")
	}
	return err
}
