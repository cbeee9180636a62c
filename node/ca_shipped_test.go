package node

import (
	"crypto/x509"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/ops"
)

// shipped is the production code as the search of CA rotations calls it: the state machine, a
// node's certificates on a real disk, the verification of certificates, and the leader's
// decision. Each result depends only on the arguments, so results are cached.
type shipped struct {
	t    testing.TB
	dir  string
	key  []byte
	cas  []fsm.CA
	leaf []string // a node's certificate, by the CA that it comes from

	wrong    variant
	machines map[past]*fsm.Machine
	disks    []disk
	words    []ops.NodeCertificates
	commands []fsm.Command
	lookings map[looked]view
	tended   map[looked]tending
	issues   map[past]uint8
	accepts  map[accepting]bool
	steps    map[asked]int
}

// disk has the relevant files of a node's path.data. The first one is empty.
type disk struct {
	list    string // ca.crt
	version uint64 // ca.json
	issuer  int    // of node.crt
}

// past is the applied part of the log; the rest is zero.
type past struct {
	entries [maxLog]entryCode
	n       int8
}

type looked struct {
	disk uint8
	past past
}

// view is what a node works with.
type view struct {
	trust  *trust
	issuer int
	disk   uint8 // after it has answered a roll call
	word   uint8 // its answer
}

type tending struct {
	after  uint8
	halves []uint8 // what is left when it dies on the way
}

type accepting struct {
	issuer int
	list   string
}

type asked struct {
	past    past
	members uint8
	answers [maxNodes]uint8
}

func newShipped(t testing.TB, cas int, wrong variant) *shipped {
	t.Helper()
	s := &shipped{
		t: t, dir: t.TempDir(), wrong: wrong,
		machines: map[past]*fsm.Machine{}, lookings: map[looked]view{}, tended: map[looked]tending{},
		issues: map[past]uint8{}, accepts: map[accepting]bool{}, steps: map[asked]int{},
		disks: make([]disk, 1), words: make([]ops.NodeCertificates, 1),
	}
	var err error
	s.key, err = peer.NewKey()
	s.must(err)
	csr, err := peer.NewCSR(s.key, []string{"localhost"})
	s.must(err)
	for range cas {
		ca, err := newCA("searched")
		s.must(err)
		made, err := peer.CA{Certificate: []byte(ca.Certificate), Key: []byte(ca.Key.Reveal())}.Sign(csr, "n")
		s.must(err)
		s.cas, s.leaf = append(s.cas, ca), append(s.leaf, string(made.Certificate))
	}
	return s
}

func (s *shipped) must(err error) {
	if err != nil {
		s.t.Helper()
		s.t.Fatal(err)
	}
}

func intern[T any](all *[]T, same func(T) bool, one T) uint8 {
	i := slices.IndexFunc(*all, same)
	if i < 0 {
		i = len(*all)
		*all = append(*all, one)
	}
	return uint8(i)
}

func (s *shipped) fingerprintOf(ca int) string {
	text, err := peer.FingerprintPEM([]byte(s.cas[ca].Certificate))
	s.must(err)
	return text
}

func (s *shipped) caOf(fingerprint string) int {
	return slices.IndexFunc(s.cas, func(ca fsm.CA) bool {
		text, _ := peer.FingerprintPEM([]byte(ca.Certificate))
		return text == fingerprint
	})
}

// machine returns a state machine that has applied that much of the log; before the
// bootstrap, nothing.
func (s *shipped) machine(p past) *fsm.Machine {
	if m, ok := s.machines[p]; ok {
		return m
	}
	m := fsm.New()
	apply := func(index int, c fsm.Command) {
		data, err := fsm.Encode(fsm.Proposal{ID: strconv.Itoa(index), Command: c})
		s.must(err)
		s.must(m.Apply(uint64(index), data))
	}
	if p.n >= 0 {
		apply(1, &fsm.BootstrapCluster{CA: s.cas[0], Member: fsm.Member{ID: "n", Name: "n"}, User: fsm.User{Name: "elastic"}})
	}
	for i := range int(max(p.n, 0)) {
		if c := s.command(p.entries[i]); c != nil {
			apply(i+2, c)
		}
	}
	s.machines[p] = m
	return m
}

