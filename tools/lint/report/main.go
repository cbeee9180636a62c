// Command report shows which tests `make check` skipped. Without -v, `go test` does not name them,
// and with -v it prints too much to read.
//
//	report run RECORD go test ARGUMENTS...
//	report skips RECORD LIST [GROUP...]
//
// The first form runs the tests, prints about what `go test` would, and appends the skipped tests
// to the file RECORD. The second prints that record. It fails if LIST does not have the reason of a
// skip, or has it in one of the named groups.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"slices"
)

func main() {
	log.SetFlags(0)
	var err error
	switch args := os.Args[1:]; {
	case len(args) >= 4 && args[0] == "run":
		err = run(args[1], args[2:])
	case len(args) >= 3 && args[0] == "skips":
		err = listSkips(args[1], args[2], args[3:])
	default:
		err = errors.New("usage: report run RECORD go test ARGUMENTS..., or report skips RECORD LIST [GROUP...]")
	}
	if err != nil {
		log.Fatal(err)
	}
}

func run(record string, command []string) error {
	// GOFLAGS=-json would also reach the go commands that tests start.
	cmd := exec.Command(command[0], slices.Insert(slices.Clone(command[1:]), 1, "-json")...)
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	skips, err := printResults(os.Stdout, events)
	if slices.Contains(command, "-race") {
		for i := range skips {
			skips[i].Package += " with -race"
		}
	}
	return errors.Join(err, cmd.Wait(), appendSkips(record, skips))
}

func appendSkips(record string, skips []skip) error {
	file, err := os.OpenFile(record, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	for _, s := range skips {
		err = errors.Join(err, json.NewEncoder(file).Encode(s))
	}
	return errors.Join(err, file.Close())
}

func readSkips(record string) ([]skip, error) {
	file, err := os.Open(record)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	var skips []skip
	for decoder := json.NewDecoder(file); ; {
		var s skip
		if err := decoder.Decode(&s); errors.Is(err, io.EOF) {
			return skips, nil
		} else if err != nil {
			return nil, fmt.Errorf("%s: %w", record, err)
		}
		skips = append(skips, s)
	}
}

func listSkips(record, list string, refused []string) error {
	skips, err := readSkips(record)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(list)
	if err != nil {
		return err
	}
	groups, err := parseGroups(string(text), refused)
	if err != nil {
		return fmt.Errorf("%s: %w", list, err)
	}
	if n := printSkips(os.Stdout, skips, groups); n > 0 {
		return fmt.Errorf("unexpected skips: %d; give those tests what they need, or add their reasons to %s", n, list)
	}
	return nil
}
