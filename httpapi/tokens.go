package httpapi

import (
	"context"
	"iter"

	"jeton/auth"
	"jeton/store/tokens"
)

type createdToken struct {
	Created bool                `json:"created"`
	Token   tokens.CreatedToken `json:"token"`
}

// createToken takes an optional body, which Elasticsearch does not.
func (s *server) createToken(ctx context.Context, r *request) (answer, error) {
	o, err := r.decodeTokenOptions()
	if err != nil {
		return answer{}, err
	}
	t, err := s.store.Tokens.CreateServiceToken(ctx, r.who, r.segment("namespace"), r.segment("service"), r.segment("name"), o)
	return ok(createdToken{true, t}), err
}

type found struct {
	Found bool `json:"found"`
}

func (s *server) deleteToken(ctx context.Context, r *request) (answer, error) {
	existed, err := s.store.Tokens.DeleteServiceToken(ctx, r.who, r.segment("namespace"), r.segment("service"), r.segment("name"))
	return foundOne(existed), err
}

// credentials responds in the format of the client's version. The older one has only this node's
// file tokens, the newer one those of all nodes.
func (s *server) credentials(ctx context.Context, r *request) (answer, error) {
	legacy := r.media.legacy()
	c, err := s.store.Tokens.MatchingCredentials(ctx, r.who, r.segment("namespace"), r.segment("service"), r.params["match"], !legacy)
	if err != nil {
		return answer{}, err
	}
	files := make(map[string]any, len(c.FileTokens))
	for _, t := range c.FileTokens {
		files[t.Name] = nodeNames{t.Nodes}
		if legacy {
			files[t.Name] = empty{}
		}
	}
	count, tokens := member{"count", c.Count + len(files)}, member{"tokens", tokensOf(c.Tokens, r.flag("detail"))}
	if legacy {
		return long(object{{"service_account", c.Account}, {"node_name", c.NodeName}, count, tokens, {"file_tokens", files}}), nil
	}
	nodes := object{{"_nodes", headerOf(c.Nodes)}, {"file_tokens", files}}
	return long(object{{"service_account", c.Account}, count, tokens, {"nodes_credentials", nodes}}), nil
}

type nodeNames struct {
	Nodes []string `json:"nodes"`
}

// tokensOf is an object of tokens by name. Without detail, each is an empty object.
func tokensOf(tokens iter.Seq[tokens.TokenInfo], detail bool) part {
	return func(w writer) error {
		_ = w.WriteByte('{')
		first := true
		for t := range tokens {
			if !first {
				_ = w.WriteByte(',')
			}
			first = false
			if err := w.WriteByte('"'); err != nil {
				return err // the client has gone
			}
			_, _ = w.WriteString(t.Name) // has no characters to escape
			_, _ = w.WriteString(`":`)
			if !detail {
				_, _ = w.WriteString("{}")
				continue
			}
			info, err := encode(t)
			if err != nil {
				return err
			}
			_, _ = w.Write(info)
		}
		return w.WriteByte('}')
	}
}

type clearedCache struct {
	Nodes       nodesHeader         `json:"_nodes"`
	ClusterName string              `json:"cluster_name"`
	Names       map[string]nodeName `json:"nodes"`
}

type nodeName struct {
	Name string `json:"name"`
}

func (s *server) clearTokenCache(ctx context.Context, r *request) (answer, error) {
	c, err := s.auth.ClearTokenCache(ctx, r.who, r.segment("namespace"), r.segment("service"), r.names("name"))
	return ok(clearedCacheOf(c)), err
}

func clearedCacheOf(c auth.ClearedCache) clearedCache {
	body := clearedCache{Nodes: headerOf(c.Nodes), ClusterName: c.ClusterName, Names: make(map[string]nodeName, len(c.Names))}
	for id, name := range c.Names {
		body.Names[id] = nodeName{name}
	}
	return body
}
