package service

// Guards lists the guards that have a session at some node.
type Guards struct {
	// Complete is false if MissingNodes did not report their guards.
	Complete     bool     `json:"complete"`
	MissingNodes []string `json:"missing_nodes,omitempty"`
	Guards       []Guard  `json:"guards"`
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
