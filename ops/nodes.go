package ops

import (
	"cmp"
	"context"
	"slices"
	"time"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/internal/codes"
	"jeton/internal/system/longlock"
	"jeton/model/account"
	"jeton/model/clustersettings"
	"jeton/model/person"
)

// Info is the response to `GET /`.
type Info struct {
	NodeName    string
	ClusterName string
	ClusterUUID string
}

// Node is a member of the cluster with what it reports about itself.
type Node struct {
	peer.Member
	Answers bool // whether it answered just now; if not, its own figures are 0 or -1
	NodeStats
	Index uint64 // of the last log entry in its state
	Level int    // the newest feature level that it announces

	State   NodeState
	Replica bool // it does not vote unless it is promoted
	Leaving bool // it is being removed
	Healthy bool // as reported by the leader
	// Uncallable: it can connect to the leader, but not the leader to it.
	Uncallable bool
	// Lag is how many log entries its state is behind the leader's; -1: unknown.
	Lag int64
	// LastContact is how long ago it last answered the leader; -1: unknown.
	LastContact time.Duration
	// Problem says how it differs from the others in a way that harms the cluster, and what to do.
	Problem string
	// Unreachable says why it did not answer, and what to do.
	Unreachable string

	late      bool          // see peer.MemberHealth.Behind
	diagnosis codes.Problem // why it does not answer, or else why the leader finds it unhealthy
}

// NodesInfo is the answer to GET /_nodes and GET /_cat/nodes.
type NodesInfo struct {
	ClusterName string
	Consistency string // the value of auth.consistency
	Level       int    // the cluster's feature level
	Header      auth.NodesHeader
	Nodes       []Node // sorted by name
	// Warnings need attention, but do not change the cluster's health.
	Warnings []string
	// Health follows from the same responses as Nodes.
	Health Health
	// Problems has the Warnings, and everything behind Health.Reason.
	Problems []codes.Problem
}

func (info *NodesInfo) warn(problems ...codes.Problem) {
	problems = codes.ExistingProblems(problems...)
	info.Problems, info.Warnings = append(info.Problems, problems...), append(info.Warnings, codes.ProblemSentences(problems)...)
}

// NodeStats are figures of a node and its machine; -1 is unknown.
type NodeStats struct {
	Version     string  `json:"version"`
	CPUPercent  int     `json:"cpu_percent"`
	RAMPercent  int     `json:"ram_percent"`
	HeapPercent int     `json:"heap_percent"`
	Load1m      float64 `json:"load_1m"`
	Load5m      float64 `json:"load_5m"`
	Load15m     float64 `json:"load_15m"`
	// LeaseMillis is how much longer the node may say yes from its own state; 0: it has
	// no lease.
	LeaseMillis int64 `json:"lease_ms"`
	// CertificateExpires is when the node's certificate ends, in Unix milliseconds;
	// 0 is unknown.
	CertificateExpires int64 `json:"certificate_expires,omitempty"`
	// AuditEnabled is nil if the node does not answer, or runs a release that does not report it.
	AuditEnabled *bool `json:"audit_enabled,omitempty"`
	// Provider is nil if the node has no OpenID Connect provider, or does not answer.
	Provider *person.ProviderStatus `json:"provider,omitempty"`
}

// nodeInfo is a node's answer to auth.TopicInfo.
type nodeInfo struct {
	NodeStats
	NodeReport
	Index uint64 `json:"index"`
	Level int    `json:"level"`
	// Supported is the level of the node's release. It is above Level if node.max_feature_level holds the node back.
	Supported int `json:"supported_level"`

	err error // why the node did not answer
}

// Info returns what `GET /` shows.
func (s *Service) Info(ctx context.Context, who auth.Identity) (Info, error) {
	if err := s.core.Authorize(ctx, who, account.ActionMain); err != nil {
		return Info{}, err
	}
	info := Info{NodeName: s.peers.Self().Name, ClusterUUID: "_na_"}
	if c := s.state.Current().Cluster(); c != nil {
		info.ClusterName, info.ClusterUUID = c.Name, c.UUID
	}
	return info, nil
}

// Nodes asks every member for its state.
func (s *Service) Nodes(ctx context.Context, who auth.Identity) (NodesInfo, error) {
	if err := s.core.Authorize(ctx, who, account.ActionNodesInfo); err != nil {
		return NodesInfo{}, err
	}
	return s.nodes(ctx), nil
}

