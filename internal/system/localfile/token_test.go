package localfile_test

import (
	"strings"
	"testing"

	"jeton/internal/system/localfile"
)

func TestATokenIsReadWithoutItsQuotes(t *testing.T) {
	for text, want := range map[string]string{
		`"ab"`: "ab", "'ab' # mine": "ab", "“ab”": "ab", "‘ab’": "ab", "„ab“": "ab", "`ab`": "ab", `" ab "`: "ab", `""`: "", `'"ab"'`: `"ab"`,
		"\u200b# mine\nab\u200b# also": "ab",
		// Imported keys and padded base64 can look like assignments.
		"ab==": "ab==", "ABKEYCD=": "ABKEYCD=", "key=ab": "key=ab", "AB12=cd": "AB12=cd", "a'b": "a'b", "ab'": "ab'", "'ab": "'ab",
	} {
		if got, err := localfile.Token([]byte(text + "\n")); got != want || err != nil {
			t.Errorf("%q gives %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestWhatPrecedesATokenIsNamedWithoutTheToken(t *testing.T) {
	for text, want := range map[string]string{
		"JETON_TOKEN=s3cret": "JETON_TOKEN=", `export API_KEY="s3cret"`: "API_KEY=", "TOKEN = s3cret": "TOKEN =", `"JETON_TOKEN=s3cret"`: "JETON_TOKEN=",
		"JETON_TOKEN=": "JETON_TOKEN=", "$env:JETON_TOKEN='s3cret'": "JETON_TOKEN=", "guard=AAEAAWs3cret": "guard=", "id: eyJs3cret": "id:",
		"JETON_URL=http://node1\nJETON_TOKEN=s3cret": "JETON_TOKEN=", "Bearer s3cret": "Bearer", "Authorization: Bearer s3cret": "Authorization: Bearer",
		"“s3cret": "quote", `"AAEAAWs3cret`: "quote", `"AAEAAWs3cret",`: "quote",
	} {
		if _, err := localfile.Token([]byte(text)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}
