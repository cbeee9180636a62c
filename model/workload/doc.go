// Package workload judges the JWTs that platforms give to their jobs and pods: it reads key sets,
// verifies signatures with go-jose, and matches claims against the conditions of trusts. It uses
// neither the network nor the replicated state.
package workload
