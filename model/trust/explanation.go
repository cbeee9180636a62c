package trust

// Explanation shows a JWT against the issuers and trusts.
type Explanation struct {
	// Bearer and Exchange are what a caller gets who presents the JWT now.
	Bearer   Verdict `json:"bearer"`
	Exchange Verdict `json:"exchange"`
	// Claims are the JWT's values by their JSON pointers, whether or not its signature is valid.
	Claims map[string][]string `json:"claims"`
	// Issuers are those that have the JWT's URL.
	Issuers []IssuerCheck `json:"issuers"`
	// Trusts are trusts of these issuers, the closest first. Count includes those that were left out.
	Trusts []Comparison `json:"trusts"`
	Count  int          `json:"count"`
}

// Verdict is the decision about one way to use a JWT.
type Verdict struct {
	Accepted bool   `json:"accepted"`
	Account  string `json:"account,omitempty"`
	Trust    string `json:"trust,omitempty"`
	Reason   string `json:"reason,omitempty"` // of a refusal
}

// IssuerCheck says whether an issuer accepts a JWT, apart from its time.
type IssuerCheck struct {
	Name     string   `json:"name"`
	Problems []string `json:"problems"`
}

// Comparison is a JWT against one trust. It is only about the claims.
type Comparison struct {
	Account   string       `json:"account"`
	Name      string       `json:"name"`
	Issuer    string       `json:"issuer"`
	SingleUse bool         `json:"single_use"`
	Matches   bool         `json:"matches"`
	Claims    []ClaimCheck `json:"claims"`
}

// ClaimCheck is a JWT against one condition.
type ClaimCheck struct {
	Name     string   `json:"name"`
	Expected string   `json:"expected"`
	Actual   []string `json:"actual"` // empty if the JWT lacks the claim
	Matches  bool     `json:"matches"`
}
