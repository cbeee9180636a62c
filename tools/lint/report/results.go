package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// event is a line of `go test -json`; see `go doc test2json`.
type event struct{ Action, Package, Test, Output string }

// result is the output of a test, or of its package if the name is empty.
type result struct {
	name   string
	output strings.Builder
}

var (
	progress = regexp.MustCompile(`(?m)^(=== (RUN|PAUSE|CONT|NAME)|\s*--- (PASS|SKIP):) .*\n`)
	logged   = regexp.MustCompile(`(?m)^ +\S+\.go:\d+: ?(.*)$`)
	// The testing package indents what a test logs, so such a line was written to stdout or stderr.
	unindented = regexp.MustCompile(`(?m)^\S`)
)

// printResults prints one line for each package that passes, and the output of each that fails.
// It returns the skipped tests.
func printResults(w io.Writer, events io.Reader) ([]skip, error) {
	var skips []skip
	running := map[string][]*result{}
	for lines := bufio.NewReader(events); ; {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) != nil {
			e.Output = string(line)
		}
		if e.Package == "" {
			fmt.Fprint(w, e.Output) // from the compiler or the go command
		} else {
			skips = append(skips, handle(w, running, e)...)
		}
		if err != nil {
			// Packages are left only if the go command was killed.
			for _, results := range running {
				printFailure(w, results)
			}
			if errors.Is(err, io.EOF) {
				err = nil
			}
			return skips, err
		}
	}
}

// handle adds an event to the results of its package, and prints them if the package has ended.
func handle(w io.Writer, running map[string][]*result, e event) []skip {
	results := running[e.Package]
	i := slices.IndexFunc(results, func(r *result) bool { return r.name == e.Test })
	if i < 0 {
		i, results = len(results), append(results, &result{name: e.Test})
		running[e.Package] = results
	}
	r := results[i]
	r.output.WriteString(e.Output)
	switch {
	case e.Test != "" && (e.Action == "pass" || e.Action == "skip"):
		// A race report counts for whichever test printed last, and that test may pass.
		if !unindented.MatchString(progress.ReplaceAllString(r.output.String(), "")) {
			running[e.Package] = slices.Delete(results, i, i+1)
		}
		if e.Action == "skip" {
			return []skip{skipOf(e, r.output.String())}
		}
	case e.Test != "":
	case e.Action == "pass":
		output := strings.TrimSuffix(r.output.String(), "\n")
		fmt.Fprintln(w, output[strings.LastIndex(output, "\n")+1:])
		delete(running, e.Package)
	case e.Action == "fail":
		printFailure(w, results)
		delete(running, e.Package)
	case e.Action == "skip": // The package has no tests.
		delete(running, e.Package)
	}
	return nil
}

func skipOf(e event, output string) skip {
	s := skip{Package: e.Package, Test: e.Test}
	for _, match := range logged.FindAllStringSubmatch(output, -1) {
		s.Messages = append(s.Messages, match[1])
	}
	return s
}

// printFailure prints the output of a package, test by test. After a panic or a timeout, that
// includes the tests that were still running.
func printFailure(w io.Writer, results []*result) {
	var ofPackage string
	for _, r := range results {
		switch output := progress.ReplaceAllString(r.output.String(), ""); {
		case r.name == "":
			ofPackage = output
		case output != "":
			fmt.Fprintf(w, "=== %s\n%s", r.name, output)
		}
	}
	fmt.Fprint(w, ofPackage)
}
