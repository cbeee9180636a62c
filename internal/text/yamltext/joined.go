package yamltext

import (
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// markWithinLine matches the start of a file that follows a file without a final line break. Such text is
// refused, because an invisible character must not turn a part of a value into a key. The pattern does not match
// in a comment, or after indentation or an opening quote.
var markWithinLine = regexp.MustCompile(`(?m)^[^#\n]*[^#\s"'\x{FEFF}]["']? *\x{FEFF}+(\n|#|---\s|[\w.-]+:\s)`)

func checkJoins(text string) error {
	if !strings.Contains(text, "\uFEFF") {
		return nil
	}
	if at := markWithinLine.FindStringIndex(text); at != nil {
		return &SyntaxError{strings.Count(text[:at[0]], "\n") + 1, "has an invisible byte order mark within this line: if a second file begins there, add a line break before it"}
	}
	return nil
}

// WithoutMarks removes the byte order marks of files that were joined. It also returns the numbers of the
// lines on which those files begin.
func WithoutMarks(text string) (plain string, starts []int) {
	if !strings.Contains(text, "\uFEFF") {
		return text, nil
	}
	var b strings.Builder
	number := 0
	for line := range strings.Lines(text) {
		if number++; strings.HasPrefix(line, "\uFEFF") {
			starts = append(starts, number)
		}
		b.WriteString(strings.TrimLeft(line, "\uFEFF"))
	}
	return b.String(), starts
}

// splitFiles makes a document of each joined file, so that the files can repeat a top-level key without
// a `---` between them.
func splitFiles(tops []*yaml.Node, starts []int) (documents []*yaml.Node) {
	fileOf := func(key *yaml.Node) int {
		file, _ := slices.BinarySearch(starts, key.Line+1)
		return file
	}
	for _, top := range tops {
		members, from := top.Content, 0
		for i := 2; top.Kind == yaml.MappingNode && i < len(members); i += 2 {
			if fileOf(members[i]) != fileOf(members[from]) {
				part := *top
				part.Content, top.Content, from = members[from:i:i], members[i:], i
				documents = append(documents, &part)
			}
		}
		documents = append(documents, top)
	}
	return documents
}
