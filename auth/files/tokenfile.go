package files

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
	"jeton/model/token"
)

// This file, with tokenfile_*.go, reads a node's service_tokens file, edits it for commands, and
// reloads it when it changes.
//
// A line is NAMESPACE/SERVICE/NAME:HASH, as Elasticsearch writes it. Blank lines and
// comments are ignored; edits keep them and write UTF-8. Unlike in Elasticsearch, a
// malformed line affects only its own token: a node reports and skips it. Commands refuse
// to change the file until the line is corrected.
//
// The tokens in the cluster's replicated state are not part of this package.

// Tokens are the tokens of a file. The value never changes; the zero value is empty.
type Tokens struct {
	hashes map[string]token.Hash // by qualified name, NAMESPACE/SERVICE/NAME
}

// Lookup finds the hash of a token's secret. The account is NAMESPACE/SERVICE.
func (t *Tokens) Lookup(account, name string) (token.Hash, bool) {
	h, ok := t.hashes[qualified(account, name)]
	return h, ok
}

// Names returns the names of an account's tokens, sorted.
func (t *Tokens) Names(account string) []string {
	var names []string
	for key := range t.hashes {
		if name, ok := strings.CutPrefix(key, qualified(account, "")); ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// All returns the qualified names of all tokens, sorted.
func (t *Tokens) All() []string { return slices.Sorted(maps.Keys(t.hashes)) }

// Len returns the number of tokens.
func (t *Tokens) Len() int { return len(t.hashes) }

// String returns a text with the number of tokens.
func (t *Tokens) String() string { return fmt.Sprintf("%d file tokens", t.Len()) }

func (t *Tokens) equal(other *Tokens) bool {
	return maps.EqualFunc(t.hashes, other.hashes, func(a, b token.Hash) bool { return a.Text() == b.Text() })
}

func qualified(account, name string) string { return account + "/" + name }

// TokenStore has the current tokens of a node's file.
type TokenStore struct{ *latestTokens }

type latestTokens = localfile.Latest[Tokens]

// OpenTokens reads the file and reloads it within 5 s of a change. The file and its directory
// need not exist. An unreadable file does not prevent a node from starting, and has no
// tokens, as localfile.FollowGrants describes.
func OpenTokens(on machine.Machine, path string, log *slog.Logger) *TokenStore {
	parse := func(data []byte) (*Tokens, localfile.InvalidLines) {
		var invalid localfile.InvalidLines
		tokens, wrong := ParseTokens(data)
		for _, e := range wrong {
			log.Warn("an error in the service token file", "path", path, "line", e.Line, "reason", e.Err.Error())
			if !errors.Is(e, ErrDuplicateToken) {
				invalid.Add(e.Line, e.Err)
			}
		}
		return tokens, invalid
	}
	loaded := func(t *Tokens) { log.Info("loaded the service tokens of the file", "path", path, "tokens", t.Len()) }
	return &TokenStore{localfile.FollowParsed(on, path, log, parse, (*Tokens).equal, loaded)}
}
