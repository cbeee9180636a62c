package security

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/diskspace"
	"jeton/internal/filecompare"
	jetonfleet "jeton/internal/fleet"
	"jeton/internal/freshness"
	"jeton/internal/lending"
	"jeton/internal/memory"
	"jeton/internal/outage"
	"jeton/internal/overload"
	"jeton/internal/person"
	"jeton/security/audit"
	"jeton/security/internal/calls"
	"jeton/security/internal/guarduses"
	"jeton/security/internal/issuerkeys"
	"jeton/security/internal/jwtverify"
	"jeton/security/internal/lastuse"
	"jeton/security/internal/oauthledger"
	"jeton/security/internal/replica"
	"jeton/security/internal/serviceca"
	"jeton/security/internal/slowhash"
	"jeton/security/internal/trustindex"
	"jeton/security/rolefile"
	"jeton/security/token"
	"jeton/security/tokenfile"
	"jeton/security/userfile"
)

// Config is what a Service needs; all fields but ServesTLS, DefaultIssuer, Auditor, Lending, Bounds, Disk, SnapshotOverdue and Logger are required.
type Config struct {
	Log   Log
	Peers Peers
	State *fsm.Machine
	// Files, FileUsers and FileRoles are the node's own service tokens, users and roles.
	Files     *tokenfile.Store
	FileUsers *userfile.Store
	FileRoles *rolefile.Store
	// PasswordHashing makes the hashes of new passwords.
	PasswordHashing token.Algorithm
	Tokens          TokenService
	// RequireTLS: service accounts are refused, because this node serves clients
	// without TLS and is not on loopback only.
	RequireTLS bool
	// ServesTLS says that the nodes' addresses begin with https.
	ServesTLS bool
	// AuthTimeout bounds how long an authentication waits for a round with the
	// leader.
	AuthTimeout time.Duration
	// DefaultIssuer, if not "", is what the first trust sets oauth.issuer to if that is not set.
	// It is for a cluster on one machine, which has no public name.
	DefaultIssuer string
	// Provider is the OpenID Connect provider in this node's settings.
	Provider person.Provider
	// Auditor records decisions; nil: they are not recorded.
	Auditor Auditor
	// Lending lets guards borrow from the node's lease.
	Lending lending.Node
	Now     func() time.Time
	// Bounds limit what Now may cause for good; nil believes it.
	Bounds TimeBounds
	// Disk refuses the changes that can wait while the disk is nearly full; nil refuses none.
	Disk *diskspace.Reserve
	// SnapshotOverdue reports whether the log grows faster than snapshots shorten it; nil: it never does.
	SnapshotOverdue func() bool
	// Memory refuses growth while the state is too large for the node; nil refuses none.
	Memory *memory.Watch
	// Logger says what Purge has deleted.
	Logger *slog.Logger
}

// TokenService has the settings of the OAuth 2.0 token service.
type TokenService struct {
	Enabled bool
	Timeout time.Duration // the lifetime of an access token
	// LoginLifetime is that of a session of the command line, also if the service is off.
	LoginLifetime time.Duration
}

// Service has one method for each operation; see the package comment.
type Service struct {
	// The parts, each of which uses only those above it.
	audit         *auditTrail           // records decisions
	replica       *replica.Replica      // reads the cluster's state
	proposer      *proposer             // changes it
	keys          *issuerkeys.KeyKeeper // fetches the keys of issuers
	directory     *directory            // finds users, service accounts and roles
	verifier      *slowhash.Verifier    // compares secrets with slow hashes
	authenticator *authenticator        // checks passwords and service tokens
	jwts          *jwtverify.Verifier   // checks the signatures of JWTs
	oauth         *oauthServer          // issues and checks OAuth 2.0 tokens

	peers         Peers
	state         *fsm.Machine
	files         *tokenfile.Store
	hashing       token.Algorithm // of new passwords
	requireTLS    bool
	servesTLS     bool
	uses          *lastuse.Recorder
	calls         *calls.Counter
	lender        guardLender
	outages       *outage.Keeper
	fleet         *jetonfleet.Keeper
	openTokens    openTokens
	batches       *overload.Turns // by team
	signatures    serviceca.Limiter
	fileComparer  filecompare.Comparer
	guardUses     *guarduses.Log
	expiredUses   lastuse.Expired
	defaultIssuer string
	provider      person.Provider
	started       time.Time
	now           func() time.Time
	bounds        TimeBounds
	logger        *slog.Logger
}

