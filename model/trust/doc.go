// Package trust defines what an administrator configures for workload identity, and decides
// whether it is safe: issuers, the presets of known platforms, and trusts.
//
// Its functions are pure, so a command can check a file before it changes anything. The types
// have the JSON of the API's requests.
package trust
