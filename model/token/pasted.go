package token

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"html"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"jeton/internal/text/lazyregexp"
)

// MaxLeak is the length in bytes of the longest text that Search reads.
const MaxLeak = 64 << 10

// Leak is what may be a secret in a text, such as a mail, a log or a manifest.
type Leak struct {
	// Readings are the strings to look up, each once. An imported key has no prefix, so they include the whole text,
	// its words, and their parts.
	Readings []Secret
	// Bare is the first token, or else the only string that is long enough for a key. It may be empty.
	Bare Secret
	// Recognized is true if the text has a token's prefix, or is nothing but what could be a key.
	Recognized bool
}

// Pasted returns the token in a text, or else the text.
func Pasted(text string) Secret {
	if bare := Search(SecretFrom(text)).Bare; bare.Reveal() != "" {
		return bare
	}
	return SecretFrom(text)
}

// Search finds the tokens in a text by their prefixes, also if they are escaped, wrapped, or in base64. It makes a
// fixed number of passes, so its cost is linear. It finds nothing in a text that is longer than MaxLeak.
func Search(leaked Secret) (leak Leak) {
	const layers = 3 // a Kubernetes Secret has the base64 of a Docker configuration, which has the base64 of a password
	whole := strings.TrimSpace(leaked.Reveal())
	if len(whole) > MaxLeak {
		return leak
	}
	var tokens, parts []string
	for text, layer := whole, 0; layer < layers; layer++ {
		plain := unescaped(text)
		unwrapped := lineBreak.ReplaceAllString(plain, "")
		tokens = slices.Concat(tokens, tokensIn(plain), tokensIn(unwrapped))
		parts = slices.Concat(parts, partsOf(text), partsOf(plain))
		text = decodedRuns(slices.Compact([]string{plain, unwrapped}))
	}
	seen := map[string]bool{}
	for _, reading := range slices.Concat([]string{whole}, tokens, parts) {
		if !seen[reading] {
			seen[reading], leak.Readings = true, append(leak.Readings, SecretFrom(reading))
			leak.Recognized = leak.Recognized || (!strings.ContainsFunc(reading, unicode.IsSpace) && HasSecret(reading))
		}
	}
	switch {
	case tokens != nil:
		leak.Bare, leak.Recognized = SecretFrom(tokens[0]), true
	case !strings.ContainsFunc(whole, separatedBy(enclosing+delimiting)) && assigned(whole) == whole:
		leak.Bare, leak.Recognized = SecretFrom(whole), leak.Recognized || len(whole) >= shortestKey
	default:
		leak.Bare = SecretFrom(loneKey(whole))
	}
	return leak
}

var (
	// escape matches the escapes of URLs and JSON, and a terminal's colors.
	escape = lazyregexp.New(`%[[:xdigit:]]{2}|\\u[[:xdigit:]]{4}|\\[nrt/]|\x1b\[[0-9;]*[A-Za-z~]`)
	// lineBreak includes indentation, and the marks with which a mail quotes a line.
	lineBreak = lazyregexp.New(`[ \t\r]*\n[\s>]*`)
)

func unescaped(text string) string {
	return escape.ReplaceAllStringFunc(html.UnescapeString(text), func(match string) (plain string) {
		switch match[0] { // the pattern matches only valid escapes
		case '%':
			plain, _ = url.PathUnescape(match)
		case '\\':
			_ = json.Unmarshal([]byte(`"`+match+`"`), &plain)
		}
		return plain
	})
}

var base64Run = lazyregexp.New(`[\w+/-]{24,}`)

// decodedRuns returns the readable lines that the texts have in base64. It decodes each run from four offsets,
// because a word or a path may precede the base64 without a gap.
func decodedRuns(texts []string) string {
	var lines []string
	for _, run := range base64Run.FindAllString(strings.Join(texts, "\n"), -1) {
		for offset := range 4 {
			data, _ := base64.RawStdEncoding.DecodeString(fromURLSafe.Replace(run[offset:])) // it returns the bytes before an error
			for line := range bytes.FieldsFuncSeq(data, func(c rune) bool { return c < ' ' || c > '~' }) {
				if len(line) >= shortestKey {
					lines = append(lines, string(line))
				}
			}
		}
	}
	return strings.Join(lines, "\n")
}

