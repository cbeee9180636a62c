package fsm

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
)

// Cluster is the cluster's identity.
type Cluster struct {
	UUID string `json:"uuid"`
	Name string `json:"name"`
	// Lineage are the uuids of the clusters from which this one was restored or
	// recovered, the oldest first.
	Lineage []string `json:"former,omitempty"`
}

// CA is the cluster's own certificate authority. Its key is replicated so that
// any member can sign certificates.
type CA struct {
	Certificate string    `json:"certificate"` // PEM
	Key         Sensitive `json:"key"`         // PEM, PKCS #8
}

// ServiceToken is an index-backed service account token.
type ServiceToken struct {
	Account string `json:"account"` // NAMESPACE/SERVICE
	Name    string `json:"name"`
	// ID is random. It distinguishes this token from an earlier one with the same name.
	ID      string    `json:"id,omitempty"`
	Hash    Sensitive `json:"hash"`    // of the secret, in Elasticsearch's text form
	Created int64     `json:"created"` // Unix milliseconds
	Creator Creator   `json:"creator"`

	Expires  int64           `json:"expires,omitempty"`  // Unix milliseconds; 0 is never
	Metadata json.RawMessage `json:"metadata,omitempty"` // an object
	LastUsed int64           `json:"last_used,omitempty"`
	// Previous is the secret before the last rotation, which stays valid for a while.
	Previous *PreviousSecret `json:"previous,omitempty"`
	// Roles narrows the token to those of its account's roles. nil is all of them, whereas an
	// empty list is none.
	Roles []string `json:"roles,omitzero"`
	// Renewal is nil unless the token is renewable.
	Renewal *Renewal `json:"renewal,omitempty"`

	// GivenTo was given the current value: whoever last rotated the token, or ran as its creator. A
	// renewal keeps it. Read it with Recipient, because it is zero for most tokens.
	GivenTo Creator `json:"given_to,omitzero"`
	// Tracked is set if the token was created at PeopleLevel or later, so that every rotation was recorded.
	Tracked bool `json:"tracked,omitempty"`
}

// PreviousSecret is the previous secret of a rotated token.
type PreviousSecret struct {
	Hash  Sensitive `json:"hash"`
	Until int64     `json:"until"` // Unix milliseconds
	// LastUsed is the hour of its last use since the rotation. Below OldValuesLevel, it is recorded
	// only for an imported key.
	LastUsed int64 `json:"last_used,omitempty"`
	// GivenTo is what the token had before the rotation. Read it with PreviousRecipient.
	GivenTo Creator `json:"given_to,omitzero"`
}

// Format implements fmt.Formatter for every verb: a token has a pointer to it, and fmt
// would not call the hash's own Format through a pointer.
func (p PreviousSecret) Format(f fmt.State, _ rune) {
	_, _ = fmt.Fprintf(f, "%s until %d", p.Hash, p.Until)
}

// Creator is the user or service account that created or changed a record.
type Creator struct {
	Principal string `json:"principal"`
	Realm     string `json:"realm"`
}

// User is a native user, or the password and the disabled state of a reserved one.
type User struct {
	Name string `json:"name"`
	// ID is random. It distinguishes this user from an earlier one with the same name.
	ID       string          `json:"id,omitempty"`
	Password Sensitive       `json:"password,omitempty"` // hash, in Elasticsearch's text form; "" matches no password
	Roles    []string        `json:"roles,omitempty"`
	FullName *string         `json:"full_name,omitempty"`
	Email    *string         `json:"email,omitempty"`
	Metadata json.RawMessage `json:"metadata,omitempty"` // an object
	Disabled bool            `json:"disabled,omitempty"`
	// Creator chose the first password. It is recorded from PeopleLevel on.
	Creator Creator `json:"creator,omitzero"`
	// Writers have set its password since, other than by presenting the previous one.
	Writers Writers `json:"writers,omitempty"`
}

// Member is a node that was admitted. Only Raft's configuration says which nodes are in
// the cluster; this record has their names and addresses.
type Member struct {
	ID               string `json:"id"`
	Name             string `json:"name"`
	TransportAddress string `json:"transport_address"` // host:port
	HTTPAddress      string `json:"http_address"`      // host:port
	// Key is the fingerprint of the node's public key, which never changes. It is
	// missing only after `jeton node recover`, until the node leads.
	Key string `json:"key,omitempty"`
}

