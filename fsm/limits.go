package fsm

// LimitsLevel is the feature level from which PutIssuer carries the limit on the number of issuers.
// Only Apply can enforce it among concurrent requests. It refuses new issuers and nothing else, so a
// state above the limit keeps working.
const LimitsLevel = 4
