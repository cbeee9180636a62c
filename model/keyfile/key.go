// Package keyfile has the API keys of another system on their way into Jeton: the CSV file that
// lists them, and the request and the result of an import.
package keyfile

import "strings"

// MinLength is the length in bytes below which a key could be guessed, or found from its hash.
const MinLength = 20

// maxLength leaves room for a key in every scheme of an Authorization header.
const maxLength = 4096

// Fits reports whether the value can be a key: it has the length of one, and is not masked with
// asterisks. No other form disqualifies it, because real keys can look like anything.
func Fits(value string) bool {
	return MinLength <= len(value) && len(value) <= maxLength && !strings.Contains(value, "****")
}

// MaxBatch is the most keys in one request. They are imported by one log entry.
const MaxBatch = 500

// Key is a key to import. It has only the hash, so that values stay on the client's machine.
type Key struct {
	Account string `json:"account"` // NAMESPACE/SERVICE
	Name    string `json:"name"`
	SHA256  string `json:"sha256"`            // hexadecimal
	Expires int64  `json:"expires,omitempty"` // Unix milliseconds; 0: never
	// Roles narrows the token: nil is all roles of its account, and an empty list is none. It is a
	// pointer so that keys stay comparable.
	Roles *[]string `json:"roles,omitempty"`
}

// RoleList returns the roles to which the key is narrowed, or nil if it is not.
func (k Key) RoleList() []string {
	if k.Roles == nil {
		return nil
	}
	return append([]string{}, *k.Roles...)
}

// Request imports keys, all or none.
type Request struct {
	Keys []Key `json:"keys"`
	// DryRun only checks them.
	DryRun bool `json:"dry_run,omitempty"`
	// Revive also imports keys that would count as Retired.
	Revive bool `json:"revive,omitempty"`
}

// Result is what an import has done or, in a dry run, would do.
type Result struct {
	Imported  int `json:"imported"`
	Unchanged int `json:"unchanged"` // their tokens already have them
	// Retired counts the keys that are skipped because they were imported before, under any name,
	// and have since been revoked or replaced.
	Retired int `json:"retired"`
	// Problems are the keys that are refused. With any, nothing is imported.
	Problems []Problem `json:"problems,omitempty"`
	// Warnings are the unchanged keys whose tokens stay more limited than the request says.
	Warnings []Problem `json:"warnings,omitempty"`
}

// Problem says why a key is refused. It never quotes the key.
type Problem struct {
	Index  int    `json:"index"` // in Request.Keys
	Reason string `json:"reason"`
}