// JoinToken admits one node, once.
type JoinToken struct {
	ID      string    `json:"id"`
	Hash    Sensitive `json:"hash"`    // of the secret
	Expires int64     `json:"expires"` // Unix milliseconds
	Creator Creator   `json:"creator"`
	UserID  string    `json:"user_id,omitempty"`  // User.ID of the creator
	RunBy   *Owner    `json:"run_by,omitempty"`   // the user who ran as the creator
	UsedBy  string    `json:"used_by,omitempty"`  // id of the node that it admitted
	UsedKey string    `json:"used_key,omitempty"` // that node's Member.Key
}

// Role is a native role. This package does not interpret the descriptor.
type Role struct {
	Name       string          `json:"name"`
	Descriptor json.RawMessage `json:"descriptor"`
}

// ApplicationPrivilege is a name for a set of an application's actions.
type ApplicationPrivilege struct {
	Application string          `json:"application"`
	Name        string          `json:"name"`
	Actions     []string        `json:"actions"`
	Metadata    json.RawMessage `json:"metadata,omitempty"` // an object
}

// ServiceAccount is a user-managed service account.
type ServiceAccount struct {
	Name        string   `json:"name"` // NAMESPACE/SERVICE
	Roles       []string `json:"roles"`
	Disabled    bool     `json:"disabled,omitempty"`
	Description *string  `json:"description,omitempty"`
	// CreatedBy and CreatedAt are zero for an account that the first release created.
	CreatedBy Creator `json:"created_by,omitzero"`
	CreatedAt int64   `json:"created_at,omitzero"` // Unix milliseconds
	// UpdatedBy and UpdatedAt are those of the last replacement, if there was one.
	UpdatedBy *Creator `json:"updated_by,omitempty"`
	UpdatedAt int64    `json:"updated_at,omitempty"`

	Added Fields `json:"added,omitzero"` // the settings of GenericLevel and later levels
}

// OAuthToken is an access token and the refresh token that was issued with it. Client
// credentials have no refresh token.
type OAuthToken struct {
	// ID is part of both tokens. It begins with the time of creation, so ids sort by age.
	ID      string    `json:"id"`
	Access  Sensitive `json:"access"`            // SHA-256 of the access token, hexadecimal
	Refresh Sensitive `json:"refresh,omitempty"` // SHA-256 of the refresh token; "" without one
	Created int64     `json:"created"`           // Unix milliseconds
	Expires int64     `json:"expires"`           // of the access token
	// Until is when the refresh token expires, or the access token if there is no refresh
	// token. The record can then be dropped.
	Until  int64  `json:"until"`
	Owner  Owner  `json:"owner"`
	Client Client `json:"client"`

	Refreshed int64 `json:"refreshed,omitempty"` // when the refresh token was spent

	// Id of the request that invalidated them, so that the request can count them.
	AccessInvalidatedBy  string `json:"access_invalidated_by,omitempty"`
	RefreshInvalidatedBy string `json:"refresh_invalidated_by,omitempty"`

	Roles []string `json:"roles,omitzero"` // as in ServiceToken
	// Audiences are the services to which the token is bound; without any it is not bound. A first
	// one that is empty makes it valid wherever no audience is stated, unless oauth.audiences lists one of the audiences.
	Audiences []string `json:"audiences,omitempty"`
	// Service, if set, is the only service at which the token is valid.
	Service string `json:"service,omitempty"`
}

// Owner is the user or service account that a token authenticates.
type Owner struct {
	Username string `json:"username"`
	Realm    string `json:"realm"` // name
	// Details is what package auth needs to identify the owner; this package does not
	// interpret it.
	Details json.RawMessage `json:"details,omitempty"`
}

// Client requested the token, and only it may refresh the token. For a token without a
// refresh token it is the user that authenticated, also when that user ran as the owner.
type Client struct {
	Username string `json:"username"`
	Realm    string `json:"realm"` // name
}

// createdByRunAs reports whether another user created the token while running as its
// owner.
func (t *OAuthToken) createdByRunAs() bool {
	return t.Refresh == "" && t.Client != Client{t.Owner.Username, t.Owner.Realm}
}

// ReplacementPair is the pair that replaced a refreshed one. It is encrypted with a key
// that is derived from the old refresh token.
type ReplacementPair struct {
	ID     string    `json:"id"` // of the token that was refreshed
	At     int64     `json:"at"` // Unix milliseconds
	Sealed Sensitive `json:"sealed"`
}

// Settings are the cluster's auth settings. Zero means the default, which package
// model/clustersettings defines.
type Settings struct {
	Consistency string `json:"consistency,omitempty"`
	Lease       int64  `json:"lease,omitempty"`   // milliseconds
	MaxAge      int64  `json:"max_age,omitempty"` // milliseconds
	// Outstanding is how long answers under earlier settings may outlive them, in
	// milliseconds; 0 once that time has passed.
	Outstanding int64 `json:"former,omitempty"`
	// Version is the log index of the last change; 0 before the first.
	Version uint64 `json:"version,omitempty"`
}

