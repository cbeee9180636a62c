package testkit

import (
	"strings"
	"unicode/utf16"
)

// WaysToSave returns, by name, functions that encode a text with line feeds as editors and
// shells save it: each combination of encoding, byte order mark and line end.
func WaysToSave() map[string]func(text string) string {
	ways := map[string]func(string) string{}
	for encoding, encode := range map[string]func(string) string{
		"UTF-8":    func(text string) string { return text },
		"UTF-16LE": func(text string) string { return toUTF16(text, 0, 8) },
		"UTF-16BE": func(text string) string { return toUTF16(text, 8, 0) },
	} {
		for marked, mark := range map[string]string{"": "", " with BOM": "\uFEFF"} {
			for ending, end := range map[string]string{"LF": "\n", "CRLF": "\r\n", "CR": "\r"} {
				ways[encoding+marked+", "+ending] = func(text string) string { return encode(mark + strings.ReplaceAll(text, "\n", end)) }
			}
		}
	}
	return ways
}

func toUTF16(text string, firstShift, secondShift int) string {
	var data []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		data = append(data, byte(unit>>firstShift), byte(unit>>secondShift))
	}
	return string(data)
}

// AsWritten returns the text as different tools write it: Kubernetes' secrets keep the last
// line end, and Windows' editors start with a byte order mark.
func AsWritten(text string) []string {
	return []string{text, text + "\n", text + "\r\n", text + "\n\n", "\uFEFF" + text + "\r\n"}
}
