package keyfile

import "regexp"

// CSV has no comments, and a key or a note may begin with #. So no row is skipped, and these patterns only explain.
var (
	leadingComment  = regexp.MustCompile(`^\s*(#|//|-- )`)
	trailingComment = regexp.MustCompile(`\s(#|//)[^,;\t"]*$`)
	markdownFence   = regexp.MustCompile("^\\s*(```|~~~)")
)

const commentWarning = "it begins like a comment, but CSV has no comments: if this key must not work, remove the row, and revoke the key if it is imported"

// withCause returns why a row is refused, and names a comment or a fence in the row's text.
func withCause(reason, text string) string {
	switch {
	case markdownFence.MatchString(text):
		return "it is a Markdown code fence, which is not part of the CSV: remove the line"
	case leadingComment.MatchString(text):
		return reason + "; if the line is a comment, remove it, because CSV has no comments"
	case trailingComment.MatchString(text):
		return reason + "; it seems to end with a comment, which CSV does not allow"
	}
	return reason
}
