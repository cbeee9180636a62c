package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"jeton/auth"
	"jeton/auth/files"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/system/machine"
	"jeton/internal/testing/servicetest"
	"jeton/model/token"
	"jeton/ops"
	"jeton/ops/comparison"
	"jeton/protect"
	"jeton/store"
)

// world has the real services of node0, with a log that only node0 writes and reads. node1
// leads; node3 is a read replica and does not answer. The X-Request-Id of a request can select
// an error; see failures.
//
// Every world has the records that setup creates.
type world struct {
	*servicetest.Features
	log      directLog
	silent   []string       // ids of the members that do not answer
	onAsk    func()         // if set, called before the members are asked
	overview *peer.Overview // nil: no leader has sent one
	stats    ops.NodeStats
}

var failures = map[string]error{
	"no-leader":  fmt.Errorf("10.0.0.7: %w", auth.ErrNoLeader),
	"unknown":    fmt.Errorf("10.0.0.7: %w", auth.ErrOutcomeUnknown),
	"overloaded": auth.ErrOverloaded,
	"too-new":    &auth.UpgradeError{Older: []string{"node1"}},
	"too-new-2":  fmt.Errorf("10.0.0.7: %w", auth.ErrUpgradeFirst),
	"removed":    auth.ErrNotMember,
	"refused":    &peer.Refusal{Reason: "the last voter must stay"},
	"late":       context.DeadlineExceeded,
	"bug":        errors.New("open /var/lib/jeton/key: permission denied"),
	"abort":      http.ErrAbortHandler,
}

func failure(ctx context.Context) error {
	id := auth.RequestID(ctx)
	if id == "panic" || id == "abort" {
		panic(cmp.Or(failures[id], errors.New("a secret that must not leave this process")))
	}
	return failures[id]
}

// setup creates the records of every world. The names in brackets stand for the secrets in the
// responses: requests write $fleet for that token.
const setup = `
POST /_jeton/nodes/node3/_demote
PUT /_security/role/admin_role {"indices":[{"names":["*"],"privileges":["all"]}],"metadata":{"key1":"<val1>"},"description":"of the admins"}
PUT /_security/role/empty {}
PUT /_security/user/joe {"password":"other-password","roles":["viewer","editor"],"full_name":"Joe Bloggs","email":"joe@example.com","metadata":{"team":"<a>","since":2019},"enabled":false}
PUT /_security/user/mary {"password":"s3krit-password","roles":[],"full_name":"Mary <M>","email":"mary@example.com","metadata":{"z":1.0,"a":{"b":12345678901234567890}}}
PUT /_security/role/keeper {"cluster":["manage_security"]}
PUT /_security/user/keeper {"password":"s3krit-password","roles":["keeper"]}
PUT /_security/user/carol {"password":"s3krit-password","roles":["viewer","lost"]}
PUT /_security/user/test_admin {"password":"x-pack-test-password","roles":["superuser"]}
PUT /_security/privilege {"app":{"p1":{"actions":["data:read/*","action:login"],"metadata":{"key1":"val1a"}},"p2":{"actions":["data:read/*"]}},"app2":{"p1":{"actions":["*"]}}}
PUT /_security/service/apps/worker {"roles":["viewer","editor"]}
PUT /_security/service/apps/paused {"roles":[],"enabled":false}
PUT /_security/service/apps/leftover {"roles":[]}
POST /_security/service/apps/leftover/credential/token/token1 {}
DELETE /_security/service/apps/leftover?force
POST /_security/service/elastic/fleet-server/credential/token/token1 {"expiration":"90d","metadata":{"z":1,"a":["<&>"]}} [fleet]
POST /_security/service/elastic/fleet-server/credential/token/token42 {}
POST /_security/service/elastic/kibana/credential/token/token1 {} [kibana]
POST /_security/service/apps/worker/credential/token/token1 {} [worker]
POST /_security/service/apps/worker/credential/token/ending {"expiration":"1h"}
POST /_security/oauth2/token {"grant_type":"password","username":"test_admin","password":"x-pack-test-password"} [access refresh]
POST /_security/oauth2/token {"grant_type":"password","username":"mary","password":"s3krit-password"} [old_access old_refresh]
DELETE /_security/oauth2/token {"username":"mary"}
PUT /_cluster/settings {"persistent":{"auth.lease":"1500ms","autopilot":{"cleanup_dead_servers":true,"dead_server_last_contact_threshold":"36h"}}}
`

// Callers. joe is a user in node0's files, with the roles viewer and editor. The replicated state
// has another joe.
const (
	asElastic = "Basic ZWxhc3RpYzpjaGFuZ2VtZQ=="
	asJoe     = "Basic am9lOnNlY3JldA=="
	asFleet   = "Bearer $fleet"
)

