package ops

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/capacity"
	"jeton/model/token"
	"jeton/ops/comparison"
	"jeton/security"
)

// Config is what a Service needs; all fields but Reached, ConfirmTime, Report, Compare, VerifyFiles, TempDir, RequestTimeout and MaxLevel are required.
type Config struct {
	Security *security.Service
	Peers    Peers
	State    *fsm.Machine
	// PasswordHashing makes the hash of a new cluster's first password.
	PasswordHashing token.Algorithm
	// Stats returns figures of this node and its machine.
	Stats func() NodeStats
	// Certificates returns the certificates that this node uses.
	Certificates func() NodeCertificates
	// NewCA creates a certificate authority for a cluster with that name.
	NewCA  func(cluster string) (fsm.CA, error)
	Now    func() time.Time
	Logger *slog.Logger
	// Reached returns the time by which join tokens are dropped, as in security.TimeBounds; nil is Now.
	Reached func() time.Time
	// ConfirmTime ends this node's clock hold, or returns why it refuses; nil: the node never has a hold.
	ConfirmTime func(now time.Time) (refusal string)
	// Report returns what this node tells the others about itself, beside Stats.
	Report func() NodeReport
	// Compare compares the members' states, and VerifyFiles checks this node's files. VerifyNodes needs both.
	Compare     func(context.Context) ([]comparison.Verdict, error)
	VerifyFiles func(context.Context) FileReport
	// TempDir is where a restore buffers a large backup of unknown length; "" is the
	// system's directory for temporary files.
	TempDir string
	// Disk keeps that buffer from filling the disk; nil: there is always room.
	Disk *capacity.DiskReserve
	// Memory keeps a backup's passphrase from stalling a small node; nil: there is always room.
	Memory *capacity.MemoryWatch
	// RequestTimeout is this node's request.timeout; with 0, no lease is refused.
	RequestTimeout time.Duration
	// MaxLevel is the highest feature level to which this node lets the cluster rise; 0 is the level of State.
	MaxLevel int
}

// Service runs the cluster; see the package comment.
type Service struct {
	security     *security.Service
	asNode       security.Permission // for the operations without a caller
	peers        Peers
	state        *fsm.Machine
	hashing      token.Algorithm
	stats        func() NodeStats
	certificates func() NodeCertificates
	newCA        func(cluster string) (fsm.CA, error)
	now          func() time.Time
	reached      func() time.Time
	confirmTime  func(time.Time) string
	report       func() NodeReport
	compare      func(context.Context) ([]comparison.Verdict, error)
	verifyFiles  func(context.Context) FileReport
	logger       *slog.Logger
	tempDir      string
	disk         *capacity.DiskReserve
	memory       *capacity.MemoryWatch
	timeout      time.Duration
	maxLevel     int
	room         func(wanted int64) int64 // see capacity.MemoryRoom
	restoring    sync.Mutex               // held while this node restores a backup
	survey       survey
}

// New returns a Service.
func New(c Config) *Service {
	if c.Reached == nil {
		c.Reached = c.Now
	}
	if c.ConfirmTime == nil {
		c.ConfirmTime = func(time.Time) string { return "" }
	}
	if c.Report == nil {
		c.Report = func() NodeReport { return NodeReport{} }
	}
	if c.Compare == nil || c.VerifyFiles == nil { // then no member takes part
		c.Compare = func(context.Context) ([]comparison.Verdict, error) { return nil, nil }
		c.VerifyFiles = func(context.Context) FileReport { return FileReport{} }
	}
	return &Service{
		security:     c.Security,
		asNode:       c.Security.AsNode(),
		peers:        c.Peers,
		state:        c.State,
		hashing:      c.PasswordHashing,
		stats:        c.Stats,
		certificates: c.Certificates,
		newCA:        c.NewCA,
		now:          c.Now,
		reached:      c.Reached,
		confirmTime:  c.ConfirmTime,
		report:       c.Report,
		compare:      c.Compare,
		verifyFiles:  c.VerifyFiles,
		logger:       c.Logger,
		tempDir:      c.TempDir,
		disk:         c.Disk,
		memory:       c.Memory,
		timeout:      c.RequestTimeout,
		maxLevel:     cmp.Or(c.MaxLevel, c.State.Level()),
		room:         capacity.MemoryRoom,
	}
}

// Peers reaches and changes the members of the cluster. Package cluster implements it;
// package node connects the two.
type Peers interface {
	security.Peers
	// Members are all servers of the configuration, this node among them.
	Members() []peer.Member
	// Remove removes a server from the configuration.
	Remove(ctx context.Context, id string) error
	// Leave removes this node from the cluster; it stops soon after, without an error.
	Leave(ctx context.Context) error
	// TransferLeadership hands leadership to the server, or to the most
	// up-to-date one when id is empty.
	TransferLeadership(ctx context.Context, id string) error
	// SetVoting lets a member vote as soon as it has caught up, or turns it into a read
	// replica. Once it returns nil, a replica does not vote.
	SetVoting(ctx context.Context, id string, vote bool) error
	// Overview returns the leader's latest report about the members; false if there is no
	// recent one.
	Overview() (peer.Overview, bool)
	// EncodeJoinToken returns the text of a join token: the secret, and what a new node
	// needs to find and verify this cluster.
	EncodeJoinToken(id string, secret token.Secret) (string, error)
}

const topicCertificates = "certificates"

// Topics returns the handlers of requests from other nodes.
func (s *Service) Topics() map[string]func(ctx context.Context, body []byte) ([]byte, error) {
	return map[string]func(context.Context, []byte) ([]byte, error){
		security.TopicInfo: func(context.Context, []byte) ([]byte, error) {
			level := max(s.maxLevel, s.state.Current().Level())
			return json.Marshal(nodeInfo{NodeStats: s.stats(), NodeReport: s.report(), Index: s.state.Index(), Level: level, Supported: s.state.Level()})
		},
		topicFiles:        func(ctx context.Context, _ []byte) ([]byte, error) { return json.Marshal(s.verifyFiles(ctx)) },
		topicConfirmTime:  peer.BroadcastHandler(s.confirmTime),
		topicDisk:         peer.BroadcastHandler(s.diskFor),
		topicRoom:         peer.BroadcastHandler(s.roomFor),
		topicCertificates: func(context.Context, []byte) ([]byte, error) { return json.Marshal(s.certificates()) },
	}
}

// NodeError is a refused operation on a member of the cluster. Reason is the complete
// text for the caller and says what to do next.
type NodeError struct {
	Kind   NodeErrorKind
	Reason string
}

// NodeErrorKind is the kind of a NodeError.
type NodeErrorKind int

// The kinds of NodeError.
const (
	NodeUnknown  NodeErrorKind = iota + 1 // no member of that name or id
	NodeConflict                          // name taken, last voter, token used by another node, …
	NodeInvalid                           // a malformed argument
	NodeDenied                            // join token unknown, expired or wrong
)

func (e *NodeError) Error() string { return e.Reason }

// Unwrap returns the error in the form that other nodes understand.
func (e *NodeError) Unwrap() error { return &peer.Refusal{Reason: e.Reason} }
