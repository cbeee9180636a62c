package admin

import (
	"time"

	"jeton/internal/clocks"
)

// NodeReport is what a node tells the others about itself, so that they can say where it differs.
type NodeReport struct {
	// ClockOffset is how far its clock is ahead of the other voters'.
	ClockOffset time.Duration `json:"clock_offset,omitempty"`
	// Settings are the values of its settings that must be the same on all nodes, by name.
	Settings map[string]string `json:"settings,omitempty"`
	// SecondCluster says that the node may have left its cluster by bootstrapping again, and what to do.
	SecondCluster string `json:"second_cluster,omitempty"`
	// Integrity says that the node has damaged files or a different state, and what to do.
	Integrity string `json:"integrity,omitempty"`
	// Warnings need attention, but do not change the cluster's health. Each names the node, and says what to do.
	Warnings []string `json:"warnings,omitempty"`
}

// problem describes what keeps the node with that name from being healthy, if anything.
func (r NodeReport) problem(name string) string {
	if r.Integrity != "" {
		return r.Integrity
	}
	if difference := clocks.Difference(r.ClockOffset); difference != "" {
		return "the clock of " + name + " is " + difference + "; synchronise the clocks with NTP"
	}
	return r.SecondCluster
}
