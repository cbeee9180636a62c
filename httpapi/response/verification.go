package response

// Verification is the response of POST /_jeton/nodes/_verify.
type Verification struct {
	Verified bool           `json:"verified"`  // all members took part, have intact files and agree
	TimedOut bool           `json:"timed_out"` // the request's timeout has cut the verification short
	Nodes    []VerifiedNode `json:"nodes"`     // sorted by name
}

// VerifiedNode is one member's result in a Verification.
type VerifiedNode struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Files string `json:"files"` // intact, repaired, damaged or unchecked
	State string `json:"state"` // agrees, differs or unchecked
	// Damage is damage that remains. Repaired is damage that this verification has found and repaired.
	Damage   string `json:"damage,omitempty"`
	Repaired string `json:"repaired,omitempty"`
	// Differences are the kinds of records in which its state differs from that of at least as many other members.
	Differences []string `json:"differences,omitempty"`
	Reason      string   `json:"reason,omitempty"` // why its files or its state were not checked
}