// worldTime is the time that every world starts at.
var worldTime = time.Date(2026, 1, 1, 0, 0, 0, 0, time.FixedZone("", 3600))

// begun returns the log after setup, and a replacer for the names of its secrets.
var begun = sync.OnceValues(func() ([][]byte, *strings.Replacer) {
	// The files come later, because a node creates no record whose name they have.
	w := emptyWorld(func(c *auth.Config) {
		none := filesIn("testdata/none")
		c.Files, c.FileUsers, c.FileRoles = none.tokens, none.users, none.roles
	})
	ca, err := peer.NewCA("jeton")
	must(err)
	_, err = w.Ops.BootstrapCluster(context.Background(), ops.Bootstrap{
		UUID: "Xk2", Name: "jeton", CA: fsm.CA{Certificate: string(ca.Certificate), Key: fsm.Sensitive(ca.Key)},
		Password: token.SecretFrom("changeme"), Node: members{w}.Self().Node,
	})
	must(err)
	for _, m := range (members{w}).Members()[1:] {
		must(w.Ops.AdmitSeededNode(context.Background(), m.Node, func(string) bool { return false }))
	}
	h := New(w.with(Config{}))
	wrong := token.Bearer{Namespace: "elastic", Service: "fleet-server", Name: "token1", Secret: token.NewSecret()}
	known := []string{"$wrong", wrong.Encode()}
	for line := range strings.SplitSeq(strings.TrimSpace(setup), "\n") {
		line, names, _ := strings.Cut(strings.TrimSuffix(line, "]"), " [")
		parts := strings.SplitN(line+" ", " ", 3)
		a := askHandler(h, parts[0], parts[1], strings.TrimSpace(parts[2]))
		var made struct {
			Token   struct{ Value string }
			Access  string `json:"access_token"`
			Refresh string `json:"refresh_token"`
		}
		if err := json.Unmarshal(a.Body.Bytes(), &made); err != nil || a.Code != http.StatusOK {
			panic(fmt.Sprint(line, ": ", a.Code, " ", a.Body))
		}
		for i, name := range strings.Fields(names) {
			known = append(known, "$"+name, []string{cmp.Or(made.Token.Value, made.Access), made.Refresh}[i])
		}
	}
	return w.log.entries, strings.NewReplacer(known...)
})

// known replaces the names of setup's secrets by the secrets.
func known(request string) string {
	_, names := begun()
	return names.Replace(request)
}

func newWorld(change ...func(*auth.Config)) *world {
	entries, _ := begun()
	w := emptyWorld(change...)
	for i, entry := range entries {
		must(w.log.state.Apply(uint64(i+1), entry))
	}
	w.log.entries = slices.Clip(entries)
	return w
}

func emptyWorld(change ...func(*auth.Config)) *world {
	w := &world{
		log: directLog{state: fsm.New()}, silent: []string{"id3"},
		stats:    ops.NodeStats{Version: "1.0.0", CPUPercent: 3, RAMPercent: 61, HeapPercent: -1, Load1m: 0.5, Load5m: 0.25, Load15m: 0.1, LeaseMillis: 4567},
		overview: &peer.Overview{FailureTolerance: 1, Expected: 1, Members: map[string]peer.MemberHealth{"id0": {Healthy: true, Silence: 120}, "id1": {Healthy: true}, "id2": {Healthy: true}}},
	}
	hashing, err := token.ParseAlgorithm("pbkdf2_1000")
	must(err)
	files := node0()
	config := auth.Config{
		Log: &w.log, Peers: members{w}, State: w.log.state, Files: files.tokens, FileUsers: files.users, FileRoles: files.roles, PasswordHashing: hashing,
		Tokens: auth.TokenService{Enabled: true, Timeout: 20 * time.Minute, LoginLifetime: 8 * time.Hour}, AuthTimeout: time.Second,
		Now: func() time.Time { return worldTime },
	}
	for _, c := range change {
		c(&config)
	}
	core, err := auth.New(config)
	must(err)
	w.Features = servicetest.Assemble(core, protect.Config{}, store.Config{}, ops.Config{
		Peers:        members{w},
		Stats:        func() ops.NodeStats { return w.stats },
		Certificates: func() ops.NodeCertificates { return ops.NodeCertificates{} },
		NewCA: func(name string) (fsm.CA, error) {
			ca, err := peer.NewCA(name)
			return fsm.CA{Certificate: string(ca.Certificate), Key: fsm.Sensitive(ca.Key)}, err
		},
		Now: config.Now, Logger: slog.New(slog.DiscardHandler),
		Compare:     w.compare,
		VerifyFiles: func(context.Context) ops.FileReport { return ops.FileReport{FilesChecked: true} },
	})
	return w
}

