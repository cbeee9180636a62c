package client

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// caCheckEvery is how often requests read the CA file.
const caCheckEvery = time.Second

// caFile has the last usable contents of a file with CA certificates. Requests read it, because a Client has no
// Close that could stop a goroutine.
type caFile struct {
	log *slog.Logger

	mu       sync.Mutex
	path     string // "" for the system's CAs
	text     string
	roots    *x509.CertPool // replaced only if the certificates differ
	digests  []string       // the fingerprints of roots
	checked  time.Time
	unusable bool // the log has said so
}

// followCA returns a transport like base that trusts the certificates in a file, or those of the system if path is "".
func followCA(path string, base *http.Transport, nodes *nodeList, log *slog.Logger) (http.RoundTripper, error) {
	if path == "" {
		return &caTransport{file: &caFile{log: log}, nodes: nodes, current: base}, nil
	}
	text, err := readText(path)
	if err != nil {
		return nil, fmt.Errorf("jeton: cannot read the CA: %w", err)
	}
	roots, digests, _ := parseCAs(text) // a damaged file is better than none
	if roots == nil {
		return nil, fmt.Errorf("jeton: %s contains no PEM certificate", path)
	}
	base.TLSClientConfig.RootCAs = roots
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		nodes.checkConnections(base)
		return base, nil // a pipe, such as a shell's <(command), can be read only once
	}
	if absolute, err := filepath.Abs(path); err == nil { // the program may change its directory
		path = absolute
	}
	return &caTransport{file: &caFile{path: path, log: log, text: text, roots: roots, digests: digests, checked: time.Now()}, nodes: nodes, current: base}, nil
}

// parseCAs returns the certificates, or nil if there are none, their fingerprints, and whether the text ends
// within a PEM block.
func parseCAs(text string) (roots *x509.CertPool, digests []string, truncated bool) {
	const begin = "-----BEGIN "
	// Files may be indented, or joined without a line break.
	var rest []byte
	for line := range strings.Lines(strings.ReplaceAll(text, "-----"+begin, "-----\n"+begin)) {
		rest = append(append(rest, strings.Trim(strings.TrimSpace(line), "\u200b")...), '\n')
	}
	if roots = x509.NewCertPool(); !roots.AppendCertsFromPEM(rest) {
		return nil, nil, false
	}
	for block, after := pem.Decode(rest); block != nil; block, after = pem.Decode(rest) {
		digests, rest = append(digests, fingerprint(block.Bytes)), after
	}
	tail := strings.TrimSpace(string(rest))
	return roots, digests, strings.Contains(tail, begin) || tail != "" && strings.HasPrefix(begin, tail)
}

// rootsWithin returns the certificates, after reading the file unless that was done within maxAge.
func (f *caFile) rootsWithin(maxAge time.Duration) *x509.CertPool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if time.Since(f.checked) >= maxAge {
		err := f.reload()
		if err != nil && !f.unusable {
			f.log.Warn("cannot use the CA file, so its previous certificates stay in use; replace it with the output of 'jeton ca cert'", "file", f.path, "error", err)
		}
		f.checked, f.unusable = time.Now(), err != nil
	}
	return f.roots
}

// switchTo reads the file at path now, and follows that file from then on.
func (f *caFile) switchTo(path string) {
	f.mu.Lock()
	f.path = path
	f.mu.Unlock()
	f.rootsWithin(0)
}

// fingerprints returns those of the certificates that requests trust, or nil for the system's CAs.
func (f *caFile) fingerprints() []string {
	f.rootsWithin(caCheckEvery)
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.digests
}

// reload compares the contents, because a file's size and time can stay the same.
func (f *caFile) reload() error {
	if f.path == "" {
		f.text, f.roots, f.digests = "", nil, nil
		return nil
	}
	text, err := readText(f.path)
	if err != nil || text == f.text {
		return err
	}
	roots, digests, truncated := parseCAs(text)
	switch {
	case roots == nil:
		return errors.New("it contains no PEM certificate")
	case truncated:
		return errors.New("its last certificate is incomplete")
	}
	if f.text = text; !roots.Equal(f.roots) {
		f.roots, f.digests = roots, digests
		f.log.Info("loaded the changed CA file", "file", f.path)
	}
	return nil
}

// caTransport replaces its transport when the CA file or the cluster changes. No further request then uses a connection that
// a dropped CA has verified, while requests in progress finish.
type caTransport struct {
	file  *caFile
	nodes *nodeList

	mu      sync.Mutex
	current *http.Transport
	cluster string // for which current checks its connections
}

// RoundTrip implements [http.RoundTripper].
func (t *caTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if isStream(req) { // it gets only one attempt
		return t.transportWithin(0).RoundTrip(req)
	}
	used := t.transportWithin(caCheckEvery)
	resp, err := used.RoundTrip(req)
	if err == nil || !errors.As(err, new(*tls.CertificateVerificationError)) {
		return resp, err
	}
	// The file may have been replaced just before the nodes switched. The request was not sent.
	next := t.transportWithin(0)
	if next == used {
		return nil, err
	}
	if req.GetBody != nil {
		req = req.WithContext(req.Context())
		if req.Body, err = req.GetBody(); err != nil {
			return nil, err
		}
	}
	return next.RoundTrip(req)
}

// transportWithin returns the transport for contents of the file that are at most maxAge old.
func (t *caTransport) transportWithin(maxAge time.Duration) *http.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	cluster := t.nodes.clusterUUID()
	if roots, retired := t.file.rootsWithin(maxAge), t.current; roots != retired.TLSClientConfig.RootCAs || cluster != t.cluster {
		t.current, t.cluster = retired.Clone(), cluster
		t.current.TLSClientConfig.RootCAs = roots
		t.nodes.checkConnections(t.current)
		go retired.CloseIdleConnections() // also closes those that become idle later; closing one can block
	}
	return t.current
}

// clone returns a transport that follows the same file, and shares no connection.
func (t *caTransport) clone() *caTransport {
	return &caTransport{file: t.file, nodes: t.nodes, current: t.transportWithin(caCheckEvery).Clone()}
}

// CloseIdleConnections is called by [http.Client.CloseIdleConnections].
func (t *caTransport) CloseIdleConnections() { t.transportWithin(caCheckEvery).CloseIdleConnections() }
