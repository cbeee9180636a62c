package trust

// MaxIssuers limits the issuers of a cluster. It bounds the leader's fetches, which all may run at
// the same time.
const MaxIssuers = 1000
