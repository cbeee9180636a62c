package httpapi

import (
	"bytes"
	"context"
	"encoding/json"

	"jeton/model/keyfile"
)

const (
	importPath = servicePath + "/_import"
	findImport = "send the same request again: it is safe, and skips the keys that were imported"
)

// importKeys responds with the problems of all keys, if any has one.
func (s *server) importKeys(ctx context.Context, r *request) (answer, error) {
	body, valid := parseImport(r.body)
	if !valid { // the decoder's error could quote a key
		return answer{}, illegalArgument("the body must have [keys], each with [account], [name], [sha256] and optionally [roles] and [expires] in Unix milliseconds, and may have [dry_run] and [revive]")
	}
	result, err := s.store.Tokens.ImportKeys(ctx, r.who, body)
	if result.Problems != nil && !body.DryRun {
		first := result.Problems[0]
		return answer{}, illegalArgument("nothing was imported, because of [keys][%d]: %s; [dry_run] lists all problems", first.Index, first.Reason)
	}
	return ok(result), err
}

// parseImport reads at most one key more than a request may have, because a decoded key takes many
// times the bytes of `{},`. The decoder skips the elements that do not fit into the array.
func parseImport(data []byte) (r keyfile.Request, valid bool) {
	var body struct {
		keyfile.Request
		Keys *[keyfile.MaxBatch + 1]json.RawMessage `json:"keys"`
	}
	d := strictDecoder(data)
	if d.Decode(&body) != nil || d.More() || body.Keys == nil {
		return r, false
	}
	r = body.Request
	for _, raw := range body.Keys {
		if raw == nil {
			break
		}
		var k keyfile.Key
		if strictDecoder(raw).Decode(&k) != nil {
			return r, false
		}
		r.Keys = append(r.Keys, k)
	}
	return r, true
}

// strictDecoder refuses unknown fields, which could be limits that the client relies on.
func strictDecoder(data []byte) *json.Decoder {
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	return d
}
