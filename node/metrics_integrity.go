package node

import "github.com/prometheus/client_golang/prometheus"

// integrityReading is the part of a reading about damage and repairs.
type integrityReading struct {
	damaged, differs bool
	repairedAt       int64 // Unix milliseconds; 0: never
}

func (n *Node) integrityReading() integrityReading {
	waits := n.repair != nil && n.adapter.cluster.Load() == nil
	r := integrityReading{damaged: waits || n.remainingDamage() != nil, differs: n.comparer.Differences() != nil}
	if last := n.lastRepair(); last != nil {
		r.repairedAt = last.At
	}
	return r
}

func (r reading) damagedMembers() (n float64) {
	for _, m := range r.overview.Members {
		n += oneIf(m.Damaged())
	}
	return n
}

func integrityNumbers() []nodeNumber {
	const gauge = prometheus.GaugeValue
	return []nodeNumber{
		{name: "jeton_damaged", help: "1 while this node has damaged files that it has not repaired, else 0.", kind: gauge, always: true, of: func(r reading) float64 { return oneIf(r.integrity.damaged) }},
		{name: "jeton_cluster_members_damaged", help: "Members that have stopped serving because they are damaged, and that the leader does not repair. Missing while no leader reports.", kind: gauge, fromLeader: true, of: reading.damagedMembers},
		{name: "jeton_state_differs", help: "1 while this node's state differs from that of at least as many other nodes, else 0.", kind: gauge, of: func(r reading) float64 { return oneIf(r.integrity.differs) }},
		{name: "jeton_repair_timestamp_seconds", help: "When this node last repaired damage, in Unix time; 0: no repair is known.", kind: gauge, of: func(r reading) float64 { return float64(r.integrity.repairedAt) / 1000 }},
	}
}
