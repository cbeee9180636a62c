package auth

import (
	"encoding/json"
	"strings"

	"jeton/fsm"
	"jeton/model/account"
)

// Realm is the realm that authenticated an identity.
type Realm struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// The realms, in the order in which a name and a password are tried; then the realm of
// service accounts. File-backed and index-backed tokens have the same realm and differ in
// TokenRef.Type.
var (
	RealmReserved       = Realm{Name: "reserved", Type: "reserved"}
	RealmFile           = Realm{Name: "default_file", Type: "file"}
	RealmNative         = Realm{Name: "default_native", Type: "native"}
	RealmServiceAccount = Realm{Name: "_service_account", Type: "_service_account"}
)

// Values of TokenRef.Type, as `GET /_security/_authenticate` shows them.
const (
	TokenTypeIndex = "_service_account_index"
	TokenTypeFile  = "_service_account_file"
)

// TokenRef names the token that a caller presented; it holds no secret.
type TokenRef struct {
	Name string `json:"name"`
	Type string `json:"type"` // TokenTypeIndex, TokenTypeFile or TokenTypeTrust
}

// The values of Identity.Type, the wire's authentication_type.
const (
	TypeRealm = "realm"
	TypeToken = "token"
)

// Identity is an authenticated caller with its privileges. Only Authenticate creates one;
// the zero value may do nothing.
type Identity struct {
	Username string
	Roles    []string // as assigned, without those that a narrow credential lacks
	FullName *string  // nil is JSON null
	Email    *string  // nil is JSON null
	Token    *TokenRef
	Metadata json.RawMessage // an object; nil is the empty one
	// Realm is the realm of Username. A caller that runs as another user authenticated in
	// the realm of RunBy.
	Realm Realm
	Type  string // TypeRealm or TypeToken
	// Expires is when the token that the caller presented expires, in Unix milliseconds; 0:
	// never.
	Expires int64
	// Issued is when that token was created, in Unix milliseconds; 0: it is not known.
	Issued int64
	// Audiences are the services to which that token is bound. Without any, it is not bound.
	Audiences []string
	// Service is the only service at which that token is valid; "": it is not confined.
	Service string
	// Workload is set if a trust has admitted the caller.
	Workload *Workload

	// RunBy is the user that runs as Username; nil: the caller is Username.
	RunBy *Authenticated

	// ServiceAccount selects the form of the 403 text.
	ServiceAccount bool

	privileges account.Roles
	missing    []string // assigned roles that do not exist
	// limit has all roles that a narrow credential can ever have; nil: it is not narrow.
	limit []string
	// deniedRunAs is the user that the caller wants to run as but may not.
	deniedRunAs string
	// credential is what the caller presented, and directory is where to judge it again.
	// Credential and roles must come from the same state: a user whose password was changed
	// before a role was added must not get the role with the old password.
	credential Credential
	directory  *Directory
	judgedIn   *fsm.State // the state that accepted the credential
	// runner is RunBy in the form that an OAuth token stores.
	runner *fsm.Owner
	// secret is the stored hash of the secret that the caller presented; nil: an access
	// token. It is a pointer because fmt then prints an address.
	secret *fsm.Sensitive
	// userID is the id of the native or reserved user's record. It distinguishes the user from a
	// later one with the same name. For a person, it is the generation of their sessions.
	userID string
	// signIn is what a person's session remembers of its own sign-in.
	signIn signIn
	// session is the id of the session that a person is exchanging for a token.
	session string
	// serviceToken is the record of the index-backed token that the caller presented. It is nil
	// for every other credential, also for an access token that was created with one.
	serviceToken *fsm.ServiceToken
}

// Authenticated is a caller that runs as another user.
type Authenticated struct {
	Username string
	Realm    Realm
}

// AuthenticationRealm is the realm that checked the caller's credential.
func (id Identity) AuthenticationRealm() Realm {
	if id.RunBy != nil {
		return id.RunBy.Realm
	}
	return id.Realm
}

// May reports whether the caller's role descriptors grant the action, and the second one
// that some actions need. Operations use Authorize, which does not rely on an outdated role.
func (id Identity) May(action string) bool {
	if id.Username == "" || id.deniedRunAs != "" || id.confined() {
		return false // not authenticated, not allowed to run as the requested user, or bound to a service
	}
	also := account.AlsoNeeds(action)
	return id.privileges.Grants(action) && (also == "" || id.privileges.Grants(also))
}

// In returns the caller according to a state. The steps of one request mostly see the same state, so
// the credential is judged again only if the state differs or the credential has expired. Errors:
// those of identify.
func (id Identity) In(state *fsm.State) (Identity, error) {
	if id.credential == nil || id.judgedIn == state && (id.Expires == 0 || id.directory.now().UnixMilli() < id.Expires) {
		return id, nil
	}
	return id.directory.Identify(id.credential, state)
}

// ReloadedIn returns the caller with the roles that it has in another state. If its
// credential is not valid there, it has no privileges.
func (id Identity) ReloadedIn(state *fsm.State) Identity {
	if id.credential == nil || id.deniedRunAs != "" {
		return id
	}
	now, err := id.directory.Identify(id.credential, state)
	if err != nil {
		id.privileges = nil
		return id
	}
	return now
}

// ValidIn reports whether the caller's credential is valid in that state.
func (id Identity) ValidIn(state *fsm.State) bool {
	if id.credential == nil {
		return true
	}
	_, err := id.credential.identify(id.directory, state)
	return err == nil
}

// isSelf reports whether a request about that user is about the caller; so is one without
// a user.
func (id Identity) isSelf(username string) bool {
	return id.Username != "" && id.deniedRunAs == "" && (username == "" || username == id.Username)
}

// HasPasswordOf reports whether the caller is that user and authenticated with a password.
func (id Identity) HasPasswordOf(username string) bool {
	return id.Username == username && id.RunBy == nil && id.deniedRunAs == "" && id.Type == TypeRealm
}

// ReservedUser is the user of a new cluster.
const ReservedUser = "elastic"

// LooksLikeAccount reports whether the caller is a user with a name like apps/ci. A service
// that reads only the name would take it for that service account.
func (id Identity) LooksLikeAccount() bool {
	return !id.ServiceAccount && strings.Contains(id.Username, "/")
}

// Creator is the caller as records name it that it creates.
func (id Identity) Creator() fsm.Creator {
	return fsm.Creator{Principal: id.Username, Realm: id.Realm.Name}
}
