package ops

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/clustersettings"
)

// Health is the state of the cluster as the answering node sees it.
type Health struct {
	ClusterName   string
	Status        string // "green", "yellow", "red"
	NumberOfNodes int    // members that answer
	Consistency   string // the value of auth.consistency
	// FailureTolerance is how many voters may fail before there is no majority, as
	// reported by the leader; 0 if there is no report.
	FailureTolerance int
	Reason           string // why it is not green
}

// NodeState is the state of a member.
type NodeState string

// The states of a member.
const (
	StateLeader     NodeState = "leader"
	StateOK         NodeState = "ok"
	StateCatchingUp NodeState = "catching_up" // its state is behind the leader's
	StateSettling   NodeState = "settling"    // it has caught up, and votes once it has been healthy for a while
	StateUnwell     NodeState = "unwell"      // it answers, but the leader reports that it is unhealthy
	StateSilent     NodeState = "silent"      // it does not answer
	StateLeaving    NodeState = "leaving"     // it is being removed
	StateUncallable NodeState = "uncallable"  // it can connect to the leader, but not the leader to it
)

// behind is how many entries a member may lag and still be ok: under load every follower
// lags a little.
const behind = 256

func (n Node) state(known bool) NodeState {
	switch {
	case n.Leaving:
		return StateLeaving
	case !n.Answers && known && n.Uncallable:
		return StateUncallable
	case !n.Answers:
		return StateSilent
	case n.Leader:
		return StateLeader
	case n.Lag > behind, n.late:
		return StateCatchingUp
	case !n.Voter && !n.Replica:
		return StateSettling
	case known && !n.Healthy:
		return StateUnwell
	default:
		return StateOK
	}
}

// explainState describes a state that keeps the cluster from being green.
func (n Node) explainState() codes.Problem {
	cause := n.Name + " is " + string(n.State)
	switch n.State {
	case StateSilent:
		return n.diagnosis
	case StateUnwell:
		return cmp.Or(n.diagnosis, codes.ProblemUnhealthy.At(n.Name, cause, ""))
	case StateUncallable:
		return codes.ProblemUncallable.At(n.Name, n.Name+" runs, but other nodes cannot connect to it at "+n.TransportAddress, "check its settings transport.publish_host and transport.port")
	case StateCatchingUp:
		if !n.late {
			return codes.ProblemCatchingUp.At(n.Name, cause, "")
		}
		return codes.ProblemCatchingUp.At(n.Name, n.Name+" is catching up: it lacks changes from more than "+peer.BehindAfter.String()+" ago, and may answer 503 until it has them",
			"if its lag in `jeton node list` does not shrink, check its link to the leader and its disk")
	case StateSettling:
		return codes.ProblemSettling.At(n.Name, cause, "")
	case StateLeaving:
		return codes.ProblemLeaving.At(n.Name, cause, "")
	default:
		return codes.Problem{}
	}
}

// evaluate adds what the leader reports about each node, and its state.
func (s *Service) evaluate(nodes []Node) {
	o, known := s.peers.Overview()
	state, top, led := s.state.Current(), uint64(0), false
	for _, n := range nodes {
		if n.Leader && n.Answers {
			top, led = n.Index, true
		}
	}
	for i := range nodes {
		n := &nodes[i]
		n.Replica, n.Leaving = state.Replica(n.ID), state.Removed(n.ID)
		m, reported := o.Members[n.ID]
		n.Healthy, n.Uncallable, n.LastContact, n.Lag = m.Healthy, m.Uncallable, -1, -1
		if reported && m.Silence >= 0 {
			n.LastContact = time.Duration(m.Silence)*time.Millisecond + o.Age
		}
		if led && n.Answers {
			n.Lag = int64(max(top, n.Index) - n.Index)
		}
		n.late = known && m.Behind && n.Lag > 0
		n.State = n.state(known && reported)
	}
}

// Health asks every member. The status is green if there is a leader, every member that
// is meant to vote is a healthy voter, and no member is being removed or replaced; yellow
// with a leader and a majority of the voters; else red.
func (s *Service) Health(ctx context.Context, who auth.Identity) (Health, error) {
	if err := s.core.Authorize(ctx, who, account.ActionHealth); err != nil {
		return Health{}, err
	}
	return s.nodes(ctx).Health, nil
}

// LocalHealth is Health for the program that runs the node, which needs no identity.
func (s *Local) LocalHealth(ctx context.Context) Health { return s.nodes(ctx).Health }

