package response

// TimeConfirmation is the response of POST /_jeton/time/_confirm.
type TimeConfirmation struct {
	Accepted []string          `json:"accepted"` // the sorted names of the members that have no hold now
	Failed   map[string]string `json:"failed"`   // the reason of each other member, by name
}
