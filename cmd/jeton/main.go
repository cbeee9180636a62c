// Command jeton runs the nodes of a Jeton cluster and administers them. The commands are in the
// packages below cmd/internal/cli.
package main

import (
	"io"
	"os"
	"runtime/debug"

	"jeton/cmd/internal/cli/program"
)

// version is set at build time: go build -ldflags "-X main.version=1.0.0".
var version string

func main() {
	os.Exit(run(os.Args, os.Stdin, os.Stdout, os.Stderr, os.Environ()))
}

func run(args []string, stdin io.Reader, stdout, stderr io.Writer, environ []string) int {
	return program.Run(jetonVersion(), args, stdin, stdout, stderr, environ)
}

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