// compare finds that the state of node2 differs.
func (w *world) compare(ctx context.Context) (verdicts []comparison.Verdict, err error) {
	for _, m := range (members{w}).Members() {
		v := comparison.Verdict{Member: m}
		if slices.Contains(w.silent, m.ID) {
			v.Absence = "it does not answer"
		} else if m.Name == "node2" {
			v.Differences = []string{"service_token", "user"}
		}
		verdicts = append(verdicts, v)
	}
	return verdicts, failure(ctx)
}

// node0 are the files of node0 in every world.
var node0 = sync.OnceValue(func() nodeFiles { return filesIn("testdata/node0") })

type nodeFiles struct {
	tokens *files.TokenStore
	users  *files.UserStore
	roles  *files.RoleStore
}

func filesIn(dir string) (paths nodeFiles) {
	log := slog.New(slog.DiscardHandler)
	paths.tokens = files.OpenTokens(machine.Machine{}, filepath.Join(dir, "service_tokens"), log)
	paths.users = files.OpenUsers(machine.Machine{}, dir, dir, log)
	paths.roles = files.OpenRoles(machine.Machine{}, filepath.Join(dir, "roles.yml"), log)
	return paths
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// directLog is a log that only this node writes and reads.
type directLog struct {
	state   *fsm.Machine
	onRound func(context.Context) // if set, called for each round with the leader

	mu      sync.Mutex
	entries [][]byte
}

// Commit implements auth.Log.
func (l *directLog) Commit(ctx context.Context, _ uint64, entry []byte) error {
	if err := failure(ctx); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, entry)
	return l.state.Apply(uint64(len(l.entries)), entry)
}

// Revoke implements auth.Log: of three members two confirm.
func (l *directLog) Revoke(ctx context.Context, term uint64, entry []byte) (peer.Confirmation, error) {
	return peer.Confirmation{Confirmed: 2, Members: 3}, l.Commit(ctx, term, entry)
}

// ReadIndex implements auth.Log.
func (l *directLog) ReadIndex(ctx context.Context) (uint64, error) {
	if l.onRound != nil {
		l.onRound(ctx)
	}
	err := failure(ctx)
	if errors.Is(err, auth.ErrOutcomeUnknown) {
		err = nil // only a change can have an unknown outcome
	}
	return l.state.Index(), err
}

// Permit implements auth.Log.
func (l *directLog) Permit() peer.ReadPermit {
	return peer.ReadPermit{Epoch: l.state.Current().Epoch(), Lease: true}
}

// members are the world's members as ops.Peers.
type members struct{ w *world }

// Self implements ops.Peers.
func (m members) Self() peer.Member { return m.Members()[0] }

// Members implements ops.Peers.
func (m members) Members() []peer.Member {
	var all []peer.Member
	for i := range 4 {
		all = append(all, peer.Member{Node: peer.Node{
			ID: fmt.Sprint("id", i), Name: fmt.Sprint("node", i),
			TransportAddress: fmt.Sprint("127.0.0.1:", 9300+i), HTTPAddress: fmt.Sprint("127.0.0.1:", 9200+i),
		}, Voter: i < 3, Leader: i == 1})
	}
	return all
}

// Ask implements ops.Peers. Every member that answers says what node0 would.
func (m members) Ask(ctx context.Context, topic string, body []byte) []peer.Answer {
	if m.w.onAsk != nil {
		m.w.onAsk()
	}
	var answers []peer.Answer
	for _, member := range m.Members() {
		a := peer.Answer{Member: member}
		if slices.Contains(m.w.silent, member.ID) {
			a.Err = errors.New("did not answer in time")
		} else {
			a.Body, a.Err = m.w.Topics()[topic](ctx, body)
		}
		answers = append(answers, a)
	}
	return answers
}

// Overview implements ops.Peers.
func (m members) Overview() (peer.Overview, bool) {
	if m.w.overview == nil {
		return peer.Overview{}, false
	}
	return *m.w.overview, true
}

// EncodeJoinToken implements ops.Peers.
func (members) EncodeJoinToken(string, token.Secret) (string, error) { return "jeton-join-1", nil }

// Remove implements ops.Peers.
func (members) Remove(ctx context.Context, _ string) error { return failure(ctx) }

// Leave implements ops.Peers.
func (members) Leave(ctx context.Context) error { return failure(ctx) }

// TransferLeadership implements ops.Peers.
func (members) TransferLeadership(ctx context.Context, _ string) error { return failure(ctx) }

// SetVoting implements ops.Peers.
func (m members) SetVoting(ctx context.Context, id string, vote bool) error {
	if err := failure(ctx); err != nil {
		return err
	}
	return m.w.Ops.RecordVoting(ctx, peer.AnyTerm, id, vote)
}

// with returns the configuration with the world's features.
func (w *world) with(c Config) Config {
	c.Auth, c.Store, c.Protect, c.Ops = w.Core.Service, w.Store, w.Protect.Service, w.Ops.Service
	return c
}
