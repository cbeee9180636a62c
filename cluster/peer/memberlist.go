package peer

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"jeton/internal/integrity"
)

// memberList is what this node knows about the members and their keys. It is on disk
// because a node that starts must recognise members before it can learn anything: its
// registry is then that of an old snapshot, or empty.
type memberList struct {
	path    string
	members atomic.Pointer[knownMembers] // replaced, never changed in place

	mu    sync.Mutex // one update at a time; handshakes do not wait for the disk
	saved bool       // whether the file holds the members
}

// knownMembers are the members as a node knows them. A new node begins with those of the
// leader that admits it.
type knownMembers struct {
	Index   uint64            `json:"index"` // where the registry stood
	Keys    map[string]string `json:"keys"`  // by node id; "" as Node.Key
	Removed []string          `json:"removed,omitempty"`
	// Endorsements are this node's own (see endorse), and those of the members that made
	// them.
	Endorsements [][]byte `json:"endorsements,omitempty"`
}

const membersFile = "members.json" // beside the log

func openMemberList(dir string) (*memberList, error) {
	l := &memberList{path: filepath.Join(dir, membersFile), saved: true}
	members, err := readCache[knownMembers](l.path)
	l.members.Store(&members)
	return l, err
}

func (l *memberList) known() knownMembers { return *l.members.Load() }

// update records what the registry says, which stands at index or later, and reports
// whether anything changed.
func (l *memberList) update(index uint64, r Registry, inCluster func(id string) bool) (changed bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	known := l.known()
	if index < known.Index {
		return false, nil
	}
	next := knownMembers{Index: index, Keys: map[string]string{}, Endorsements: known.Endorsements}
	for _, n := range r.Nodes() {
		next.Keys[n.ID] = n.Key
	}
	for _, id := range r.RemovedNodes() {
		if inCluster(id) { // its vote may be needed for its own removal
			next.Keys[id] = known.Keys[id]
		} else {
			next.Removed = append(next.Removed, id)
		}
	}
	if !maps.Equal(next.Keys, known.Keys) || !slices.Equal(next.Removed, known.Removed) {
		l.members.Store(&next)
		l.saved, changed = false, true
	}
	if !l.saved {
		err = integrity.WriteJSON(l.path, l.known())
		l.saved = err == nil
	}
	return changed, err
}

var (
	// errRemoved: the node was a member.
	errRemoved = errors.New("the node was removed from the cluster")
	// errForged: the node has a certificate of the cluster's CA, and was never admitted.
	errForged = errors.New("the certificate of the cluster's CA is no member's")
)

// check returns nil if the node with that key is a member, or else why not. A node that
// is not in the list may have been admitted since: then a chain of endorsements leads
// from it to a member that is.
func (k knownMembers) check(id, key string, endorsements []*x509.Certificate) error {
	known, listed := k.Keys[id]
	switch {
	case slices.Contains(k.Removed, id):
		return errRemoved
	case !k.haveKeys():
		return nil
	case listed && (known == "" || known == key):
		return nil
	case listed:
		return fmt.Errorf("%w: node %s was admitted with another key", errForged, id)
	case len(endorsements) == 0:
		return fmt.Errorf("%w: node %s is unknown, and no known member has endorsed it", errForged, id)
	}
	by, byKey, err := endorser(endorsements[0], id, key)
	if err != nil {
		return err
	}
	return k.check(by, byKey, endorsements[1:])
}

// haveKeys is false while the cluster is being bootstrapped. Until a key is recorded,
// certificates must be enough.
func (k knownMembers) haveKeys() bool {
	for _, key := range k.Keys {
		if key != "" {
			return true
		}
	}
	return false
}

// maxEndorsements bounds the chain that a node presents. A member that was down while
// more generations of members than that came and went does not recognise the latest.
const maxEndorsements = 16

// endorse certifies, with this node's own key, that the cluster has admitted the node to
// which the certificate was issued. Somebody who has only the CA's key cannot do that. An
// endorsement is a certificate so that it fits into the chain of TLS, which ignores it
// and its dates.
func endorse(issued Certificate, by string, own *tls.Certificate) ([]byte, error) {
	admitted, err := ParseCertificate(issued.Certificate)
	if err != nil {
		return nil, err
	}
	endorsement := &x509.Certificate{SerialNumber: newSerial(), Subject: admitted.Subject, NotBefore: time.Unix(0, 0), NotAfter: time.Unix(0, 0)}
	// The whole key, because members know only its fingerprint.
	signer := &x509.Certificate{Subject: pkix.Name{CommonName: by}, SubjectKeyId: own.Leaf.RawSubjectPublicKeyInfo}
	return x509.CreateCertificate(rand.Reader, endorsement, signer, admitted.PublicKey, own.PrivateKey)
}

// endorser returns the id and key of the member that has endorsed the node with that key.
func endorser(endorsement *x509.Certificate, id, key string) (by, byKey string, err error) {
	signer, err := x509.ParsePKIXPublicKey(endorsement.AuthorityKeyId)
	if err == nil {
		err = checkKeyType(signer)
	}
	if err == nil {
		err = (&x509.Certificate{PublicKey: signer}).CheckSignature(endorsement.SignatureAlgorithm, endorsement.RawTBSCertificate, endorsement.Signature)
	}
	if err == nil && (endorsement.Subject.CommonName != id || Fingerprint(endorsement.RawSubjectPublicKeyInfo) != key) {
		err = errors.New("it is for another node")
	}
	if err != nil {
		return "", "", fmt.Errorf("%w: the endorsement of node %s is not valid: %w", errForged, id, err)
	}
	return endorsement.Issuer.CommonName, Fingerprint(endorsement.AuthorityKeyId), nil
}
