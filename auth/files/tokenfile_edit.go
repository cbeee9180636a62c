package files

import (
	"errors"
	"fmt"
	"strings"

	"jeton/internal/system/localfile"
	"jeton/model/token"
)

// Errors of CreateToken and DeleteToken.
var (
	ErrTokenExists   = errors.New("already exists")
	ErrTokenNotFound = errors.New("does not exist")
)

// MalformedTokensError refuses to edit a file with malformed lines.
type MalformedTokensError struct {
	Path  string
	Lines []TokenLineError
}

func (e *MalformedTokensError) Error() string {
	reasons := make([]string, len(e.Lines))
	for i, l := range e.Lines {
		reasons[i] = l.Error()
	}
	return fmt.Sprintf("%s was not changed; correct or remove these lines first: %s", e.Path, strings.Join(reasons, "; "))
}

// ReadTokens returns the tokens in the file and its errors. A missing file has no tokens.
func ReadTokens(path string) (*Tokens, []TokenLineError, error) {
	data, err := localfile.ReadOrAbsent(path)
	if err != nil {
		return nil, nil, err
	}
	tokens, wrong := ParseTokens(data)
	return tokens, wrong, nil
}

// CreateToken appends a token to the file, which it creates if necessary. The account is
// NAMESPACE/SERVICE. The warnings are sentences for the user of the command. Errors:
// ErrTokenExists, *MalformedTokensError, and those of localfile.
func CreateToken(path, account, name string, hash token.Hash) (warnings []string, err error) {
	key := qualified(account, name)
	line := key + ":" + hash.Text()
	if k, h, err := parseTokenEntry(line); err != nil || !localfile.IsEntry(line) || k != key || h.Text() != hash.Text() {
		return nil, fmt.Errorf("service token %q cannot be written as a line of %s", key, path)
	}
	return editTokens(path, func(lines localfile.Lines, tokens *Tokens) (localfile.Lines, error) {
		if _, ok := tokens.Lookup(account, name); ok {
			return lines, fmt.Errorf("service token [%s] %w", key, ErrTokenExists)
		}
		return lines.Append(line), nil
	})
}

// DeleteToken removes a token from the file. Errors: ErrTokenNotFound, *MalformedTokensError,
// and those of localfile.
func DeleteToken(path, account, name string) (warnings []string, err error) {
	return editTokens(path, func(lines localfile.Lines, tokens *Tokens) (localfile.Lines, error) {
		if _, ok := tokens.Lookup(account, name); !ok {
			return lines, fmt.Errorf("service token [%s] %w", qualified(account, name), ErrTokenNotFound)
		}
		return lines.Rewrite(func(entry string) string {
			if key, _, _ := parseTokenEntry(entry); key == qualified(account, name) {
				return ""
			}
			return entry
		}), nil
	})
}

// editTokens replaces the file's text with the result of change, while it holds the lock for
// edits.
func editTokens(path string, change func(lines localfile.Lines, tokens *Tokens) (localfile.Lines, error)) (warnings []string, err error) {
	unlock, warnings, err := localfile.LockForEdit(path)
	if err != nil {
		return nil, err
	}
	defer unlock()
	text, err := localfile.ReadOrAbsent(path)
	if err != nil {
		return warnings, err
	}
	tokens, wrong := ParseTokens(text)
	if malformed := notUnderstood(wrong); malformed != nil {
		return warnings, &MalformedTokensError{path, malformed}
	}
	lines, err := change(localfile.NewLines(text), tokens)
	if err != nil {
		return warnings, err
	}
	more, err := localfile.WriteShared(path, lines.Bytes())
	return append(warnings, more...), err
}

func notUnderstood(wrong []TokenLineError) (malformed []TokenLineError) {
	for _, e := range wrong {
		if !errors.Is(e, ErrDuplicateToken) && !errors.Is(e, ErrTokenNoEffect) {
			malformed = append(malformed, e)
		}
	}
	return malformed
}