func (s *shipped) command(e entryCode) fsm.Command {
	switch e.kind {
	case begins, beginsHeld:
		return &fsm.BeginCARotation{CA: s.cas[e.arg], Fingerprint: s.fingerprintOf(int(e.arg)), Held: e.kind == beginsHeld}
	case releases:
		return &fsm.ReleaseCARotation{Fingerprint: s.fingerprintOf(int(e.arg))}
	case steps:
		return s.commands[e.arg]
	}
	return nil
}

// certificates are those of a node that started from the disk and has applied that much since.
func (s *shipped) certificates(d disk, p past) *certificates {
	id := &identity{dir: s.dir, ID: "n"}
	write := func(name, text string) { s.must(os.WriteFile(id.path(name), []byte(text), 0o600)) }
	write(keyFile, string(s.key))
	write(certFile, s.leaf[d.issuer])
	write(caFile, d.list)
	write(caLabelFile, fmt.Sprintf(`{"version":%d}`, d.version))
	c := &certificates{id: id, hosts: []string{"localhost"}, state: s.machine(p), now: time.Now, log: slog.New(slog.DiscardHandler)}
	s.must(c.load())
	return c
}

// onDisk returns the current content of the files.
func (s *shipped) onDisk(c *certificates) disk {
	t, err := readTrust(c.id)
	s.must(err)
	return disk{list: string(t.pem), version: t.version, issuer: s.issuerOf(c)}
}

// issuerOf finds the CA by the signature, not by the node's own opinion.
func (s *shipped) issuerOf(c *certificates) int {
	leaf := c.certificate().Leaf
	return slices.IndexFunc(s.cas, func(ca fsm.CA) bool {
		t, err := newTrust(0, []byte(ca.Certificate))
		s.must(err)
		return leaf.CheckSignatureFrom(t.certs[0]) == nil
	})
}

func (s *shipped) disk(d disk) uint8 {
	return intern(&s.disks, func(o disk) bool { return o == d }, d)
}

// look is what a node with that disk and state trusts, presents and answers.
func (s *shipped) look(of uint8, p past) view {
	key := looked{of, p}
	if v, ok := s.lookings[key]; ok {
		return v
	}
	d := s.disks[of]
	if s.wrong == trustGoesBack && s.machine(p).Current().CA() != nil {
		d.list, d.version = string(trustedBy(s.machine(p).Current())), s.machine(p).Current().CARotation().Version
	}
	c := s.certificates(d, p)
	v := view{trust: c.follow(), issuer: s.issuerOf(c), disk: of}
	word := c.report()
	word.Expires = time.Time{}
	if s.wrong != answersByMemory {
		v.disk = s.disk(s.onDisk(c))
	}
	v.word = intern(&s.words, func(o ops.NodeCertificates) bool {
		return o.Issuer == word.Issuer && o.Version == word.Version && slices.Equal(o.Trusted, word.Trusted)
	}, word)
	s.lookings[key] = v
	return v
}

// tend runs the node's periodic maintenance.
func (s *shipped) tend(of uint8, p past) tending {
	key := looked{of, p}
	if t, ok := s.tended[key]; ok {
		return t
	}
	before := s.disks[of]
	c := s.certificates(before, p)
	c.maintain(registry{&adapter{state: c.state, certs: c}}.Sign)
	after := s.onDisk(c)
	state := c.state.Current()
	if s.wrong == renewsByOldState && state.CA() != nil {
		after.issuer = s.caOf(s.fingerprintOfPEM(state.CA().Certificate))
	}
	t := tending{after: s.disk(after)}
	half := before
	half.list = after.list // the label comes after the list
	if s.wrong == labelFirst {
		half = before
		half.version = after.version
	}
	t.halves = append(t.halves, s.disk(half))
	half.list, half.version = after.list, after.version // and the certificate last
	t.halves = append(t.halves, s.disk(half))
	s.tended[key] = t
	// The search identifies nodes by their disks, so a restarted node must behave like this
	// one.
	if s.wrong == "" {
		again := s.certificates(after, p)
		if x, y := c.follow(), again.follow(); x.version != y.version || string(x.pem) != string(y.pem) || c.report().Issuer != again.report().Issuer {
			s.t.Fatalf("a start changes what a node trusts or presents: %d, %d", x.version, y.version)
		}
	}
	return t
}

