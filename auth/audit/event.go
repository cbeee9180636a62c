package audit

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Event is one decision. It must not be changed after it was recorded. Its texts may come
// from clients: the line has them shortened and without credentials.
type Event struct {
	Kind Kind
	Time time.Time
	// Authentication is how the caller authenticated; zero if it did not.
	Authentication Authentication
	User           User
	RunBy          User   // the caller that runs as User; without Roles
	RunAs          User   // the user that User wants to run as; without Roles
	Realm          string // that checked the credential
	Origin         Origin
	Gateway        Gateway
	RequestID      string
	OpaqueID       string // X-Opaque-Id
	Action         string // cluster:…, allowed or denied
	Change         Change // of a SecurityConfigChange
	Unmet          string // what a caller lacks that a gateway has refused
	Reason         string // of a refusal, from the list in docs/protect/troubleshooting.md
	// Differences say what the Change has changed, such as "removed the rule reports".
	Differences []string
	Restored    Restored // zero unless the Change is a restore
	// Summary is set if the event stands for requests that guards have admitted by themselves.
	Summary *Summary
	// GuardAddresses says where the requests of the Summary came from.
	GuardAddresses GuardAddresses
	// Party, such as a team, is set for a change that may be evidence but may also be routine. The
	// change then counts against that party's share of the log. Party is not written.
	Party string
}

// Authentication is the type of a credential, and the name of a service token or a trust.
type Authentication struct {
	Type      string // REALM, TOKEN or ANONYMOUS
	TokenName string
	TokenType string
	Previous  bool   // the caller sent the value from before the token's last rotation
	Subject   string // of a JWT
	Failure   string // why a token or a JWT was refused
	// Claimed is set if the caller has only stated the user's and the token's name, without their secret.
	Claimed     bool
	Fingerprint string // of an unknown credential
}

// User is a caller.
type User struct {
	Name  string
	Realm string
	Roles []string
}

// Origin describes a request; zero for a decision without one.
type Origin struct {
	Type    string // OriginREST, OriginTransport or OriginLocal
	Address string // host:port
	Member  string // id of the member that sent or forwarded the request
	Method  string
	Path    string
	Query   string
}

// Gateway is what a gateway has asked; zero for any other request.
type Gateway struct {
	Requirement string
	// Service is the one that the requirement names, and Rule has admitted the request. If the service
	// is Observed, a refusal has not stopped the request.
	Service, Rule string
	Observed      bool
	// The request of the gateway's client, as the gateway claims it. Nothing proves these values:
	// anybody who can reach the node can send them.
	Address, Host, Method, Path string
}

// The values of Origin.Type.
const (
	OriginREST      = "rest"
	OriginTransport = "transport"  // another node
	OriginLocal     = "local_node" // this node itself
)

// Change is a change of an object. Path is where Fields are nested: "put" and "user" give
// {"put":{"user":{"name":…}}}.
type Change struct {
	Name    string // event.action: put_user
	Path    []string
	Fields  []Field
	Outcome Outcome
}

// Field is one field of a changed object. Value is a string, a bool, a number or
// a []string.
type Field struct {
	Name  string
	Value any
}

// Outcome is the outcome of a change.
type Outcome string

// The outcomes. A change that did not happen is not recorded.
const (
	Success Outcome = "success"
	Unknown Outcome = "unknown" // it may have happened
)

// gap counts missing events and has the time of the first and the last.
type gap struct {
	count    uint64
	from, to time.Time
}

// Kind is the type of an event. Settings select which kinds are recorded.
type Kind uint8

// The kinds, by Elasticsearch's names.
const (
	AccessDenied Kind = iota
	AccessGranted
	AnonymousAccessDenied
	AuthenticationFailed
	AuthenticationSuccess
	RunAsDenied
	RunAsGranted
	SecurityConfigChange
	kinds // how many there are
)

var kindNames = [kinds]string{
	"access_denied", "access_granted", "anonymous_access_denied", "authentication_failed",
	"authentication_success", "run_as_denied", "run_as_granted", "security_config_change",
}

func (k Kind) String() string { return kindNames[k] }

// elsewhere are Elasticsearch's other kinds. They never occur here, but settings may name
// them.
var elsewhere = []string{
	"connection_denied", "connection_granted", "realm_authentication_failed",
	"system_access_granted", "tampered_request",
}

// Kinds is a set of kinds.
type Kinds uint16

// allKinds stands for every kind in a setting.
const allKinds = "_all"

// DefaultInclude returns the default of the include setting: all kinds except
// authentication_success, as in Elasticsearch.
func DefaultInclude() []string {
	return []string{
		"access_denied", "access_granted", "anonymous_access_denied", "authentication_failed", "connection_denied",
		"tampered_request", "run_as_denied", "run_as_granted", "security_config_change",
	}
}

// ParseKinds parses names of kinds; "_all" means all. Its error lists the valid names.
func ParseKinds(names []string) (Kinds, error) {
	var set Kinds
	for _, name := range names {
		switch i := slices.Index(kindNames[:], name); {
		case i >= 0:
			set |= 1 << i
		case name == allKinds:
			set |= 1<<kinds - 1
		case !slices.Contains(elsewhere, name):
			return 0, fmt.Errorf("there is no event %q; the events are %s", name, KindNames())
		}
	}
	return set, nil
}

// KindNames lists all names that ParseKinds accepts, for messages.
func KindNames() string {
	names := slices.Concat(kindNames[:], elsewhere)
	slices.Sort(names)
	return strings.Join(append(names, allKinds), ", ")
}

// Without returns the kinds of the set that are not in other.
func (s Kinds) Without(other Kinds) Kinds { return s &^ other }

// Has reports whether the kind is in the set.
func (s Kinds) Has(k Kind) bool { return s&(1<<k) != 0 }

// Names returns the names of the kinds in the set.
func (s Kinds) Names() (names []string) {
	for k := range kinds {
		if s.Has(k) {
			names = append(names, k.String())
		}
	}
	return names
}