// AutopilotSettings are the cluster's autopilot settings; zero is as in Settings.
type AutopilotSettings struct {
	CleanupDeadServers  string `json:"cleanup_dead_servers,omitempty"`               // "true", "false" or ""
	DeadServerThreshold int64  `json:"dead_server_last_contact_threshold,omitempty"` // milliseconds
	LastContact         int64  `json:"last_contact_threshold,omitempty"`             // milliseconds
	MaxTrailingLogs     int64  `json:"max_trailing_logs,omitempty"`                  // entries
	MinQuorum           int64  `json:"min_quorum,omitempty"`                         // members
	Stabilization       int64  `json:"server_stabilization_time,omitempty"`          // milliseconds
	Repair              string `json:"repair,omitempty"`                             // "true", "false" or ""
	ReplaceSlowLeader   string `json:"replace_slow_leader,omitempty"`                // "true", "false" or ""
}

// CARotation is the state of the latest rotation of the cluster's CA. Its version and
// fingerprint stay after the rotation has ended.
type CARotation struct {
	// Version is the log index of the latest step. The list of trusted CAs changes only
	// with it, so the higher version has the newer list.
	Version uint64 `json:"version"`
	// Fingerprint is that of the CA which takes over: hex SHA-256 of its DER.
	Fingerprint string `json:"fingerprint"`
	// Next is that CA until it signs.
	Next *CA `json:"next,omitempty"`
	// Held: every node learns to trust the next CA, and then the rotation waits until it
	// is released.
	Held bool `json:"held,omitempty"`
	// Previous is the previous CA's certificate, PEM, as long as it is trusted after the
	// switch. Its key is gone.
	Previous string `json:"former,omitempty"`
}

// Format implements fmt.Formatter for every verb: a rotation has a pointer to the CA, and
// fmt would not call the key's own Format through a pointer.
func (r CARotation) Format(f fmt.State, _ rune) {
	_, _ = fmt.Fprintf(f, "rotation %d to CA %s", r.Version, r.Fingerprint)
}

// UnderWay reports whether two CAs are trusted.
func (r CARotation) UnderWay() bool { return r.Next != nil || r.Previous != "" }

// Restorable is one record of a backup; exactly one field is set.
type Restorable struct {
	User                 *User                 `json:"user,omitempty"`
	ServiceToken         *ServiceToken         `json:"service_token,omitempty"`
	Role                 *Role                 `json:"role,omitempty"`
	ApplicationPrivilege *ApplicationPrivilege `json:"application_privilege,omitempty"`
	ServiceAccount       *ServiceAccount       `json:"service_account,omitempty"`
	// OAuthSince is when the first OAuth token was created, in Unix milliseconds.
	OAuthSince      int64            `json:"oauth_since,omitempty"`
	OAuthToken      *OAuthToken      `json:"oauth_token,omitempty"`
	ReplacementPair *ReplacementPair `json:"succession,omitempty"`

	TokenSettings *TokenSettings `json:"token_settings,omitempty"`
	Issuer        *Issuer        `json:"issuer,omitempty"`
	Trust         *Trust         `json:"trust,omitempty"`
	UsedJWT       *UsedJWT       `json:"used_jwt,omitempty"`

	Record *Record `json:"record,omitempty"`
	Person *Person `json:"person,omitempty"`
}

// Format implements fmt.Formatter for every verb: fmt would not call the Format methods
// of sensitive fields through a pointer.
func (Restorable) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "record of a backup") }

// LogValue implements slog.LogValuer.
func (r Restorable) LogValue() slog.Value { return slog.StringValue("record of a backup") }

// BackupSource describes a backup.
type BackupSource struct {
	ClusterUUID string `json:"cluster_uuid"`
	// Lineage are the uuids of the clusters from which that cluster was restored or
	// recovered.
	Lineage     []string `json:"former,omitempty"`
	ClusterName string   `json:"cluster_name"`
	Index       uint64   `json:"index"` // log index of the state in the backup
	Made        int64    `json:"made"`  // Unix milliseconds, by the clock of the node that made it
	Version     string   `json:"version"`
}

// Counts are numbers of records.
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
	Records               int `json:"records,omitempty"` // of the kinds that are stored as a Record
	People                int `json:"people,omitempty"`
}

