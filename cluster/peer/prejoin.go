package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"
)

// Before a new node is admitted, the leader calls it back at the address that it
// publishes. Without that, a node that listens on loopback would become a member that
// nobody can reach.
//
// A call back is a TLS handshake and nothing else: the node that answers must have the key
// that the new node's certificate request names. So the leader sends nothing that the new
// node has chosen. Members have certificates: MemberAt tests their addresses.

// CallBack connects to the node at the address that it publishes, and hangs up.
func CallBack(ctx context.Context, dial DialFunc, n Node) error {
	ctx, cancel := context.WithTimeout(ctx, ConnectTimeout)
	defer cancel()
	conn, err := dial(ctx, "tcp", n.TransportAddress)
	if err != nil {
		return err
	}
	defer conn.Close()
	return tls.Client(conn, &tls.Config{
		MinVersion:             tls.VersionTLS13,
		NextProtos:             []string{protoCallBack},
		SessionTicketsDisabled: true,
		InsecureSkipVerify:     true, // the key is all that a new node can prove
		VerifyConnection: func(cs tls.ConnectionState) error {
			if Fingerprint(cs.PeerCertificates[0].RawSubjectPublicKeyInfo) != n.Key {
				return errors.New("another node answers there")
			}
			return nil
		},
	}).HandshakeContext(ctx)
}

// Unreachable is the error for a new node that who cannot call back.
func Unreachable(who string, n Node) error {
	step := "open that port to the other nodes, or correct transport.publish_host if the address is wrong"
	if host, _, _ := net.SplitHostPort(n.TransportAddress); host == "localhost" || net.ParseIP(host).IsLoopback() {
		step = "set network.host to an address that the other nodes can reach, such as _site_"
	}
	return &NotYet{who + " cannot connect to this node at " + n.TransportAddress + "; " + step}
}

// PreJoinConfig is what a PreJoinPort needs. WrongSecret is as in Config.
type PreJoinConfig struct {
	Listener    net.Listener
	Key         []byte      // PEM; the node answers call backs with it
	Secret      *JoinSecret // nil: the port only answers call backs
	WrongSecret func(address string)
	Logger      *slog.Logger
}

// PreJoinPort is the cluster port of a node that has no certificate of a cluster yet. It
// answers call backs, and the questions of nodes that prove the join secret.
type PreJoinPort struct {
	acceptor *acceptor
	server   *server
}

// ServePreJoin answers at the listener until Close.
func ServePreJoin(cfg PreJoinConfig, handlers map[string]Handler) (*PreJoinPort, error) {
	certificate, err := ProvisionalCertificate(cfg.Key, nil)
	if err != nil {
		return nil, err
	}
	a := newAcceptor(cfg.Listener, cfg.Secret, cfg.WrongSecret, cfg.Logger, protoForm)
	a.config = &tls.Config{
		MinVersion:             tls.VersionTLS13,
		SessionTicketsDisabled: true,
		NextProtos:             []string{protoCallBack},
		Certificates:           []tls.Certificate{certificate},
	}
	if cfg.Secret != nil {
		a.config.NextProtos = []string{protoForm, protoCallBack}
	}
	s := serve(a.by[protoForm], newNodeLimits, handlers, cfg.Logger)
	a.done.Go(a.accept)
	return &PreJoinPort{a, s}, nil
}

// Close leaves the listener open for the cluster. A node whose question is interrupted
// asks again.
func (p *PreJoinPort) Close() error {
	err := p.acceptor.release()
	p.server.close()
	return err
}

// AnswerCallBacks answers call backs with the node's key until stop is called. The listener
// stays open.
func AnswerCallBacks(l net.Listener, key []byte, log *slog.Logger) (stop func() error, err error) {
	p, err := ServePreJoin(PreJoinConfig{Listener: l, Key: key, Logger: log}, nil)
	if err != nil {
		return nil, err
	}
	return p.Close, nil
}

// release closes the port, and leaves its listener open for the cluster.
func (a *acceptor) release() error {
	listener, ok := a.listener.(interface{ SetDeadline(time.Time) error })
	if !ok {
		return fmt.Errorf("cluster: a %T cannot be left open", a.listener)
	}
	a.closeQueues()
	err := listener.SetDeadline(time.Now()) // wakes the accept
	a.done.Wait()
	if err != nil {
		return err
	}
	return listener.SetDeadline(time.Time{})
}
