package trust

// IssuerInfo is an issuer as the API shows it. All times are Unix milliseconds; 0 is never.
type IssuerInfo struct {
	Name string `json:"name"`
	Issuer
	// ExpectedAudience is Audience, or else the cluster setting oauth.issuer.
	ExpectedAudience string     `json:"expected_audience,omitempty"`
	Keys             KeysStatus `json:"keys"`
	Trusts           int        `json:"trusts"` // how many name it
	Created          int64      `json:"creation"`
	Creator          Creator    `json:"creator"`
	LastUsed         int64      `json:"last_used,omitempty"` // the latest of its trusts
}

// KeysStatus describes an issuer's keys.
type KeysStatus struct {
	State     KeyState `json:"state"`
	IDs       []string `json:"ids"`                 // each key's kid, or its thumbprint if it has none
	Confirmed int64    `json:"confirmed,omitempty"` // when they were last fetched or pasted
	// Expires is when fetched keys become Stale, unless they are fetched again.
	Expires int64 `json:"expiration,omitempty"`
	// Error is why the last fetch failed, and Failed is when; both are empty if it succeeded.
	Error  string `json:"error,omitempty"`
	Failed int64  `json:"failed,omitempty"`
}

// KeyState says whether an issuer's JWTs can be verified.
type KeyState string

// The states of an issuer's keys.
const (
	Pasted  KeyState = "pasted"
	Pending KeyState = "pending" // the first fetch has not ended
	Fresh   KeyState = "fresh"
	Failing KeyState = "failing" // the last fetch failed, and the previous keys are in use
	Stale   KeyState = "stale"   // no fetch has succeeded for too long; JWTs are refused
	Missing KeyState = "missing" // there are no keys; JWTs are refused
)

// Info is a trust as the API shows it. All times are Unix milliseconds.
type Info struct {
	Account string `json:"service_account"` // NAMESPACE/SERVICE
	Name    string `json:"name"`
	Trust
	Created  int64    `json:"creation"` // of its present conditions
	Creator  Creator  `json:"creator"`
	LastUsed int64    `json:"last_used,omitempty"` // the hour; 0: never
	Warnings []string `json:"warnings,omitempty"`
}

// Creator is who created an issuer or a trust.
type Creator struct {
	Principal string `json:"principal"`
	Realm     string `json:"realm"`
}
