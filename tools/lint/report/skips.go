package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// skip is a skipped test.
type skip struct {
	Package, Test string
	// Messages has the first line of everything that the test logged. The reason is not always the
	// last one, because cleanups can log too.
	Messages []string
}

// group is a section of the list of allowed skips.
type group struct {
	name, title string
	patterns    []*regexp.Regexp
	refused     bool
}

var heading = regexp.MustCompile(`^\[(\w+)\] (.+)`)

// parseGroups reads the list of allowed skips, whose first lines explain its format.
func parseGroups(list string, refused []string) ([]group, error) {
	var groups []group
	for i, line := range strings.Split(list, "\n") {
		switch match := heading.FindStringSubmatch(line); {
		case line == "" || line[0] == '#':
		case match != nil:
			groups = append(groups, group{name: match[1], title: match[2], refused: slices.Contains(refused, match[1])})
		case groups == nil:
			return nil, fmt.Errorf("line %d is in no group; put it below a heading", i+1)
		default:
			pattern, err := regexp.Compile(line)
			if err != nil {
				return nil, fmt.Errorf("line %d: %w", i+1, err)
			}
			last := &groups[len(groups)-1]
			last.patterns = append(last.patterns, pattern)
		}
	}
	for _, name := range refused {
		if !slices.ContainsFunc(groups, func(g group) bool { return g.name == name }) {
			return nil, fmt.Errorf("there is no group [%s]", name)
		}
	}
	return groups, nil
}

// classify returns the reason of a skip and the index of its group. That is len(groups) if the skip is unexpected.
func classify(s skip, groups []group) (reason string, index int) {
	messages := s.Messages
	if len(messages) == 0 {
		messages = []string{""}
	}
	for _, message := range slices.Backward(messages) {
		matches := func(pattern *regexp.Regexp) bool { return pattern.MatchString(s.Test + ": " + message) }
		switch i := slices.IndexFunc(groups, func(g group) bool { return slices.ContainsFunc(g.patterns, matches) }); {
		case i < 0:
		case groups[i].refused:
			return message, len(groups)
		default:
			return message, i
		}
	}
	return messages[len(messages)-1], len(groups)
}

// printSkips prints the skips by group, reason and package, and returns how many were unexpected.
// Those come last, where a reader of the log looks first.
func printSkips(w io.Writer, skips []skip, groups []group) (unexpected int) {
	type testsByPackage map[string][]string
	byReason := make([]map[string]testsByPackage, len(groups)+1)
	for _, s := range skips {
		reason, i := classify(s, groups)
		if i == len(groups) {
			unexpected++
		}
		if byReason[i] == nil {
			byReason[i] = map[string]testsByPackage{}
		}
		if byReason[i][reason] == nil {
			byReason[i][reason] = testsByPackage{}
		}
		byReason[i][reason][s.Package] = append(byReason[i][reason][s.Package], s.Test)
	}
	fmt.Fprintf(w, "Skipped tests: %d\n", len(skips))
	for i, g := range slices.Concat(groups, []group{{title: "UNEXPECTED"}}) {
		if byReason[i] != nil {
			fmt.Fprintf(w, "\n%s:\n", g.title)
		}
		for _, reason := range slices.Sorted(maps.Keys(byReason[i])) {
			fmt.Fprintf(w, "  %s\n", cmp.Or(reason, "(no reason given)"))
			for _, pkg := range slices.Sorted(maps.Keys(byReason[i][reason])) {
				tests := slices.Compact(slices.Sorted(slices.Values(byReason[i][reason][pkg])))
				fmt.Fprintf(w, "    %s: %s\n", pkg, strings.Join(tests, " "))
			}
		}
	}
	return unexpected
}
