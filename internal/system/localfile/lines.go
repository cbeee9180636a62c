package localfile

import (
	"errors"
	"iter"
	"strings"
	"unicode"
	"unicode/utf8"

	"jeton/client/tokentext"
)

var errControl = errors.New("has a control character")

// Lines is a file with one entry of the form KEY:VALUE on each line, in any encoding and with
// any line ends that Decode accepts. An edit returns a new Lines, and keeps the line ends, the
// comments and the other lines.
//
// A comment begins with a '#' at the start of a line, or with white space and '#' after the
// colon. Any other '#' is part of a name.
type Lines struct {
	text   string
	isName func(string) bool
}

// Line is one line of Lines.
type Line struct {
	Number int    // from 1
	Entry  string // without comment and surrounding blanks; "" if there is nothing else, or an error
	Err    error  // completes the sentence "line 3 …" and never quotes the line

	raw     string // without the line end
	comment string // with the white space before it
	end     string
}

// NewLines returns the lines of a file's content.
func NewLines(data []byte) Lines { return Lines{text: toUTF8(data)} }

// WithNames is for files whose values are names, separated by commas. A name for which
// isName is true is not cut off at a comment, so that a user may be called "build #2".
func (l Lines) WithNames(isName func(string) bool) Lines {
	l.isName = isName
	return l
}

// All returns the lines.
func (l Lines) All() iter.Seq[Line] {
	return func(yield func(Line) bool) {
		for number, rest := 1, l.text; rest != ""; number++ {
			line := Line{Number: number}
			line.raw, line.end, rest = cutLine(rest)
			line.Entry, line.comment, line.Err = l.split(line.raw)
			if !yield(line) {
				return
			}
		}
	}
}

func cutLine(text string) (line, end, rest string) {
	at := strings.IndexAny(text, "\r\n")
	switch {
	case at < 0:
		return text, "", ""
	case strings.HasPrefix(text[at:], "\r\n"):
		return text[:at], "\r\n", text[at+2:]
	}
	return text[:at], text[at : at+1], text[at+1:]
}

func (l Lines) split(raw string) (entry, comment string, err error) {
	entry = tokentext.TrimBlanks(raw)
	if entry == "" || entry[0] == '#' {
		return "", "", nil
	}
	if colon := strings.IndexByte(entry, ':'); colon >= 0 {
		whole := entry
		entry = tokentext.TrimBlanks(whole[:l.endOfValue(whole, colon+1)])
		comment = whole[len(entry):]
	}
	if err := checkEncoding(entry); err != nil {
		return "", "", err
	}
	if strings.ContainsFunc(entry, func(r rune) bool { return r != '\t' && unicode.IsControl(r) }) {
		return "", "", errControl
	}
	return entry, comment, nil
}

// maxName bounds the names that endOfValue looks up, in bytes.
const maxName = 1024

// endOfValue returns where the comment begins that follows the value at start.
func (l Lines) endOfValue(line string, start int) int {
	at := commentAt(line, start)
	for l.isName != nil && at < len(line) {
		start += strings.LastIndexByte(line[start:at], ',') + 1
		item, _, _ := strings.Cut(line[start:], ",")
		longest := 0
		for end := at - start; end < len(item) && end <= maxName; {
			if end = commentAt(item, end+1); l.isName(tokentext.TrimBlanks(item[:end])) {
				longest = end
			}
		}
		if longest == 0 {
			break
		}
		if longest < len(item) {
			return start + longest
		}
		start += longest
		at = commentAt(line, start)
	}
	return at
}

// commentAt returns the index of the first '#' at or after from that follows white space, or
// the length of the line.
func commentAt(line string, from int) int {
	for at := from; at < len(line); at++ {
		if line[at] != '#' {
			continue
		}
		if before, _ := utf8.DecodeLastRuneInString(line[:at]); unicode.IsSpace(before) {
			return at
		}
	}
	return len(line)
}

// Rewrite replaces each entry with the result of change. If that is "", it removes the line,
// except for its comment.
func (l Lines) Rewrite(change func(entry string) string) Lines {
	var text strings.Builder
	for line := range l.All() {
		entry := line.Entry
		if entry != "" {
			entry = change(entry)
		}
		switch {
		case entry == line.Entry:
			text.WriteString(line.raw + line.end)
		case entry != "":
			text.WriteString(entry + line.comment + line.end)
		case line.comment != "":
			text.WriteString(tokentext.TrimBlanks(line.comment) + line.end)
		}
	}
	l.text = text.String()
	return l
}

// Append adds a line, which ends like the first line of the file.
func (l Lines) Append(entry string) Lines {
	_, end, _ := cutLine(l.text)
	if end == "" {
		end = "\n"
	}
	if l.text != "" && !strings.HasSuffix(l.text, "\n") && !strings.HasSuffix(l.text, "\r") {
		l.text += end
	}
	l.text += entry + end
	return l
}

// Bytes returns the content as UTF-8 without a byte order mark. Callers must not write back a
// file that has a line with an error.
func (l Lines) Bytes() []byte { return []byte(l.text) }

// IsEntry reports whether a line with this text is read as exactly this entry.
func IsEntry(text string) bool {
	entry, _, _ := Lines{}.split(text)
	return entry == text && text != ""
}
