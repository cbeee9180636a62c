package apply

import (
	"errors"
	"strings"
)

// Limits of all files together. Memory follows the number of values, records and errors rather
// than that of bytes, so each has a limit.
const (
	MaxSize     = 16 << 20  // bytes, including what aliases stand for
	maxEntries  = 100_000   // files of any kind below a directory
	maxItems    = 1_000_000 // keys and list items in the text
	maxRepeated = 1_000_000 // values that aliases and merge keys stand for
	maxRecords  = 200_000
	maxProblems = 1000
	maxName     = 513 // bytes of an account's name, which each of its trusts repeats
)

var errTooLarge = errors.New("the files have more than 16 MiB together: apply them one namespace at a time")

// checkSize returns the bytes of the files, and refuses more than MaxSize.
func checkSize(files []File) (size int, err error) {
	for _, f := range files {
		size += len(f.Data)
	}
	if size > MaxSize {
		return size, errTooLarge
	}
	return size, nil
}

// itemsIn overestimates the keys and list items of a text by counting its punctuation. The parser
// needs about 200 bytes for each value, and cannot be stopped.
func itemsIn(text string) (n int) {
	for _, mark := range []string{",", ":", "?", "[", "{", "- ", "-\t", "-\n", "-\u00a0", "-\u0085", "-\u2028", "-\u2029"} {
		n += strings.Count(text, mark)
	}
	return n
}

// extent is how much a value would be if its aliases were written out.
type extent struct{ bytes, values int }

func (e extent) plus(other extent) extent {
	return extent{e.bytes + other.bytes, e.values + other.values}
}

// extentOf returns that of one value without its children, in JSON.
func extentOf(value string) extent {
	e := extent{len(value) + len(`""`), 1}
	for _, c := range []byte(value) {
		if c < ' ' && c != '\n' || c == '<' || c == '>' || c == '&' {
			e.bytes += len(`u003c`)
		}
	}
	return e
}
