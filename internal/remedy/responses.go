package remedy

import "strings"

// These types are in responses of the API, and package client has a copy of them.

// LeftBehind lists the credentials that outlive the access of a user or a person.
type LeftBehind struct {
	Credentials []LeftCredential `json:"credentials"`
	// Incomplete has a sentence for each reason why credentials may be missing.
	Incomplete []string `json:"incomplete"`
}

// LeftCredential is a service token whose value somebody was given, or a trust, a user or a join token
// that they have created.
type LeftCredential struct {
	Kind   string  `json:"kind"` // service_token, trust, user or join_token
	Name   string  `json:"name"`
	Note   string  `json:"note,omitempty"`
	Remedy Command `json:"remedy,omitzero"` // replaces or removes it; zero for a join token
}

// Noun returns the kind for a sentence, such as "service token".
func (l LeftCredential) Noun() string { return strings.ReplaceAll(l.Kind, "_", " ") }

// Command is a command line in parts, so that the jeton command can add the flags that name the cluster.
type Command struct {
	Command  string   `json:"command"`
	Flags    string   `json:"flags,omitempty"`
	Operands []string `json:"operands"`
}
