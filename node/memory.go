package node

import (
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"jeton/cluster/raftstore"
	"jeton/fsm"
	"jeton/internal/capacity"
	"jeton/internal/codes"
	"jeton/internal/text/bytesize"
	"jeton/ops/backup"
)

// memoryInterval is short, so that the node soon follows a resize of its container.
const memoryInterval = 2 * time.Second

// openMemory judges by the size of the stored data. Loading that data may get the node killed, so the log must name
// the cause first.
func (n *Node) openMemory() {
	n.memory = &capacity.MemoryWatch{
		Node: n.Name(), Machine: n.opts.Machine, Refuses: n.opts.RefuseGrowth, EntrySize: backup.MaxSize / fsm.MaxStagedChunks,
		SmallestVoter: n.smallestVoter,
	}
	snapshot, log := raftstore.LoadSize(n.id.path(raftDir))
	if warning := n.memory.Measure(snapshot).StartWarning(log); warning != "" {
		n.log.Warn(warning)
	}
}

func (n *Node) smallestVoter() (name string, limit int64) {
	if c := n.adapter.cluster.Load(); c != nil {
		return c.SmallestVoter()
	}
	return "", 0
}

// watchMemory follows the limits, and logs each change of the warning.
func (n *Node) watchMemory() {
	for logged := ""; ; {
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(min(n.opts.upkeepInterval(), memoryInterval)):
		}
		state := n.state.Current()
		r := n.memory.Measure(state.Size())
		switch code := r.Warning("").Code; code {
		case logged:
		case "":
			logged = code
			n.log.Info("the cluster's state fits this node's memory again")
		default:
			logged = code
			n.log.Warn(r.Warning(largestPart(state)).String())
		}
	}
}

func (n *Node) memoryWarning() codes.Problem {
	state := n.state.Current()
	if r := n.memory.Read(state.Size()); r.Low() { // first, because largestPart reads all tallies
		return r.Warning(largestPart(state))
	}
	return codes.Problem{}
}

// largestPart names the namespace that takes most of the state, unless what belongs to no namespace takes more.
func largestPart(state *fsm.State) string {
	namespaces, largest := map[string]int64{}, ""
	for kind := range fsm.UsageOfLogins + 1 {
		for owner, bytes := range state.Owners(kind, "") {
			namespace, _, _ := strings.Cut(owner, "/")
			namespaces[namespace] += bytes
			if namespaces[namespace] > namespaces[largest] {
				largest = namespace
			}
		}
	}
	if rest := state.Unbudgeted(); rest > namespaces[largest] {
		return fmt.Sprintf("outside the budgets (%s): built-in accounts, users, roles and SSO users", bytesize.Rounded(rest))
	}
	return fmt.Sprintf("the namespace [%s] (%s)", largest, bytesize.Rounded(namespaces[largest]))
}

// largeState leaves a tenth for a warning before backups become too large. A backup is rarely larger than its state's size.
const largeState = backup.MaxSize / 10 * 9

// backupSizeWarning comes only from the leader, because it is the same at every node.
func (n *Node) backupSizeWarning() codes.Problem {
	if c := n.adapter.cluster.Load(); c == nil || !c.Leads() || n.state.Current().Size() <= largeState {
		return codes.Problem{}
	}
	return codes.ProblemStateLarge.New(
		fmt.Sprintf("the cluster's state takes over %s, and a backup of over %s cannot be restored", bytesize.Rounded(largeState), bytesize.Rounded(backup.MaxSize)),
		"delete what is no longer needed, or move some namespaces to a second cluster; `jeton budget` lists the largest")
}

func memoryNumbers() []nodeNumber {
	const gauge = prometheus.GaugeValue
	return []nodeNumber{
		{name: "jeton_state_size_bytes", help: "The estimated memory for the replicated state.", kind: gauge, always: true, of: func(r reading) float64 { return float64(r.memory.Size) }},
		{name: "jeton_memory_limit_bytes", help: "The least of the machine's memory and the cgroups' hard limits. Missing while it is unknown.", kind: gauge, always: true, fromMemory: true, of: func(r reading) float64 { return float64(r.memory.Limit) }},
		{name: "jeton_memory_low", help: "1 while the state may be too large for this node to install a snapshot, or for a restore, else 0.", kind: gauge, always: true, of: func(r reading) float64 { return oneIf(r.memory.Low() || r.memory.Size > largeState) }},
		{name: "jeton_memory_full", help: "1 while this node refuses new records because its or a voter's memory is nearly full, else 0.", kind: gauge, always: true, of: func(r reading) float64 { return oneIf(r.memory.Strictest().Full()) }},
	}
}
