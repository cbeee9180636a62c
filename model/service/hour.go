package service

// HourMinutes is the length of Minutes.Calls.
const HourMinutes = 60

// Hour has a service's calls of the last hour. Nodes keep them only in memory.
type Hour struct {
	// Until is a time in the last minute, and Since is when the last node has started. Both are Unix
	// milliseconds.
	Until int64 `json:"until"`
	Since int64 `json:"since"`
	// MissingNodes did not report their calls.
	MissingNodes []string `json:"missing_nodes,omitempty"`
	// Crowded is set if calls may be missing, because the namespace has more busy services than a node follows.
	Crowded bool      `json:"crowded,omitempty"`
	Series  []Minutes `json:"series"`
}

// Minutes counts the calls that were refused for one Reason. Those without one were allowed.
type Minutes struct {
	Reason string             `json:"reason,omitempty"`
	Calls  [HourMinutes]int64 `json:"calls"` // the oldest first
}
