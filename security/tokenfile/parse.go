package tokenfile

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"jeton/internal/system/localfile"
	"jeton/security/account"
	"jeton/security/token"
)

// maxLineErrors limits the errors that Parse returns, for a file that is not a token file
// at all.
const maxLineErrors = 100

// ErrDuplicate marks a LineError of a well-formed line that replaces an earlier one.
var ErrDuplicate = errors.New("repeats the token")

// ErrNoEffect marks a LineError of a well-formed line whose token can never be accepted.
var ErrNoEffect = errors.New("has no effect")

var (
	errNoColon = errors.New("has no ':' between the token's name and its hash")
	errNoName  = errors.New("has no token name before the ':'")
)

// LineError is an error in a line. It never quotes the line, which may contain a secret.
type LineError struct {
	Line int // from 1
	Err  error
}

func (e LineError) Error() string { return fmt.Sprintf("line %d %v", e.Line, e.Err) }

// Unwrap returns the reason, for example ErrDuplicate.
func (e LineError) Unwrap() error { return e.Err }

// Parse parses a file. It reports and skips malformed lines. If two lines have the same
// token, it uses the later one and reports it too. It returns the first 100 errors.
func Parse(data []byte) (*Tokens, []LineError) {
	tokens := &Tokens{hashes: map[string]token.Hash{}}
	lines := map[string]int{}
	var wrong []LineError
	for line := range localfile.NewLines(data).All() {
		key, hash, err := parseEntry(line.Entry)
		if line.Err != nil {
			err = line.Err
		}
		if first, ok := lines[key]; ok && len(wrong) < maxLineErrors/2 { // duplicates must not hide an invalid line
			err = fmt.Errorf("%w of line %d; the later line is used", ErrDuplicate, first)
		}
		if err != nil && len(wrong) < maxLineErrors {
			wrong = append(wrong, LineError{line.Number, err})
		}
		if key != "" {
			tokens.hashes[key] = hash
			lines[key] = line.Number
		}
	}
	return tokens, wrong
}

// parseEntry returns an empty key for a line without a token: with an error if the line is
// malformed, without one for a comment or a blank line.
func parseEntry(entry string) (key string, hash token.Hash, err error) {
	if entry == "" {
		return "", token.Hash{}, nil
	}
	key, text, ok := strings.Cut(entry, ":")
	if !ok {
		return "", token.Hash{}, errNoColon
	}
	if key == "" {
		return "", token.Hash{}, errNoName
	}
	hash, err = token.ParseHash(text)
	if err != nil {
		return "", token.Hash{}, fmt.Errorf("has a hash that %w", err)
	}
	if err := checkKey(key); err != nil {
		return "", token.Hash{}, err
	}
	return key, hash, nil
}

// checkKey refuses the name of a token that can never be accepted.
func checkKey(key string) error {
	principal, name := path.Split(key)
	namespace, service, _ := strings.Cut(strings.TrimSuffix(principal, "/"), "/")
	if _, ok := account.Lookup(namespace, service); !ok {
		return fmt.Errorf("%w: only built-in service accounts, such as elastic/fleet-server, have tokens in this file", ErrNoEffect)
	}
	if !token.ValidName(name) {
		return fmt.Errorf("%w: %s", ErrNoEffect, token.NameRule)
	}
	return nil
}