// judge returns the cluster's health, and the problem of the cluster as a whole, if it has one.
func (s *Service) judge(info NodesInfo) (h Health, ofCluster codes.Problem) {
	h = Health{ClusterName: info.ClusterName, NumberOfNodes: info.Header.Successful, Consistency: info.Consistency}
	voters, answer, led := 0, 0, false
	var wrong, silent, problems []string
	for _, n := range info.Nodes {
		if n.Voter {
			voters++
			if n.Answers {
				answer++
			} else {
				silent = append(silent, n.Unreachable)
			}
		}
		if n.Leader && n.Answers {
			led = true
		}
		if n.Leaving || !n.Replica && (!n.Voter || n.State != StateOK && n.State != StateLeader) {
			wrong = append(wrong, cmp.Or(n.explainState().String(), n.Name+" does not vote"))
		}
		if n.Problem != "" {
			wrong, problems = append(wrong, n.Problem), append(problems, n.Problem)
		}
	}
	o, known := s.peers.Overview()
	if known {
		// The leader notices only after a while that a member has stopped.
		h.FailureTolerance = max(0, min(o.FailureTolerance, answer-voters/2-1))
	}
	switch {
	case !led || 2*answer <= voters:
		ofCluster = codes.ProblemNoLeader.New("this node cannot reach a leader and a majority of the voters", "")
		h.Status, h.FailureTolerance = "red", 0
		h.Reason = strings.Join(slices.Concat([]string{ofCluster.Cause}, silent, problems), ". ")
		return h, ofCluster
	case len(wrong) > 0:
		h.Status, h.Reason = "yellow", strings.Join(slices.Compact(wrong), ". ")
		return h, info.restartRisk(voters, answer)
	case !known || o.FailureTolerance < (voters-1)/2: // the survey is older than the newest voter
		ofCluster = codes.ProblemHealthUnknown.New("the leader has not surveyed the members since the last change", "")
	case (voters-1)/2 < o.Expected:
		ofCluster = codes.ProblemVoterMissing.New("a voter was removed and has not been replaced yet", "")
	case len(o.OtherClusters) > 0:
		ofCluster = codes.ProblemSecondCluster.New(strings.Join(o.OtherClusters, ", "), "follow "+peer.SecondClusterSection)
	}
	if h.Status = "green"; ofCluster.Exists() {
		h.Status, h.Reason = "yellow", ofCluster.Cause
	}
	return h, ofCluster
}

// restartRisk reports that the majority depends on voters that may not start again.
func (info *NodesInfo) restartRisk(voters, answering int) codes.Problem {
	var fragile []string
	for _, n := range info.Nodes {
		mayNotStart := func(p codes.Problem) bool {
			return p.Node == n.Name && p.Is(codes.ProblemDamaged, codes.ProblemUnverified, codes.ProblemRestartBlocked)
		}
		if n.Voter && slices.ContainsFunc(info.Problems, mayNotStart) {
			fragile = append(fragile, n.Name)
		}
	}
	if voters == 1 || 2*(answering-len(fragile)) > voters { // a single node's own problem already says this
		return codes.Problem{}
	}
	return codes.ProblemMajorityAtRisk.New("the majority depends on voters that may not start again: "+strings.Join(fragile, ", "),
		"stop no running voter until their files are intact, and take a backup with 'jeton backup save'")
}

// Resilience is how many members the cluster can lose, as reported by the leader.
type Resilience struct {
	Known            bool // there is a recent report
	FailureTolerance int
	MeantToVote      int // members that vote, or will without being promoted
}

// Resilience returns the leader's latest report. It takes no identity, because /readyz needs no credentials.
func (s *Service) Resilience() Resilience {
	o, known := s.peers.Overview()
	r := Resilience{Known: known, FailureTolerance: o.FailureTolerance}
	state := s.state.Current()
	for _, m := range s.peers.Members() {
		if !state.Replica(m.ID) && !state.Removed(m.ID) {
			r.MeantToVote++
		}
	}
	return r
}

// Freshness describes which state this node uses for its decisions.
type Freshness struct {
	Consistency string        // the value of auth.consistency
	MaxAge      time.Duration // of a state that may still be used, if that is "available"
	// Lease is how much longer the node may say yes from its own state; 0: it must ask
	// the leader first.
	Lease time.Duration
}

// Freshness describes which state this node uses for its decisions at this moment. It
// takes no identity, because /readyz needs no credentials.
func (s *Service) Freshness() Freshness {
	auth := clustersettings.AuthOf(s.state.Current())
	return Freshness{Consistency: auth.Consistency, MaxAge: auth.MaxAge, Lease: time.Duration(s.stats().LeaseMillis) * time.Millisecond}
}

// VoterStatus says which voters answer this node.
type VoterStatus struct {
	Voters      int
	Unreachable []string // names of the voters that do not answer, in the order of the members
	WithoutData []string // those of them that run, but whose data is damaged or empty
}

// Needed is how many voters must answer before a leader can be elected.
func (r VoterStatus) Needed() int { return r.Voters/2 + 1 }

// Answering is how many voters do answer.
func (r VoterStatus) Answering() int { return r.Voters - len(r.Unreachable) }

// voterStatusMaxAge limits how often the voters are asked, because /readyz needs no
// credentials.
const voterStatusMaxAge = time.Second

// VoterStatus checks which voters answer. Without voters, this node has no cluster yet.
// It takes no identity, because it is for /readyz without a leader, which needs no
// credentials.
func (s *Service) VoterStatus(ctx context.Context) VoterStatus {
	var found VoterStatus
	for _, a := range s.surveyed(ctx, voterStatusMaxAge) {
		if !a.Member.Voter {
			continue
		}
		found.Voters++
		if a.Err != nil {
			found.Unreachable = append(found.Unreachable, a.Member.Name)
		}
		if peer.IsWithoutData(a.Err) {
			found.WithoutData = append(found.WithoutData, a.Name)
		}
	}
	return found
}
