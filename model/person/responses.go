package person

// These types are in responses of the API, and package client has a copy of them.

// Profile describes somebody who has signed in through the OpenID Connect provider.
type Profile struct {
	Username string `json:"username"` // oidc:NAME#ID, which no user or account can have
	Name     string `json:"name"`     // two people can have the same one
	Issuer   string `json:"issuer,omitempty"`
	Subject  string `json:"subject,omitempty"`
	// Groups are those of the last sign-in. They are nil if the provider did not send them.
	Groups []string `json:"groups,omitzero"`
	Roles  []string `json:"roles"`
	// Mappings has, for each role, the names of the role mappings that give it.
	Mappings map[string][]string `json:"mappings"`
	// Undecided says which mappings give no role because a claim is missing or spelled differently.
	// A list of all people leaves it out.
	Undecided  []string `json:"undecided,omitempty"`
	LastSignIn int64    `json:"last_sign_in,omitempty"` // Unix milliseconds
	Enabled    bool     `json:"enabled"`
	// Deleted is set for somebody who is remembered only so that they can be disabled, or stay so.
	Deleted      bool     `json:"deleted,omitempty"`
	EarlierNames []string `json:"earlier_names,omitempty"`
	// NameUnverified is set if the provider has not verified Name.
	NameUnverified bool `json:"name_unverified,omitempty"`
	// OnlyClaimed is set in a search by name if the provider verifies addresses, but has not verified
	// that name for this person. Somebody else is then probably meant.
	OnlyClaimed bool `json:"only_claimed,omitempty"`
}

// WhoAmI describes the credential of a request.
type WhoAmI struct {
	Username string   `json:"username"`
	Type     string   `json:"type"` // person, user or service_account
	Roles    []string `json:"roles"`
	// MissingRoles are those of Roles that do not exist, and so grant nothing.
	MissingRoles []string `json:"missing_roles,omitempty"`
	Token        string   `json:"token,omitempty"`      // the name of a service token or a trust
	Expiration   int64    `json:"expiration,omitempty"` // Unix milliseconds; 0 is never
	Person       *Profile `json:"person,omitempty"`
}

// ProviderStatus is what a node reports about the OpenID Connect provider at which people sign in.
type ProviderStatus struct {
	Settings    map[string]string `json:"settings"`               // those that must be the same at all nodes
	RedirectURI string            `json:"redirect_uri,omitempty"` // empty while oauth.issuer is not set
	Problem     string            `json:"problem,omitempty"`      // why the node cannot use the provider
}
