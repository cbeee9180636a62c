package keyfile

import (
	"slices"
	"strings"
)

// CSV has no comments, and a key or a note may begin with #. So no row is skipped, and this file only explains.

func beginsWith(text string, prefixes ...string) bool {
	text = strings.TrimSpace(text)
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}

func beginsLikeComment(text string) bool { return beginsWith(text, "#", "//", "-- ") }

func endsLikeComment(text string) bool {
	lastCell := text[max(0, strings.LastIndexAny(text, ",;\t\"")):] // with its separator, which may be a tab
	return slices.ContainsFunc([]string{" #", " //", "\t#", "\t//"}, func(mark string) bool { return strings.Contains(lastCell, mark) })
}

const commentWarning = "it begins like a comment, but CSV has no comments: if this key must not work, remove the row, and revoke the key if it is imported"

// withCause returns why a row is refused, and names a comment or a fence in the row's text.
func withCause(reason, text string) string {
	switch {
	case beginsWith(text, "```", "~~~"):
		return "it is a Markdown code fence, which is not part of the CSV: remove the line"
	case beginsLikeComment(text):
		return reason + "; if the line is a comment, remove it, because CSV has no comments"
	case endsLikeComment(text):
		return reason + "; it seems to end with a comment, which CSV does not allow"
	}
	return reason
}
