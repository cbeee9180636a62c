package localfile

import (
	"fmt"
	"strconv"
	"strings"
)

// maxListed limits the line numbers in a description.
const maxListed = 5

// InvalidLines summarizes the errors in a file. It is zero for a valid file.
type InvalidLines struct {
	numbers []string
	reason  error // of the first line
	more    bool
}

// Add records a line. The reason completes the sentence "line 3 …". It must not quote the file,
// because everybody with the privilege monitor sees it.
func (v *InvalidLines) Add(number int, reason error) {
	if v.reason == nil {
		v.reason = reason
	}
	if v.more = len(v.numbers) == maxListed; !v.more {
		v.numbers = append(v.numbers, strconv.Itoa(number))
	}
}

// Exist reports whether the file has an invalid line.
func (v InvalidLines) Exist() bool { return v.reason != nil }

// Describe returns a sentence about the named file, or "" if it is valid.
func (v InvalidLines) Describe(file string) string {
	if !v.Exist() {
		return ""
	}
	sentence, list := fmt.Sprintf("line %s of %s %v", v.numbers[0], file, v.reason), strings.Join(v.numbers, ", ")
	if v.more {
		list += " and more"
	}
	if len(v.numbers) > 1 {
		sentence += " (invalid lines: " + list + ")"
	}
	return sentence
}
