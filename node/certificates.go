package node

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/system/localfile"
	"jeton/node/settings"
	"jeton/ops"
)

// certificates are this node's certificate and the CAs that it trusts. The certificate
// proves the node's id to other nodes and, unless TLS files are configured, its host name
// to clients.
type certificates struct {
	id    *identity
	hosts []string // names and addresses that the certificate must be valid for
	state *fsm.Machine
	now   func() time.Time
	log   *slog.Logger

	// The last certificate of current's chain is that of the CA that issued it.
	current  atomic.Pointer[tls.Certificate]
	trusted  atomic.Pointer[trust]
	caughtUp atomic.Bool // the state has been up to date since the start

	mu       sync.Mutex // guards the files and kept
	kept     *trust     // what the files hold
	retry    time.Time  // when a failed renewal is tried again; only maintain uses it
	renewals atomic.Uint64
	failures atomic.Uint64

	provisional struct {
		sync.Mutex
		*tls.Certificate
	}
}

// renewalPause is the time between attempts to renew, if they fail.
const renewalPause = time.Minute

// request creates the node's key, unless there is one, and a certificate request. A node
// that has a certificate keeps its key, because the other nodes know the node by it.
func (c *certificates) request() (csr []byte, err error) {
	key, err := os.ReadFile(c.id.path(keyFile))
	if errors.Is(err, os.ErrNotExist) && c.certificate() == nil {
		if key, err = peer.NewKey(); err == nil {
			err = localfile.Write(c.id.path(keyFile), key)
		}
	}
	if err != nil {
		return nil, err
	}
	return peer.NewCSR(key, c.hosts)
}

// keep saves the certificate that the cluster issued to this new node, and uses it.
func (c *certificates) keep(issued peer.Certificate) error {
	t, err := newTrust(issued.Version, issued.CA)
	if err != nil {
		return fmt.Errorf("the cluster's CA certificate: %w", err)
	}
	if err := writeTrust(c.id, t); err != nil {
		return err
	}
	if err := localfile.Write(c.id.path(certFile), issued.Certificate); err != nil {
		return err
	}
	return c.load()
}

// load reads the certificates from disk and uses them.
func (c *certificates) load() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	t, err := readTrust(c.id)
	if err != nil {
		return err
	}
	c.kept = t
	c.trusted.Store(t)
	return c.use()
}

// use reads the node's own certificate from disk and presents it from now on.
func (c *certificates) use() error {
	pair, err := tls.LoadX509KeyPair(c.id.path(certFile), c.id.path(keyFile))
	if err != nil {
		return fmt.Errorf("this node's certificate: %w", err)
	}
	// The chain includes the CA, so that a new node can check its fingerprint.
	pair.Certificate = append(pair.Certificate, c.trusted.Load().issuer(pair.Leaf))
	c.current.Store(&pair)
	return nil
}

// forClients is this node's certificate. Until it has one, it is a self-signed one, so that
// health probes, which verify nothing, get an answer.
func (c *certificates) forClients() (*tls.Certificate, error) {
	if mine := c.certificate(); mine != nil {
		return mine, nil
	}
	c.provisional.Lock()
	defer c.provisional.Unlock()
	if c.provisional.Certificate == nil {
		key, err := peer.NewKey()
		if err != nil {
			return nil, err
		}
		made, err := peer.ProvisionalCertificate(key, c.hosts)
		if err != nil {
			return nil, err
		}
		c.provisional.Certificate = &made
	}
	return c.provisional.Certificate, nil
}

func (c *certificates) certificate() *tls.Certificate { return c.current.Load() }

// pool is called for each connection, so the node rejects the previous CA as soon as its
// state holds the end of a rotation.
func (c *certificates) pool() *x509.CertPool { return c.follow().pool }

