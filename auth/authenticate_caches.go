package auth

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"jeton/cluster/peer"
	"jeton/model/account"
	"jeton/model/token"
)

// ClearedCache is the answer to a clear-cache request.
type ClearedCache struct {
	Nodes       NodesHeader
	ClusterName string
	Names       map[string]string // node id → node name, of those that answered
}

// Cache is a cache that a client may ask to be cleared.
type Cache int

// The caches. Roles and privileges are not cached: every answer comes from the state.
const (
	CacheRealms Cache = iota
	CacheRoles
	CachePrivileges
)

// ClearCache clears a cache on every node. For realms, names selects them ("*", "_all" or
// no names mean all). A realm caches which secrets were verified, and forgets them for
// all users; this only makes the next verification slower. Roles and privileges are not
// cached, so for them the request only lists the nodes.
func (s *Service) ClearCache(ctx context.Context, who Identity, cache Cache, names []string) (ClearedCache, error) {
	if err := s.core.Authorize(ctx, who, account.ActionClearCache); err != nil {
		return ClearedCache{}, err
	}
	topic, body := TopicInfo, []byte(nil)
	if cache == CacheRealms {
		if slices.Contains(names, "*") || slices.Contains(names, "_all") {
			names = nil
		}
		realms, err := json.Marshal(names)
		if err != nil {
			return ClearedCache{}, err
		}
		topic, body = topicClearRealms, realms
	}
	return s.core.clearEverywhere(ctx, topic, body), nil
}

func (s *Core) clearEverywhere(ctx context.Context, topic string, body []byte) ClearedCache {
	responses := Ask[peer.RawResponse](ctx, s.Peers, topic, body)
	cleared := ClearedCache{ClusterName: s.State.Current().ClusterName(), Names: map[string]string{}, Nodes: NodesHeaderOf(responses)}
	for _, r := range responses.Successful() {
		cleared.Names[r.ID] = r.Name
	}
	return cleared
}

// clearLocalRealms clears nothing if one of the realms does not exist.
func (s *Core) clearLocalRealms(body []byte) error {
	var names []string
	if err := json.Unmarshal(body, &names); err != nil {
		return errors.New("malformed clear-realms request")
	}
	for _, name := range names {
		if name != RealmReserved.Name && name != RealmFile.Name && name != RealmNative.Name {
			return errors.New("could not find active realm [" + name + "]")
		}
	}
	s.Verifier.ForgetAll()
	return nil
}

type clearCache struct {
	Account string   `json:"account"`
	Names   []string `json:"names"` // none: all
}

// ClearTokenCache makes every node forget which secrets it has verified for an account's
// tokens; no names, "*" or "_all" mean all tokens. This only makes the next verification
// slower.
func (s *Service) ClearTokenCache(ctx context.Context, who Identity, namespace, service string, names []string) (ClearedCache, error) {
	if _, err := s.core.AuthorizeAccounts(ctx, who, account.ActionClearCache, namespace+"/"+service); err != nil {
		return ClearedCache{}, err
	}
	if slices.Contains(names, "*") || slices.Contains(names, "_all") {
		names = nil
	}
	for _, name := range names {
		if !token.ValidName(name) {
			return ClearedCache{}, &TokenNameError{name}
		}
	}
	body, err := json.Marshal(clearCache{namespace + "/" + service, names})
	if err != nil {
		return ClearedCache{}, err
	}
	return s.core.clearEverywhere(ctx, topicClearCache, body), nil
}

func (s *Core) clearLocalCache(body []byte) error {
	var c clearCache
	if err := json.Unmarshal(body, &c); err != nil {
		return errors.New("malformed clear-cache request")
	}
	files := s.Directory.files.Current()
	if len(c.Names) == 0 {
		c.Names = files.Names(c.Account)
	}
	for _, name := range c.Names {
		if hash, ok := files.Lookup(c.Account, name); ok {
			s.Verifier.Forget(hash)
		}
	}
	return nil
}
