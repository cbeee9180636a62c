package files

import "jeton/internal/codes"

// FileComparison says where the nodes' own files differ. It has no hashes and no digests.
type FileComparison struct {
	// Complete is false if a node, or one of its files, was not compared.
	Complete bool `json:"complete"`
	// NotCompared names the nodes that did not respond, or cannot read service_tokens.
	NotCompared []string `json:"not_compared,omitempty"`
	// Differing counts the entries that differ between nodes.
	Differing int `json:"differing"`
	// Partial counts the other entries that only some nodes have.
	Partial int `json:"partial"`
	// Entries lists those of both kinds that the caller may see, the differing ones first. It has
	// at most 100, unless the comparison is for one account.
	Entries []FileEntry `json:"entries"`
	// Warnings are sentences about invalid lines, differing entries and unreadable files.
	Warnings []string `json:"warnings"`
	// Notes are sentences about partial entries, and about nodes that were not compared.
	Notes []string `json:"notes"`

	// Package client lacks the following fields.

	Problems []codes.Problem `json:"-"` // the Warnings and the Notes with their codes
	// SharedNames has the file tokens that have the name of a replicated token, if the caller may see tokens.
	SharedNames []FileEntry `json:"-"`
}

// FileEntry is a token, user or role that is not the same in the files of all nodes.
type FileEntry struct {
	File string `json:"file"`
	Name string `json:"name"`
	// Groups has the names of the nodes that have the entry. Nodes with equal entries share a group.
	Groups [][]string `json:"groups"`
}