func (s *shipped) fingerprintOfPEM(text string) string {
	f, err := peer.FingerprintPEM([]byte(text))
	s.must(err)
	return f
}

// issue returns the disk of a new node after it has saved its certificate.
func (s *shipped) issue(p past) uint8 {
	if d, ok := s.issues[p]; ok {
		return d
	}
	c := s.certificates(disk{list: s.cas[0].Certificate}, past{n: -1})
	csr, err := c.request()
	s.must(err)
	c.state = s.machine(p)
	issued, err := registry{&adapter{state: c.state, certs: c}}.Sign(csr, "n")
	s.must(err)
	s.must(c.keep(issued))
	s.issues[p] = s.disk(s.onDisk(c))
	return s.issues[p]
}

// token is the set of CAs in a join token that this node makes.
func (s *shipped) token(p past) (cas uint8) {
	text, err := (&adapter{state: s.machine(p)}).EncodeJoinToken("t", tokenSecret())
	s.must(err)
	t, err := peer.ParseJoinToken(text)
	s.must(err)
	for _, f := range []string{t.CA, t.NextCA} {
		if f != "" {
			cas |= 1 << s.caOf(f)
		}
	}
	return cas
}

// accept reports whether a node that trusts the list accepts a certificate of the CA.
func (s *shipped) accept(issuer int, list string) bool {
	key := accepting{issuer, list}
	ok, known := s.accepts[key]
	if !known {
		ok = peer.CheckCertificate(peer.Certificate{Certificate: []byte(s.leaf[issuer])}, []byte(list), "n") == nil
		s.accepts[key] = ok
	}
	return ok
}

// next is the number of the next step, given the answers; -1 for none.
func (s *shipped) next(a asked) int {
	if at, ok := s.steps[a]; ok {
		return at
	}
	r := s.machine(a.past).Current().CARotation()
	var nodes []ops.NodeCA
	for i, word := range a.answers {
		silent := word == 0
		if a.members&(1<<i) == 0 || silent && s.wrong == silentNotAwaited {
			continue
		}
		n := ops.NodeCA{ID: strconv.Itoa(i), Name: strconv.Itoa(i), Answers: !silent, NodeCertificates: s.words[word]}
		if s.wrong == finishUnrenewed && r.Next == nil {
			n.Issuer = r.Fingerprint
		}
		if s.wrong == earlierAnswer {
			n.Version = r.Version
		}
		nodes = append(nodes, n)
	}
	at := -1
	if c := ops.NextCAStep(r, nodes); c != nil {
		if s.wrong == formerStep {
			c = nameless(c)
		}
		at = int(intern(&s.commands, func(o fsm.Command) bool { return fmt.Sprintf("%T%+v", o, o) == fmt.Sprintf("%T%+v", c, c) }, c))
	}
	if at > 63 {
		s.t.Fatal("more steps than a set holds")
	}
	s.steps[a] = at
	return at
}

// names are the CAs of a list, for messages.
func (s *shipped) names(certs []*x509.Certificate) (text string) {
	for _, c := range certs {
		text += string(rune('A' + s.caOf(peer.Fingerprint(c.Raw))))
	}
	return text
}

// nameless is a step that does not name the one that it follows.
func nameless(c fsm.Command) fsm.Command {
	switch c := c.(type) {
	case *fsm.SwitchCA:
		return &fsm.SwitchCA{Fingerprint: c.Fingerprint}
	case *fsm.FinishCARotation:
		return &fsm.FinishCARotation{Fingerprint: c.Fingerprint}
	}
	return c
}