// New returns a Service. It fails if PasswordHashing fails.
func New(c Config) (*Service, error) {
	unknown, err := c.PasswordHashing.Decoy()
	if err != nil {
		return nil, err
	}
	if c.Bounds == nil {
		c.Bounds = believed(c.Now)
	}
	s := &Service{
		audit:         &auditTrail{c.Auditor, c.Now},
		replica:       replica.New(c.Log, c.State, c.AuthTimeout, reportRead),
		directory:     &directory{files: c.Files, fileUsers: c.FileUsers, fileRoles: c.FileRoles, trusts: new(trustindex.Index), now: c.Now},
		verifier:      slowhash.NewVerifier(source),
		peers:         c.Peers,
		state:         c.State,
		files:         c.Files,
		hashing:       c.PasswordHashing,
		requireTLS:    c.RequireTLS,
		servesTLS:     c.ServesTLS,
		defaultIssuer: c.DefaultIssuer,
		provider:      c.Provider,
		batches:       overload.NewTurns(1),
		started:       c.Now(),
		now:           c.Now,
		bounds:        c.Bounds,
		logger:        cmp.Or(c.Logger, slog.New(slog.DiscardHandler)),
	}
	s.uses = lastuse.New(func(account string) string { return s.budgetOf(c.State.Current(), account) })
	s.calls = calls.NewCounter(c.State.Current, s.directory.budgets, c.Memory)
	s.directory.policies = policyCache{state: c.State, known: map[string]*policy{}}
	s.lender = lending.New(lending.Config[guardState]{
		Node:       c.Lending,
		State:      func() guardState { return guardState{c.State.Current(), c.FileRoles.Current()} },
		Changes:    guardChanges,
		Unreported: s.noteUnreported,
	})
	s.guardUses = newGuardUses(s.audit, c.Lending.HasLent)
	s.proposer = &proposer{c.Log, c.Peers, c.State, s.replica, s.audit, s.directory, new(atomic.Uint64), semaphore.NewWeighted(1), newLogSpace(c, s.directory), c.Memory, c.Bounds.Reached}
	s.outages = outage.New(outage.Config{
		Node: sync.OnceValue(func() string { return c.Peers.Self().ID }), State: c.State, Permit: s.replica.Permit,
		Propose: s.proposeOutages, CheckMember: s.checkMember, Lender: s.lender, Now: c.Now, Reached: c.Bounds.Reached, Logger: s.logger,
	})
	s.fleet = jetonfleet.New(jetonfleet.Config{
		State: c.State.Current, BudgetOf: s.budgetOf, Ask: s.askAboutFleet, Ready: s.replica.Ready, Propose: s.AsNode().Outcome, Now: c.Now,
		ServiceURL: s.serviceURLFor,
	})
	s.keys = issuerkeys.NewKeyKeeper(c.State, s.AsNode().Outcome, s.askForKeys, c.Now)
	s.authenticator = &authenticator{s.replica, s.directory, s.verifier, s.uses, unknown, c.Now}
	s.jwts = jwtverify.New(s.replica, &s.directory.issuers, slowhash.NewVerifier(source), s.keys.UnknownKey, c.Now)
	s.oauth = &oauthServer{
		settings:      c.Tokens,
		limit:         maxTokensOfOwner,
		state:         c.State,
		replica:       s.replica,
		directory:     s.directory,
		authenticator: s.authenticator,
		recognize:     s.recognize,
		proposer:      s.proposer,
		ledger:        &oauthledger.Ledger{State: c.State, Timeout: c.Tokens.Timeout, Now: c.Now, Reached: c.Bounds.Reached},
		audit:         s.audit,
		now:           c.Now,
	}
	return s, nil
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
	Permit() freshness.Permit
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
func (s *Service) Now() time.Time { return s.now() }
