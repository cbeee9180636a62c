package auth

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"jeton/auth/audit"
	"jeton/auth/files"
	"jeton/auth/jwt"
	"jeton/auth/replica"
	"jeton/auth/slowhash"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/capacity"
	"jeton/model/token"
)

// Config is what a Core needs. Auditor, Bounds, Disk, SnapshotOverdue, Memory and Logger are optional.
type Config struct {
	Log   Log
	Peers Peers
	State *fsm.Machine
	// Files, FileUsers and FileRoles are the node's own service tokens, users and roles.
	Files     *files.TokenStore
	FileUsers *files.UserStore
	FileRoles *files.RoleStore
	// PasswordHashing makes the hashes of new passwords.
	PasswordHashing token.Algorithm
	Tokens          TokenService
	// RequireTLS: service accounts are refused, because this node serves clients
	// without TLS and is not on loopback only.
	RequireTLS bool
	// AuthTimeout bounds how long an authentication waits for a round with the
	// leader.
	AuthTimeout time.Duration
	// Auditor records decisions; nil: they are not recorded.
	Auditor Auditor
	Now     func() time.Time
	// Bounds limit what Now may cause for good; nil believes it.
	Bounds TimeBounds
	// Disk refuses the changes that can wait while the disk is nearly full; nil refuses none.
	Disk *capacity.DiskReserve
	// SnapshotOverdue reports whether the log grows faster than snapshots shorten it; nil: it never does.
	SnapshotOverdue func() bool
	// Memory refuses growth while the state is too large for the node; nil refuses none.
	Memory *capacity.MemoryWatch
	Logger *slog.Logger
}

// TokenService has the settings of the OAuth 2.0 token service.
type TokenService struct {
	Enabled bool
	Timeout time.Duration // the lifetime of an access token
	// LoginLifetime is that of a session of the command line, also if the service is off.
	LoginLifetime time.Duration
	// Limit bounds the tokens of one owner; 0 is the limit that the manual states.
	Limit int
}

// Core is what every feature builds on. It finds out who is calling and whether they may, and hands out the Permission
// that changes the state. It can act as the node, so handlers get only its Service.
type Core struct {
	Service   *Service           // the operations that handlers may call
	Audit     *AuditTrail        // records decisions
	Replica   *replica.Replica   // reads the cluster's state
	Directory *Directory         // finds users, service accounts and roles
	Verifier  *slowhash.Verifier // compares secrets with slow hashes
	State     *fsm.Machine
	Peers     Peers
	Bounds    TimeBounds
	Logger    *slog.Logger

	// These are as in Config.
	Hashing      token.Algorithm
	TokenService TokenService
	RequireTLS   bool

	proposer      *proposer      // changes the state
	authenticator *authenticator // checks passwords and service tokens
	jwts          *jwt.Verifier  // checks the signatures of JWTs
	keys          *jwt.KeyKeeper // fetches the keys of issuers
	uses          *useRecorder
	expiredUses   expiredUses
	fileComparer  files.Comparer
	now           func() time.Time
}

// Service is the part of a Core that handlers get. It authenticates callers, and cannot act as the node.
type Service struct{ core *Core }

// New returns a Core. It fails if PasswordHashing fails.
func New(c Config) (*Core, error) {
	unknown, err := c.PasswordHashing.Decoy()
	if err != nil {
		return nil, err
	}
	if c.Bounds == nil {
		c.Bounds = believed(c.Now)
	}
	core := &Core{
		Audit:        &AuditTrail{c.Auditor, c.Now},
		Replica:      replica.New(c.Log, c.State, c.AuthTimeout, reportRead),
		Directory:    &Directory{files: c.Files, fileUsers: c.FileUsers, fileRoles: c.FileRoles, trusts: new(jwt.TrustIndex), now: c.Now},
		State:        c.State,
		Peers:        c.Peers,
		Bounds:       c.Bounds,
		Logger:       cmp.Or(c.Logger, slog.New(slog.DiscardHandler)),
		Hashing:      c.PasswordHashing,
		TokenService: c.Tokens,
		RequireTLS:   c.RequireTLS,
		Verifier:     slowhash.NewVerifier(SourceOf),
		now:          c.Now,
	}
	core.Service = &Service{core}
	core.proposer = &proposer{
		log: c.Log, peers: c.Peers, state: c.State, replica: core.Replica, audit: core.Audit, directory: core.Directory,
		acknowledged: new(atomic.Uint64), space: newLogSpace(c), memory: c.Memory, reached: c.Bounds.Reached, warner: noWarner{},
	}
	core.proposer.asNode = core.AsNode()
	core.uses = newUseRecorder(func(account string) string { return core.BudgetOf(c.State.Current(), account) })
	core.keys = jwt.NewKeyKeeper(c.State, core.proposer.asNode.Outcome, core.askForKeys, c.Now)
	core.authenticator = &authenticator{core.Replica, core.Directory, core.Verifier, core.uses, unknown, c.Now}
	core.jwts = jwt.NewVerifier(core.Replica, &core.Directory.issuers, slowhash.NewVerifier(SourceOf), core.keys.UnknownKey, c.Now)
	return core, nil
}

// Log replicates commands to every node's state. Package cluster implements it; package
// node connects the two.
type Log interface {
	// Commit returns nil once the leader has applied the entry and this node's own state
	// has it. Otherwise it returns ErrNoLeader (nothing happened), ErrOutcomeUnknown or
	// ErrNotMember. It may send the same bytes several times as long as ctx allows, so an
	// entry must have an id that makes a second application harmless.
	//
	// Unless term is peer.AnyTerm, the entry is proposed only while this node leads in that
	// term.
	Commit(ctx context.Context, term uint64, entry []byte) error

	// Revoke is Commit for an entry that revokes something: it returns nil only once no
	// node can still decide from a state without the entry. ErrOutcomeUnknown may then
	// also mean that the entry was applied, but a node did not confirm it in time.
	Revoke(ctx context.Context, term uint64, entry []byte) (peer.Confirmation, error)

	// ReadIndex returns, after a round with the leader, an index that covers every change
	// that any node had acknowledged before the call. Otherwise it returns ErrNoLeader or
	// ErrNotMember.
	ReadIndex(ctx context.Context) (uint64, error)

	// Permit says whether this node may answer from its own state at this moment.
	Permit() peer.ReadPermit
}

// Peers reaches the members of the cluster.
type Peers interface {
	// Self is this node.
	Self() peer.Member
	// Ask sends a request to all members in parallel, including this node, and returns an
	// answer for each.
	Ask(ctx context.Context, topic string, body []byte) []peer.Answer
}

// Auditor records decisions. Its methods never block, and no decision depends on whether
// it was recorded.
type Auditor interface {
	// Wants reports whether events of that kind are recorded.
	Wants(k audit.Kind) bool
	Record(e audit.Event)
	// Latest returns the last recorded events, the oldest first.
	Latest() ([]audit.Entry, error)
}

// Now returns the time by which this node decides whether a credential has expired.
func (s *Core) Now() time.Time { return s.now() }

// TimeBounds says what is certain about the time, although this machine's clock may be wrong. Its methods return
// zero if nothing is.
type TimeBounds interface {
	// Reached returns a time that has passed. Only what has expired by then may be deleted.
	Reached() time.Time
	// Latest returns the latest that the time can be. Events that are dated well after it are wrong.
	Latest() time.Time
}

// believed is a clock that is always right.
type believed func() time.Time

func (b believed) Reached() time.Time { return b() }

func (b believed) Latest() time.Time { return b() }