func (s *Service) nodes(ctx context.Context) NodesInfo {
	state := s.state.Current()
	info := NodesInfo{ClusterName: state.ClusterName(), Consistency: clustersettings.AuthOf(state).Consistency, Level: state.Level()}
	var reports map[string]nodeInfo
	info.Header, reports = s.reports(ctx)
	settings := nodeSettings{}
	overview, _ := s.peers.Overview()
	members := s.peers.Members()
	for _, m := range members {
		r, asked := reports[m.ID]
		fault, warnings := r.split(m.Name, len(members) == 1)
		n := Node{Member: m, Answers: asked && r.err == nil, NodeStats: r.NodeStats, Index: r.Index, Level: r.Level, Problem: fault}
		if health := overview.Members[m.ID]; !n.Answers {
			n.NodeStats, n.diagnosis = NodeStats{CPUPercent: -1, RAMPercent: -1, HeapPercent: -1}, whyUnreachable(m, health, r.err)
			n.Unreachable = n.diagnosis.String()
		} else if !health.Damaged() { // a damaged member that answers has resumed
			n.diagnosis = health.Problem
		}
		if !n.Answers && state.Replica(m.ID) { // the cluster's health ignores read replicas
			info.Warnings = append(info.Warnings, n.Unreachable)
		}
		info.Nodes, info.Warnings = append(info.Nodes, n), append(info.Warnings, warnings...)
		settings.add(m.Name, "", r.Settings)
	}
	s.evaluate(info.Nodes)
	slices.SortFunc(info.Nodes, func(a, b Node) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	info.addSlowMembers(overview, s.peers.Self().ID)
	for _, n := range info.Nodes {
		// Only a lasting lag or a fault of a read replica is a problem.
		if p := n.explainState(); (!n.Replica || n.late || !p.Is(codes.ProblemCatchingUp)) && !slices.Contains(info.Problems, p) {
			info.Problems = append(info.Problems, codes.ExistingProblems(p)...)
		}
		if n.Replica && n.late {
			info.Warnings = append(info.Warnings, n.explainState().String())
		}
		info.Problems = append(info.Problems, withoutSymptoms(reports[n.ID].allProblems(n.Name), overview.Slow[n.ID])...)
	}
	// A voter that is down causes refusals too, but cannot report that.
	if r := s.memory.Read(state.Size()).Strictest(); r.Full() {
		if full := r.Warning(""); !slices.ContainsFunc(info.Problems, func(p codes.Problem) bool { return p.Is(codes.ProblemMemoryFull) && p.Node == full.Node }) {
			info.warn(full)
		}
	}
	info.warn(settings.differences()...)
	if slices.ContainsFunc(info.Nodes, func(n Node) bool { return n.Provider != nil }) {
		info.warn(person.IssuerWarning(state.TokenSettings().Issuer))
	}
	health, ofCluster := s.judge(info)
	info.Health, info.Problems = health, append(codes.ExistingProblems(ofCluster), info.Problems...)
	return info
}

// whyUnreachable explains why a member has not answered. A damaged member has told the leader why.
func whyUnreachable(m peer.Member, health peer.MemberHealth, err error) codes.Problem {
	if health.Damaged() {
		return health.Problem
	}
	return peer.ExplainUnreachable(m.Name, m.TransportAddress, err)
}

// reports asks every member about itself, and returns the results by id.
func (s *Service) reports(ctx context.Context) (auth.NodesHeader, map[string]nodeInfo) {
	answers, reports := s.surveyed(ctx, 0), map[string]nodeInfo{}
	for _, r := range peer.DecodeResponses[nodeInfo](answers) {
		r.Value.err = r.Err
		reports[r.ID] = r.Value
	}
	return auth.Tally(answers, func(m peer.Member, _ []byte) error { return reports[m.ID].err }), reports
}

// Metrics returns nil if the caller may read the node's metrics. The metrics themselves
// are not in this package.
func (s *Service) Metrics(ctx context.Context, who auth.Identity) error {
	return s.core.Authorize(ctx, who, account.ActionMetrics)
}

// survey has what the members last said about themselves. However many callers need it,
// only one request is sent at a time.
type survey struct {
	mu      longlock.Mutex
	began   time.Time
	at      time.Time     // when the answers had arrived
	members []peer.Member // at that time
	answers []peer.Answer
}

// surveyEvery is the shortest interval between two surveys. A health request that waits
// for a status checks about as often.
const surveyEvery = 100 * time.Millisecond

// surveyed returns the answers to a survey that began after the call or is younger than
// life. With an older survey, a cluster that has just lost a member could look green, and an
// operator would stop the next one.
func (s *Service) surveyed(ctx context.Context, life time.Duration) []peer.Answer {
	called, v := time.Now(), &s.survey
	v.mu.Lock()
	defer v.mu.Unlock()
	members := s.peers.Members()
	if (v.began.After(called) || time.Since(v.at) < life) && slices.Equal(v.members, members) {
		return v.answers
	}
	time.Sleep(time.Until(v.began.Add(surveyEvery)))
	v.began = time.Now()
	// Other callers use the answers too, so the survey continues if this caller's request
	// ends.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), auth.AskTimeout)
	defer cancel()
	v.answers = s.peers.Ask(ctx, auth.TopicInfo, nil)
	v.at, v.members = time.Now(), members
	return v.answers
}
