package ops

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"time"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/capacity"
	"jeton/model/token"
	"jeton/ops/comparison"
)

// Config is what a Service needs beside the core; all fields but AuditLog, Reached, ConfirmTime, Report, Compare, VerifyFiles,
// TempDir, RequestTimeout and MaxLevel are required.
type Config struct {
	Guards Guards
	Peers  Peers
	// AuditLog searches this node's audit log; nil: the log is off.
	AuditLog AuditSearcher
	// Stats returns figures of this node and its machine.
	Stats func() NodeStats
	// Certificates returns the certificates that this node uses.
	Certificates func() NodeCertificates
	// NewCA creates a certificate authority for a cluster with that name.
	NewCA  func(cluster string) (fsm.CA, error)
	Now    func() time.Time
	Logger *slog.Logger
	// Reached returns the time by which join tokens are dropped, as in auth.TimeBounds; nil is Now.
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
	// MaxLevel is the highest feature level to which this node lets the cluster rise; 0 is the level of this release.
	MaxLevel int
}

// Service runs the cluster; see the package comment.
type Service struct {
	core         *auth.Core
	guards       Guards
	auditLog     AuditSearcher
	peers        Peers
	state        *fsm.Machine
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

// Local adds to a Service the operations without a caller: those of the leader, of other members, and of the program
// that runs this node. Handlers do not get it.
type Local struct {
	*Service
	asNode auth.Permission
}

// Guards is what operations need from package protect.
type Guards interface {
	// Removing runs the removal of a member, and first tells the member to stop admitting callers without a lease.
	Removing(ctx context.Context, id string, remove func() error) error
	// PrepareSearch adds to the audit log what this node's guards have admitted so far, and returns what is missing.
	PrepareSearch(ctx context.Context, q audit.Query) []audit.Gap
}

// New returns the operations of a node.
func New(core *auth.Core, c Config) *Local {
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
	return &Local{asNode: core.AsNode(), Service: &Service{
		core:         core,
		guards:       c.Guards,
		auditLog:     c.AuditLog,
		peers:        c.Peers,
		state:        core.State,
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
		maxLevel:     cmp.Or(c.MaxLevel, core.State.Level()),
		room:         capacity.MemoryRoom,
	}}
}

// Peers reaches and changes the members of the cluster. Package cluster implements it;
// package node connects the two.
type Peers interface {
	auth.Peers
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
func (s *Local) Topics() map[string]func(ctx context.Context, body []byte) ([]byte, error) {
	return map[string]func(context.Context, []byte) ([]byte, error){
		auth.TopicInfo: func(context.Context, []byte) ([]byte, error) {
			level := max(s.maxLevel, s.state.Current().Level())
			return json.Marshal(nodeInfo{NodeStats: s.stats(), NodeReport: s.report(), Index: s.state.Index(), Level: level, Supported: s.state.Level()})
		},
		topicAudit:        s.searchLocalAudit,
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
