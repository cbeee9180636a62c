package httpapi

import (
	"bytes"
	"context"
	"encoding/json"

	"jeton/security/keyfile"
)

const (
	importPath = servicePath + "/_import"
	findImport = "send the same request again: it is safe, and skips the keys that were imported"
)

// importKeys responds with the problems of all keys, if any has one.
func (s *server) importKeys(ctx context.Context, r *request) (answer, error) {
	var body keyfile.Request
	d := json.NewDecoder(bytes.NewReader(r.body))
	d.DisallowUnknownFields()
	if d.Decode(&body) != nil || d.More() || body.Keys == nil { // the decoder's error could quote a key
		return answer{}, illegalArgument("the body must have [keys], each with [account], [name], [sha256] and optionally [expires] in Unix milliseconds, and may have [dry_run] and [revive]")
	}
	result, err := s.security.ImportKeys(ctx, r.who, body)
	if result.Problems != nil && !body.DryRun {
		first := result.Problems[0]
		return answer{}, illegalArgument("nothing was imported, because of [keys][%d]: %s; [dry_run] lists all problems", first.Index, first.Reason)
	}
	return ok(result), err
}