// follow returns the trusted CAs, and updates them first if the state has newer ones.
func (c *certificates) follow() *trust {
	for {
		known, state := c.trusted.Load(), c.state.Current()
		if state.CA() == nil || known.unlabeled && !c.caughtUp.Load() || !known.unlabeled && state.CARotation().Version <= known.version {
			return known
		}
		newer, err := newTrust(state.CARotation().Version, trustedBy(state))
		if err != nil { // should not happen: they are parsed before they are proposed
			c.log.Error("the cluster's CA certificates cannot be read; the previous ones stay in use", "error", err)
			return known
		}
		if c.trusted.CompareAndSwap(known, newer) {
			return newer
		}
	}
}

// persist saves the trusted CAs for the next start.
func (c *certificates) persist() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.follow()
	if t == c.kept {
		return nil
	}
	if err := writeTrust(c.id, t); err != nil {
		return err
	}
	c.kept = t
	return nil
}

// caPEM is the cluster's CA certificate as this node knows it; during a rotation, both.
func (c *certificates) caPEM() ([]byte, error) { return os.ReadFile(c.id.path(caFile)) }

// report is what this node reports to the others about its certificates.
func (c *certificates) report() ops.NodeCertificates {
	pair := c.certificate()
	if pair == nil {
		return ops.NodeCertificates{} // it has not joined yet
	}
	if err := c.persist(); err != nil {
		c.log.Warn("cannot save the cluster's CA certificates; trying again", "error", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return ops.NodeCertificates{
		Trusted: c.kept.fingerprints(),
		Version: c.kept.version,
		Issuer:  peer.Fingerprint(pair.Certificate[len(pair.Certificate)-1]),
		Expires: pair.Leaf.NotAfter,
	}
}

// due reports whether the certificate should be replaced: because the last third of its
// life has begun, because it is not valid yet (the signer's clock was ahead), because
// another CA signs now, or because the node has a new address.
func (c *certificates) due(now time.Time, t *trust) bool {
	pair := c.certificate()
	leaf := pair.Leaf
	life := leaf.NotAfter.Sub(leaf.NotBefore)
	early := now.Before(leaf.NotBefore) && leaf.NotBefore.After(t.certs[0].NotBefore) // else the next one would be too
	if early || leaf.NotAfter.Sub(now) < life/3 || !t.signed(pair) {
		return true
	}
	return slices.ContainsFunc(c.hosts, func(h string) bool { return leaf.VerifyHostname(h) != nil })
}

// maintain saves the trusted CAs and renews the certificate, if either is due. What fails
// is tried again.
func (c *certificates) maintain(sign func(csr []byte, id string) (peer.Certificate, error)) {
	now := c.now()
	if wait := c.retry.Sub(now); 0 < wait && wait <= renewalPause { // longer: the clock was set back
		return
	}
	t := c.follow()
	// A state that is older than the trusted CAs may name a CA that no longer signs.
	upToDate := c.state.Current().CA() != nil && c.state.Current().CARotation().Version == t.version
	err := c.persist()
	if err == nil && (!upToDate || !c.due(now, t)) {
		return
	}
	if err == nil {
		err = c.renew(sign)
	}
	if err != nil {
		c.retry = now.Add(renewalPause)
		c.failures.Add(1)
		c.log.Warn("cannot renew this node's certificate; trying again", "expires", c.certificate().Leaf.NotAfter, "error", err)
		return
	}
	c.renewals.Add(1)
	c.log.Info("this node's certificate was renewed", "expires", c.certificate().Leaf.NotAfter)
}

func (c *certificates) renew(sign func(csr []byte, id string) (peer.Certificate, error)) error {
	csr, err := c.request()
	if err != nil {
		return err
	}
	issued, err := sign(csr, c.id.ID)
	if err != nil {
		return err
	}
	// Never replace a working certificate by one that peers would reject: open connections
	// would hide that until the next start.
	if err := peer.CheckCertificate(issued, c.follow().pem, c.id.ID); err != nil {
		return fmt.Errorf("the other nodes would reject the certificate from the cluster's CA: %w", err)
	}
	if err := localfile.Write(c.id.path(certFile), issued.Certificate); err != nil {
		return err
	}
	return c.use()
}

// sharedName is a name that the certificates of all nodes have, so that a gateway can verify
// whichever node it reaches.
const sharedName = "jeton"

// hostsOf are the names and addresses of a node.
func hostsOf(s settings.Settings) []string {
	hosts := []string{sharedName, "localhost", "127.0.0.1", "::1"}
	for _, h := range slices.Concat([]string{s.HTTPPublish(), s.TransportPublish(), s.NodeName}, s.HTTPCertificateNames) {
		if usableHost(h) && !slices.Contains(hosts, h) {
			hosts = append(hosts, h)
		}
	}
	return hosts
}

// dnsName matches the names that a certificate can hold. A node's name may be any text, such as Büro-PC.
var dnsName = regexp.MustCompile(`^[\w.-]+$`)

// usableHost reports whether a certificate can be issued for the name.
func usableHost(h string) bool {
	if net.ParseIP(h) != nil {
		return true
	}
	c := x509.Certificate{DNSNames: []string{h}}
	return dnsName.MatchString(h) && c.VerifyHostname(h) == nil
}

// certificateTick is how often a node checks its certificates. Most checks only compare
// numbers.
const certificateTick = time.Second

// identityTicks is after how many ticks a node reads its identityFiles again. Reading them is a large part of an
// idle node's work, and their damage does no harm before the next start.
const identityTicks = 10

// keepCertificates renews the node's certificate in time, follows the cluster's trusted
// CAs and, on the leader, advances a CA rotation. What fails is retried at the next tick.
func (n *Node) keepCertificates() {
	tick := time.NewTicker(certificateTick)
	defer tick.Stop()
	logged := map[string]string{}
	for ticks := 0; ; ticks++ {
		if n.clock.WhyBehind() == "" { // otherwise the new certificate could have expired already
			n.certs.maintain(registry{n.adapter}.Sign)
		}
		if ticks%identityTicks == 0 {
			n.watchIdentity()
		}
		n.checkDates(logged)
		n.advanceCA(n.ctx)
		select {
		case <-tick.C:
		case <-n.ctx.Done():
			return
		}
	}
}

// checkDates warns if clients refuse, or will soon refuse, a certificate that the node
// cannot renew by itself. logged has the last warning about each certificate.
func (n *Node) checkDates(logged map[string]string) {
	check := func(what string, c *x509.Certificate, todo string) {
		problem := datesProblem(c, n.clock.Now())
		if problem != logged[what] && problem != "" {
			n.log.Warn(what+" "+problem+": "+todo, "valid_from", c.NotBefore, "expires", c.NotAfter)
		}
		logged[what] = problem
	}
	check("the certificate of the cluster's CA", n.certs.follow().certs[0], "check this machine's clock; if it is right, run `jeton ca rotate`")
	if given := n.client.Given(); given != nil {
		check("the certificate of xpack.security.http.ssl.certificate", given.Leaf, "check this machine's clock; if it is right, replace the file")
	}
}

// datesProblem says why clients refuse the certificate now or soon; "" if they do not.
func datesProblem(c *x509.Certificate, now time.Time) string {
	const notice = 14 * 24 * time.Hour // or a tenth of the certificate's life, if that is less
	switch left := c.NotAfter.Sub(now); {
	case now.Before(c.NotBefore):
		return "is not valid yet"
	case left < 0:
		return "has expired"
	case left < min(notice, c.NotAfter.Sub(c.NotBefore)/10):
		return "expires soon"
	}
	return ""
}

func (n *Node) advanceCA(ctx context.Context) {
	if !n.state.Current().CARotation().UnderWay() || !n.Leads() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, upkeepTime)
	defer cancel()
	if err := n.ops.AdvanceCARotation(ctx); err != nil {
		n.log.Debug("cannot advance the rotation of the cluster's CA; trying again", "error", err)
	}
}

// newCA makes a CA for a rotation.
func newCA(name string) (fsm.CA, error) {
	ca, err := peer.NewCA(name)
	return fsm.CA{Certificate: string(ca.Certificate), Key: fsm.Sensitive(ca.Key)}, err
}
