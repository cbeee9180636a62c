package testkit

import (
	"strings"
	"unicode/utf16"
)

// WaysToSave returns, by name, functions that encode a text with line feeds as editors and
// shells save it: each combination of encoding and line end.
func WaysToSave() map[string]func(text string) string {
	const mark = "\uFEFF"
	ways := map[string]func(string) string{}
	for encoding, encode := range map[string]func(string) string{
		"UTF-8":             func(text string) string { return text },
		"UTF-8 with BOM":    func(text string) string { return mark + text },
		"UTF-16LE with BOM": func(text string) string { return toUTF16(mark+text, 0, 8) },
		"UTF-16BE with BOM": func(text string) string { return toUTF16(mark+text, 8, 0) },
	} {
		for ending, end := range map[string]string{"LF": "\n", "CRLF": "\r\n", "CR": "\r"} {
			ways[encoding+", "+ending] = func(text string) string { return encode(strings.ReplaceAll(text, "\n", end)) }
		}
	}
	return ways
}

// InUTF8 returns a text in plain UTF-8, with the line ends of one of WaysToSave.
func InUTF8(way, text string) string {
	_, ending, _ := strings.Cut(way, ", ")
	return WaysToSave()["UTF-8, "+ending](text)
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
