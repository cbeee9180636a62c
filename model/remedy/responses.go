package remedy

import "strings"

// These types are in responses of the API, and package client has a copy of them.

// LeftBehind lists the credentials that outlive the access of a user or a person.
type LeftBehind struct {
	Credentials []LeftCredential `json:"credentials"`
	// Incomplete has a sentence for each reason why credentials may be missing.
	Incomplete []string `json:"incomplete"`
	// Unknown has a phrase for each thing that the list cannot know, and Audit searches the audit log for them.
	Unknown []string `json:"unknown,omitempty"`
	Audit   Command  `json:"audit,omitzero"`
}

// LeftCredential is a service token whose value somebody was given, or another record that they have
// created or changed, directly or with such a credential.
type LeftCredential struct {
	Kind string `json:"kind"` // service_token, enrolled_token, trust, user, join_token, issuer, role_mapping, service or account
	Name string `json:"name"`
	// EnrolledAt, in Unix milliseconds, and EnrolledFrom are zero until a machine has enrolled. Note repeats them.
	EnrolledAt   int64  `json:"enrolled_at,omitempty"`
	EnrolledFrom string `json:"enrolled_from,omitempty"`
	// Through is the credential with which they may have written it, such as "user bob". Note repeats it.
	Through string  `json:"through,omitempty"`
	Note    string  `json:"note,omitempty"`
	Review  Command `json:"review,omitzero"` // shows a record that others may depend on
	Remedy  Command `json:"remedy,omitzero"` // closes the way in; zero if there is none, or only a review can tell how
}

// Noun returns the kind for a sentence, such as "service token".
func (l LeftCredential) Noun() string { return strings.ReplaceAll(l.Kind, "_", " ") }

// Command is a command line in parts, so that the jeton command can add the flags that name the cluster.
type Command struct {
	Command  string   `json:"command"`
	Flags    string   `json:"flags,omitempty"`
	Operands []string `json:"operands"`
}
