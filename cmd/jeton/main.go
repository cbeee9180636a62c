// Command jeton runs the nodes of a Jeton cluster and administers them. The commands are in the
// packages below cmd/internal/cli.
package main

import (
	"runtime/debug"

	"jeton/cmd/internal/cli/program"
)

// version is set at build time: go build -ldflags "-X main.version=1.0.0".
var version string

func main() { program.Main(jetonVersion()) }

// jetonVersion is the version set at build time, else the module's as the Go tool stamped
// it, else "dev".
func jetonVersion() string {
	if version != "" {
		return version
	}
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "" && info.Main.Version != "(devel)" {
		return info.Main.Version
	}
	return "dev"
}