var (
	oauthStart = lazyregexp.New(`AQ[EI][A-C]`)
	jwtForm    = lazyregexp.New(`e(?:y[JA]|w[o0])[\w-]{10,}\.e(?:y[JA]|w[o0])[\w-]*\.[\w-]*`)
	bearerRest = lazyregexp.New(`^[A-Za-z0-9+/]*=*`)
	// generatedBearer matches a decoded service token up to the end of a secret from NewSecret.
	generatedBearer = lazyregexp.New(`^` + bearerMagic + `[!-9;-~]+:[\w-]{22}`)
)

// tokensIn returns the strings that have the form of a token. Letters may follow a token without a gap, so its
// content decides where it ends.
func tokensIn(text string) (tokens []string) {
	undecorated := decoration.ReplaceAllString(text, "")
	for _, prefix := range []string{EnrollmentPrefix, "jeton1."} { // the second begins a join token
		for _, rest := range strings.Split(undecorated, prefix)[1:] {
			if body := leadingJSON(rest); strings.HasPrefix(body, "eyJ") {
				tokens = append(tokens, prefix+body)
			}
		}
	}
	tokens = append(tokens, jwtForm.FindAllString(text, -1)...)
	for _, rest := range strings.Split(text, encodedMagic)[1:] {
		run := encodedMagic + bearerRest.FindString(rest)
		data, _ := base64.RawStdEncoding.DecodeString(strings.TrimRight(run, "=")) // it returns the bytes before an error
		if generated := generatedBearer.Compiled().Find(data); generated != nil {
			// A file token may have a longer secret.
			if b, ok := ParseBearer(run); ok && !strings.ContainsFunc(b.Secret.Reveal(), separatedBy("")) {
				tokens = append(tokens, run)
			}
			tokens = append(tokens, base64.RawStdEncoding.EncodeToString(generated))
		}
	}
	text += "    " // trimming has removed any final spaces, which may have been plus signs
	for _, at := range oauthStart.FindAllStringIndex(text, -1) {
		end := min(len(text), at[0]+base64.StdEncoding.EncodedLen(oauthSize))
		candidate := strings.ReplaceAll(text[at[0]:end], " ", "+") // decoding a form turns plus signs into spaces
		if _, ok := ParseOAuth(SecretFrom(candidate)); ok {
			tokens = append(tokens, candidate)
		}
	}
	return tokens
}

const (
	shortestKey = 20 // keyfile.MinLength

	// These characters usually stand around or between secrets, but an imported key may have any of them.
	enclosing  = "\"'`<>()[]{}\\"
	delimiting = ",;:@?&|"
)

// separatedBy returns a test for the characters, for spaces, and for everything outside of printable ASCII.
func separatedBy(characters string) func(rune) bool {
	return func(c rune) bool { return c <= ' ' || c > '~' || strings.ContainsRune(characters, c) }
}

// partsOf splits a text ever more finely, and returns the parts that may be an imported key.
func partsOf(text string) (parts []string) {
	for _, separators := range []string{"", `"'`, enclosing, enclosing + delimiting, enclosing + delimiting + "/"} {
		for field := range strings.FieldsFuncSeq(text, separatedBy(separators)) {
			if len(field) >= shortestKey {
				value := assigned(field)
				parts = append(parts, field, value, unpunctuated(field), unpunctuated(value), strings.Trim(unpunctuated(value), "_"))
			}
		}
	}
	return parts
}

// assigned returns the value of NAME=VALUE, or else the word. The padding of base64 is no assignment.
func assigned(word string) string {
	if _, value, _ := strings.Cut(word, "="); strings.Trim(unpunctuated(value), "=_") != "" {
		return value
	}
	return word
}

func unpunctuated(word string) string { return strings.Trim(word, enclosing+delimiting+".!*") }

// loneKey returns the only word that is long enough for a key, or "". It leaves NAME:PASSWORD whole, so that a
// password gets no fingerprint.
func loneKey(text string) (key string) {
	for word := range strings.FieldsFuncSeq(text, separatedBy(enclosing)) {
		if word = unpunctuated(assigned(word)); len(word) >= shortestKey && word != key {
			if key != "" {
				return ""
			}
			key = word
		}
	}
	return key
}
