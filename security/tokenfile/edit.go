package tokenfile

import (
	"errors"
	"fmt"
	"strings"

	"jeton/internal/system/localfile"
	"jeton/security/token"
)

// Errors of Create and Delete.
var (
	ErrExists   = errors.New("already exists")
	ErrNotFound = errors.New("does not exist")
)

// MalformedError refuses to edit a file with malformed lines.
type MalformedError struct {
	Path  string
	Lines []LineError
}

func (e *MalformedError) Error() string {
	reasons := make([]string, len(e.Lines))
	for i, l := range e.Lines {
		reasons[i] = l.Error()
	}
	return fmt.Sprintf("%s was not changed; correct or remove these lines first: %s", e.Path, strings.Join(reasons, "; "))
}

// Read returns the tokens in the file and its errors. A missing file has no tokens.
func Read(path string) (*Tokens, []LineError, error) {
	data, err := localfile.ReadOrAbsent(path)
	if err != nil {
		return nil, nil, err
	}
	tokens, wrong := Parse(data)
	return tokens, wrong, nil
}

// Create appends a token to the file, which it creates if necessary. The account is
// NAMESPACE/SERVICE. The warnings are sentences for the user of the command. Errors:
// ErrExists, *MalformedError, and those of localfile.
func Create(path, account, name string, hash token.Hash) (warnings []string, err error) {
	key := qualified(account, name)
	line := key + ":" + hash.Text()
	if k, h, err := parseEntry(line); err != nil || !localfile.IsEntry(line) || k != key || h.Text() != hash.Text() {
		return nil, fmt.Errorf("service token %q cannot be written as a line of %s", key, path)
	}
	return edit(path, func(lines localfile.Lines, tokens *Tokens) (localfile.Lines, error) {
		if _, ok := tokens.Lookup(account, name); ok {
			return lines, fmt.Errorf("service token [%s] %w", key, ErrExists)
		}
		return lines.Append(line), nil
	})
}

// Delete removes a token from the file. Errors: ErrNotFound, *MalformedError,
// and those of localfile.
func Delete(path, account, name string) (warnings []string, err error) {
	return edit(path, func(lines localfile.Lines, tokens *Tokens) (localfile.Lines, error) {
		if _, ok := tokens.Lookup(account, name); !ok {
			return lines, fmt.Errorf("service token [%s] %w", qualified(account, name), ErrNotFound)
		}
		return lines.Rewrite(func(entry string) string {
			if key, _, _ := parseEntry(entry); key == qualified(account, name) {
				return ""
			}
			return entry
		}), nil
	})
}

// edit replaces the file's text with the result of change, while it holds the lock for
// edits.
func edit(path string, change func(lines localfile.Lines, tokens *Tokens) (localfile.Lines, error)) (warnings []string, err error) {
	unlock, warnings, err := localfile.LockForEdit(path)
	if err != nil {
		return nil, err
	}
	defer unlock()
	text, err := localfile.ReadOrAbsent(path)
	if err != nil {
		return warnings, err
	}
	tokens, wrong := Parse(text)
	if malformed := notUnderstood(wrong); malformed != nil {
		return warnings, &MalformedError{path, malformed}
	}
	lines, err := change(localfile.NewLines(text), tokens)
	if err != nil {
		return warnings, err
	}
	more, err := localfile.WriteShared(path, lines.Bytes())
	return append(warnings, more...), err
}

func notUnderstood(wrong []LineError) (malformed []LineError) {
	for _, e := range wrong {
		if !errors.Is(e, ErrDuplicate) && !errors.Is(e, ErrNoEffect) {
			malformed = append(malformed, e)
		}
	}
	return malformed
}
