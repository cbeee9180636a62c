// Package variants checks that the simulation in package cluster finds known bugs. It has
// no code but a test, which applies one bug after the other to the freshness protocol
// (docs/internals/consistency.md). The bugs are changes to the source that only the compiler sees:
// `go test -overlay`.
package variants
