package response

// Renewal says whether and when the value of a service token may replace itself.
type Renewal struct {
	Renewable bool   `json:"renewable"`
	Reason    string `json:"reason,omitempty"` // why it is not renewable
	// Expiration is when the value expires, in Unix milliseconds.
	Expiration int64 `json:"expiration,omitempty"`
	// DueInMillis is the time until it may renew, so that the holder's clock does not matter.
	DueInMillis int64 `json:"due_in_millis"`
}

// Addresses says where the members of a cluster are.
type Addresses struct {
	ClusterUUID string   `json:"cluster_uuid"`
	Addresses   []string `json:"addresses"` // HOST:PORT, sorted
}
