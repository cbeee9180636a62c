package files

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"jeton/internal/system/localfile"
	"jeton/model/account"
	"jeton/model/token"
)

// maxTokenLineErrors limits the errors that ParseTokens returns, for a file that is not a token file
// at all.
const maxTokenLineErrors = 100

// ErrDuplicateToken marks a TokenLineError of a well-formed line that replaces an earlier one.
var ErrDuplicateToken = errors.New("repeats the token")

// ErrTokenNoEffect marks a TokenLineError of a well-formed line whose token can never be accepted.
var ErrTokenNoEffect = errors.New("has no effect")

var (
	errTokenNoColon = errors.New("has no ':' between the token's name and its hash")
	errTokenNoName  = errors.New("has no token name before the ':'")
)

// TokenLineError is an error in a line. It never quotes the line, which may contain a secret.
type TokenLineError struct {
	Line int // from 1
	Err  error
}

func (e TokenLineError) Error() string { return fmt.Sprintf("line %d %v", e.Line, e.Err) }

// Unwrap returns the reason, for example ErrDuplicateToken.
func (e TokenLineError) Unwrap() error { return e.Err }

// ParseTokens parses a file. It reports and skips malformed lines. If two lines have the same
// token, it uses the later one and reports it too. It returns the first 100 errors.
func ParseTokens(data []byte) (*Tokens, []TokenLineError) {
	tokens := &Tokens{hashes: map[string]token.Hash{}}
	lines := map[string]int{}
	var wrong []TokenLineError
	for line := range localfile.NewLines(data).All() {
		key, hash, err := parseTokenEntry(line.Entry)
		if line.Err != nil {
			err = line.Err
		}
		if first, ok := lines[key]; ok && len(wrong) < maxTokenLineErrors/2 { // duplicates must not hide an invalid line
			err = fmt.Errorf("%w of line %d; the later line is used", ErrDuplicateToken, first)
		}
		if err != nil && len(wrong) < maxTokenLineErrors {
			wrong = append(wrong, TokenLineError{line.Number, err})
		}
		if key != "" {
			tokens.hashes[key] = hash
			lines[key] = line.Number
		}
	}
	return tokens, wrong
}

// parseTokenEntry returns an empty key for a line without a token: with an error if the line is
// malformed, without one for a comment or a blank line.
func parseTokenEntry(entry string) (key string, hash token.Hash, err error) {
	if entry == "" {
		return "", token.Hash{}, nil
	}
	key, text, ok := strings.Cut(entry, ":")
	if !ok {
		return "", token.Hash{}, errTokenNoColon
	}
	if key == "" {
		return "", token.Hash{}, errTokenNoName
	}
	hash, err = token.ParseHash(text)
	if err != nil {
		return "", token.Hash{}, fmt.Errorf("has a hash that %w", err)
	}
	if err := checkTokenKey(key); err != nil {
		return "", token.Hash{}, err
	}
	return key, hash, nil
}

// checkTokenKey refuses the name of a token that can never be accepted.
func checkTokenKey(key string) error {
	principal, name := path.Split(key)
	namespace, service, _ := strings.Cut(strings.TrimSuffix(principal, "/"), "/")
	if _, ok := account.Lookup(namespace, service); !ok {
		return fmt.Errorf("%w: only built-in service accounts, such as elastic/fleet-server, have tokens in this file", ErrTokenNoEffect)
	}
	if !token.ValidName(name) {
		return fmt.Errorf("%w: %s", ErrTokenNoEffect, token.NameRule)
	}
	return nil
}
