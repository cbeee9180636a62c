package service

// Guards lists the guards that have a session at some node.
type Guards struct {
	// Complete is false if MissingNodes did not report their guards.
	Complete     bool     `json:"complete"`
	MissingNodes []string `json:"missing_nodes,omitempty"`
	Guards       []Guard  `json:"guards"`
	// Outages has the services that have chosen an outage time, or may still use an earlier one.
	Outages []Outage `json:"outages,omitempty"`
	// OutageNodes names the other members behind the NodeUntil of the Outages. * stands for removed nodes.
	OutageNodes []string `json:"outage_nodes,omitempty"`
}

// Outage says whether a service runs on its outage time.
type Outage struct {
	Service string `json:"service"`
	Length  int64  `json:"length"` // milliseconds
	// NodeUntil and GuardUntil are set while a node or a guard that is unreachable may admit callers by it.
	NodeUntil  int64 `json:"node_until,omitempty"` // Unix milliseconds
	GuardUntil int64 `json:"guard_until,omitempty"`
	// NoEffect is set while auth.consistency is quorum.
	NoEffect bool `json:"no_effect,omitempty"`
}

// Guard is the session of one guard.
type Guard struct {
	Service string `json:"service"`
	Name    string `json:"name"` // as the guard states it
	Node    string `json:"node"`
	Address string `json:"address"`
	Since   int64  `json:"since"` // Unix milliseconds
	// HasLease is false while the guard asks a node about every request.
	HasLease bool `json:"has_lease"`
	// SuspendedUntil is set while the node gives the service no lease because a guard has delayed revocations.
	SuspendedUntil    int64 `json:"suspended_until,omitempty"` // Unix milliseconds
	CachedCredentials int   `json:"cached_credentials"`
}
