package testkit

import (
	"bytes"
	"flag"
	"os"
)

// shortenInputLog removes repeated lines from the log in which a test binary tells `go test` which files and
// variables it has read. Nodes that poll their files through days of virtual time write millions of lines, and
// `go test` resolves the path of every line whenever it writes or reads its cache.
func shortenInputLog() error {
	path := flag.Lookup("test.testlogfile").Value.String()
	if path == "" || flag.Lookup("test.list").Value.String() != "" { // -list writes no log
		return nil
	}
	log, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return os.WriteFile(path, distinctInputs(log), 0o600)
}

func distinctInputs(log []byte) (distinct []byte) {
	seen := map[string]bool{}
	for line := range bytes.Lines(log) {
		if bytes.HasPrefix(line, []byte("chdir ")) {
			clear(seen) // relative paths now name different files
		}
		if !seen[string(line)] {
			seen[string(line)] = true
			distinct = append(distinct, line...)
		}
	}
	return distinct
}
