package node

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io/fs"
	"slices"

	"jeton/cluster/peer"
	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
)

// identityFiles are those by which a member proves its id and recognises its cluster.
var identityFiles = []string{identityFile, caFile, certFile, keyFile}

// identityContent has the content of the identityFiles, by name.
type identityContent map[string][]byte

func (id *identity) readFiles() (identityContent, error) {
	content := identityContent{}
	for _, name := range slices.Backward(identityFiles) { // a renewal writes the CAs before the certificate
		data, err := integrity.ReadFile(id.path(name))
		if errors.Is(err, fs.ErrNotExist) {
			return nil, integrity.Damaged(id.path(name), errors.New("it is missing"))
		}
		if err != nil {
			return nil, err
		}
		content[name] = data
	}
	return content, nil
}

// check returns an *integrity.Damage unless the files fit together. The signatures in them serve as checksums.
func (id *identity) check(content identityContent) error {
	damaged := func(name, problem string) error { return integrity.Damaged(id.path(name), errors.New(problem)) }
	stored := identity{dir: id.dir}
	if err := stored.decode(content[identityFile]); err != nil {
		return err
	}
	if !intactCAs(content[caFile]) {
		return damaged(caFile, "it has an invalid certificate")
	}
	if err := peer.CheckCertificate(peer.Certificate{Certificate: content[certFile]}, content[caFile], stored.ID); err != nil {
		return damaged(certFile, "it is not a certificate of this node's id from the cluster's CA")
	}
	if _, err := tls.X509KeyPair(content[certFile], content[keyFile]); err != nil {
		return damaged(keyFile, "it is not the key of this node's certificate")
	}
	return nil
}

// intactCAs reports whether the text has only certificates that have signed themselves.
func intactCAs(text []byte) bool {
	t, err := newTrust(0, text)
	if err != nil {
		return false
	}
	var whole []byte
	for _, ca := range t.certs {
		if ca.CheckSignatureFrom(ca) != nil {
			return false
		}
		whole = append(whole, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Raw})...)
	}
	return slices.EqualFunc(bytes.Fields(whole), bytes.Fields(text), bytes.Equal)
}

// checkIdentity verifies the identityFiles of a member, and remembers the result for the cluster's health.
func (n *Node) checkIdentity() error {
	content, err := n.id.readFiles()
	// Verifying the signatures every time would cost more than the rest of an idle node's work.
	sum := integrity.Checksum(content[identityFile], content[caFile], content[certFile], content[keyFile])
	if err == nil && n.findings.intactIdentity.Load() != sum {
		if err = n.id.check(content); err == nil {
			n.findings.intactIdentity.Store(sum)
		}
	}
	damage, _ := errors.AsType[*integrity.Damage](err)
	n.findings.identity.Store(damage)
	n.findings.identityErr.Store(&err)
	return err
}

// watchIdentity writes the missing identityFiles of a running node back, and logs other damage to them once.
func (n *Node) watchIdentity() {
	n.watchPermissions()
	n.restoreIdentity()
	known := n.findings.identity.Load() != nil
	if err := n.checkIdentity(); integrity.IsDamage(err) && !known {
		n.log.Error(err.Error() + "; this node works, but will not start again; see " + integrity.Runbook)
	}
}

// restoreIdentity leaves the files to the rescue if the log is gone too, because the plan must be written first.
func (n *Node) restoreIdentity() {
	missing := slices.IndexFunc(identityFiles, n.id.lacks)
	if missing >= 0 && n.cluster.CheckLog() == nil && n.certs.restoreFiles() == nil {
		n.cured(integrity.Damaged(n.id.path(identityFiles[missing]), integrity.ErrDeleted))
	}
}

// restoreFiles writes the missing identityFiles from memory, unless the node was removed.
func (c *certificates) restoreFiles() error {
	id, pair := c.id, c.certificate()
	c.mu.Lock()
	defer c.mu.Unlock()
	id.mu.Lock()
	defer id.mu.Unlock()
	if id.Phase == phaseRemoved {
		return id.errRemoved()
	}
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		return err
	}
	var chain []byte
	for _, der := range pair.Certificate[:len(pair.Certificate)-1] { // without the CA
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	if id.lacks(identityFile) {
		err = id.save(id.Format, id.Phase)
	}
	for name, content := range (identityContent{caFile: c.kept.pem, certFile: chain, keyFile: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})}) {
		if id.lacks(name) {
			err = errors.Join(err, localfile.Write(id.path(name), content))
		}
	}
	return err
}

// loadIdentity verifies a member's certificates, and uses them.
func (n *Node) loadIdentity() error {
	if err := n.checkIdentity(); err != nil {
		return identityError(err)
	}
	return n.certs.load()
}

// identityError says what to do if the error is damage to the identityFiles.
func identityError(err error) error {
	if integrity.IsDamage(err) {
		return errNeedsOperator(err, "it needs that file to prove who it is: replace this node only if the other voters are a majority, and otherwise keep its data for `jeton node recover`")
	}
	return err
}
