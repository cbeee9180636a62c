// Package response holds the JSON responses of the routes under /_jeton: httpapi writes them, and
// the jeton command reads and prints them. The names of fields do not change. Times are in
// RFC 3339, UTC.
package response

import (
	"time"

	"jeton/model/person"
)

// Members is the response of GET /_jeton/nodes.
type Members struct {
	ClusterName string   `json:"cluster_name"`
	Nodes       []Member `json:"nodes"`       // sorted by name
	Consistency string   `json:"consistency"` // the cluster's auth.consistency
	Level       int      `json:"level"`       // the cluster's feature level
	// Warnings need attention, but do not change the cluster's health.
	Warnings []string `json:"warnings,omitempty"`
}

// Member is one node of the cluster. A field that is null is not known.
type Member struct {
	ID                 string  `json:"id"`
	Name               string  `json:"name"`
	Role               string  `json:"role"` // voter, nonvoter (a new node that will vote) or replica
	Leader             bool    `json:"leader"`
	Answers            bool    `json:"answers"`
	Version            string  `json:"version"`
	TransportAddress   string  `json:"transport_address"`
	HTTPAddress        string  `json:"http_address"`
	Index              uint64  `json:"index"`
	LeaseMillis        int64   `json:"lease_left_in_millis"` // 0: the node asks the leader before it accepts a credential
	Level              int     `json:"level"`                // the highest feature level that it announces; 0: no answer
	State              string  `json:"state"`
	Lag                *int64  `json:"lag"`                    // log entries behind the leader
	LastContactMillis  *int64  `json:"last_contact_in_millis"` // since its last answer to the leader
	CertificateExpires *string `json:"certificate_expires"`
	AuditEnabled       *bool   `json:"audit_enabled,omitempty"` // nil: unknown

	Provider *person.ProviderStatus `json:"provider,omitempty"` // nil: it has none, or does not answer
}

// JoinToken is the response of POST /_jeton/join_token.
type JoinToken struct {
	Value   string    `json:"join_token"`
	Expires time.Time `json:"expires"`
}

// CA is the response of GET /_jeton/ca.
type CA struct {
	Certificates string          `json:"certificate"` // PEM, the signing CA first
	CAs          []CACertificate `json:"cas"`
	Stage        string          `json:"stage"` // idle, prepared, trusting or renewing
	Nodes        []CANode        `json:"nodes"` // sorted by name
}

// CACertificate is one CA that the nodes trust.
type CACertificate struct {
	Role        string `json:"role"`        // current, next or former
	Fingerprint string `json:"fingerprint"` // hex SHA-256
	Expires     string `json:"expires"`
}

// CANode is how far a CA rotation is at one node.
type CANode struct {
	ID      string   `json:"id"`
	Name    string   `json:"name"`
	Answers bool     `json:"answers"`
	Trusted []string `json:"trusted"`   // fingerprints of CAs
	Issuer  string   `json:"issuer"`    // fingerprint of the CA that signed its certificate
	Expires string   `json:"expires"`   // when its certificate does
	Waits   string   `json:"waits_for"` // what the rotation waits for at this node; "": nothing
}

// Restore is the response of POST /_jeton/backup/_restore.
type Restore struct {
	ID              string            `json:"id"`
	At              string            `json:"at"`
	By              string            `json:"by"`
	DryRun          bool              `json:"dry_run"`
	BringBack       bool              `json:"bring_back"`
	Foreign         bool              `json:"foreign"` // the backup is of another cluster
	Backup          Backup            `json:"backup"`
	ElasticPassword string            `json:"elastic_password"` // kept or from_backup
	CA              string            `json:"ca,omitempty"`
	Counts          Counts            `json:"counts"`
	Records         []RestoredRecords `json:"records"`
	DueTokens       DueTokens         `json:"due_tokens,omitzero"`
	EnrolledTokens  EnrolledTokens    `json:"enrolled_tokens,omitzero"`
}

// DueTokens are the renewable tokens that fell due between a backup and a restore that brings records back.
type DueTokens struct {
	Recovering TokenNames `json:"recovering"` // their holders repeat the renewal by themselves
	Expired    TokenNames `json:"expired"`    // a person must rotate them
}

// EnrolledTokens are the tokens of the enrolled machines that a restore locks out.
type EnrolledTokens struct {
	Deleted TokenNames `json:"deleted"` // a person must create them again
	Reset   TokenNames `json:"reset"`   // to a time before their machines enrolled; a person must rotate them
	Foreign TokenNames `json:"foreign"` // their machines may lack this cluster's CA and addresses
}

// TokenNames lists tokens as NAMESPACE/SERVICE/NAME.
type TokenNames struct {
	Total int      `json:"total"`
	Names []string `json:"names"` // may be fewer than Total
}

// Backup identifies a backup.
type Backup struct {
	ClusterUUID string `json:"cluster_uuid"`
	ClusterName string `json:"cluster_name"`
	Index       uint64 `json:"index"`
	Made        string `json:"made"`
	Version     string `json:"version"`
}

// Counts are the numbers of records in a backup.
type Counts struct {
	Users                 int `json:"users"`
	Roles                 int `json:"roles"`
	ApplicationPrivileges int `json:"application_privileges"`
	ServiceAccounts       int `json:"service_accounts"`
	ServiceTokens         int `json:"service_tokens"`
	OAuthTokens           int `json:"oauth_tokens"`
	ReplacementPairs      int `json:"successions"`
	Issuers               int `json:"issuers,omitempty"`
	Trusts                int `json:"trusts,omitempty"`
	UsedJWTs              int `json:"used_jwts,omitempty"`
	Records               int `json:"records,omitempty"` // of all other kinds
	People                int `json:"people,omitempty"`
}

// RestoredRecords are records of one kind with the same outcome.
type RestoredRecords struct {
	Kind  string   `json:"kind"`
	What  string   `json:"what"` // the outcome
	Total int      `json:"total"`
	Names []string `json:"names"` // may be fewer than Total
}