// Restored is the report of the last restore.
type Restored struct {
	ID     string       `json:"id"`
	At     int64        `json:"at"` // Unix milliseconds, by the proposer's clock
	By     Creator      `json:"by"`
	Source BackupSource `json:"source"`
	// Foreign: the state does not descend from the backup's cluster, so nothing was known
	// about what that cluster revoked after the backup.
	Foreign   bool `json:"foreign,omitempty"`
	BringBack bool `json:"bring_back,omitempty"` // see CommitRestore
	// ReservedPassword says which password the reserved user has now.
	ReservedPassword string    `json:"reserved_password"`
	Counts           Counts    `json:"counts"` // of the state after the restore
	Listings         []Listing `json:"listings,omitempty"`
}

// The values of Restored.ReservedPassword.
const (
	PasswordKept       = "kept"
	PasswordFromBackup = "from_backup"
)

// Listing names records with the same outcome. The number of names is limited; Total
// counts all.
type Listing struct {
	Kind  string   `json:"kind"`
	What  string   `json:"what"`
	Total int      `json:"total"`
	Names []string `json:"names,omitempty"`
}

// The values of Listing.Kind.
const (
	KindServiceToken         = "service_token"
	KindUser                 = "user"
	KindOAuthToken           = "oauth_token"
	KindServiceAccount       = "service_account"
	KindRole                 = "role"
	KindApplicationPrivilege = "application_privilege"
	KindIssuer               = "issuer"
	KindTrust                = "trust"
	KindSetting              = "setting"
)

// The values of Listing.What.
const (
	// StaysRevoked: it is in the backup, was revoked since, and stays revoked.
	StaysRevoked = "stays_revoked"
	// StaysAsIs: it was changed since the backup (secret, password, disabled, invalidated)
	// and keeps the change.
	StaysAsIs = "stays_as_is"
	// Returned: it was deleted since the backup and is restored.
	Returned = "returned"
	// Overwritten: it differed from the backup, and is now as in the backup.
	Overwritten = "overwritten"
	// Dropped: it was created after the backup and is deleted.
	Dropped = "dropped"
	// Narrowed: a user or an account loses the roles that the backup lacks, or is disabled as in the backup.
	Narrowed = "narrowed"
	// NotRestored: it keeps its present version, which may admit what the backup's refuses.
	NotRestored = "not_restored"
)

// Sensitive is text that must not be shown: a hash or a private key. fmt and slog print
// it as "[redacted]". It marshals as itself, because log entries and snapshots hold it,
// so a type that has such a field needs a LogValue: slog's JSON would marshal it.
//
// fmt does not call Format, and prints the text, for an unexported field and for a verb
// that does not fit the value (%p, %w, or %s of a pointer): avoid both.
type Sensitive string

const redacted = "[redacted]"

// Format implements fmt.Formatter for every verb.
func (Sensitive) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(redacted)) }

// LogValue implements slog.LogValuer.
func (Sensitive) LogValue() slog.Value { return slog.StringValue(redacted) }

// Reveal returns the text itself.
func (s Sensitive) Reveal() string { return string(s) }

// printed logs a record as fmt prints it. Every record that holds something sensitive
// needs it: slog's JSON would marshal the record.
func printed(record any) slog.Value { return slog.StringValue(fmt.Sprintf("%+v", record)) }

func (r BeginCARotation) LogValue() slog.Value      { return printed(r) }
func (r CA) LogValue() slog.Value                   { return printed(r) }
func (r CARotation) LogValue() slog.Value           { return printed(r) }
func (r CreateJoinToken) LogValue() slog.Value      { return printed(r) }
func (r CreateOAuthToken) LogValue() slog.Value     { return printed(r) }
func (r CreateServiceToken) LogValue() slog.Value   { return printed(r) }
func (r BootstrapCluster) LogValue() slog.Value     { return printed(r) }
func (r InvalidateOAuthToken) LogValue() slog.Value { return printed(r) }
func (r JoinToken) LogValue() slog.Value            { return printed(r) }
func (r OAuthToken) LogValue() slog.Value           { return printed(r) }
func (r PreviousSecret) LogValue() slog.Value       { return printed(r) }
func (r PutUser) LogValue() slog.Value              { return printed(r) }
func (r RefreshOAuthToken) LogValue() slog.Value    { return printed(r) }
func (r RotateServiceToken) LogValue() slog.Value   { return printed(r) }
func (r ServiceToken) LogValue() slog.Value         { return printed(r) }
func (r SetPassword) LogValue() slog.Value          { return printed(r) }
func (r ReplacementPair) LogValue() slog.Value      { return printed(r) }
func (r User) LogValue() slog.Value                 { return printed(r) }
