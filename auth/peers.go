package auth

import (
	"context"
	"encoding/json"
	"time"

	"jeton/auth/files"
	"jeton/cluster/peer"
)

// NodesHeader counts the nodes that a request to all nodes reached: `_nodes` on the wire.
type NodesHeader struct {
	Total      int
	Successful int
	Failed     int
	Failures   []NodeFailure
}

// NodeFailure names a node that did not answer, and why.
type NodeFailure struct {
	NodeID string
	Name   string
	Reason string
}

// Topics of the requests between nodes.
const (
	TopicFileTokens  = "file_tokens"
	topicNoteUses    = "note_uses"
	topicFetchKeys   = "fetch_keys"
	topicClearCache  = "clear_cache"
	topicClearRealms = "clear_realm_cache"
	// TopicInfo asks a node about itself. Package ops answers it; this package needs
	// only the feature level, and who answers.
	TopicInfo = "info"
)

// AskTimeout limits a request to all nodes. Nodes that do not answer in time are
// reported.
const AskTimeout = 2 * time.Second

// UnreachableTimeout replaces AskTimeout when a member has already failed to confirm the revocation.
const UnreachableTimeout = 300 * time.Millisecond

// Topics returns the handlers of requests from other nodes.
func (s *Core) Topics() map[string]func(ctx context.Context, body []byte) ([]byte, error) {
	return map[string]func(context.Context, []byte) ([]byte, error){
		TopicFileTokens: func(ctx context.Context, account []byte) ([]byte, error) {
			return json.Marshal(s.Directory.FileTokens(ctx, string(account)))
		},
		files.CompareTopic: s.Directory.fileDigests,
		TopicFileValue:     s.hasFileValue,
		topicNoteUses:      s.noteUsesNow,
		TopicExpiredTokens: s.listExpiredTokens,
		topicFetchKeys:     s.keys.Receive,
		topicClearCache:    func(_ context.Context, body []byte) ([]byte, error) { return nil, s.clearLocalCache(body) },
		topicClearRealms:   func(_ context.Context, body []byte) ([]byte, error) { return nil, s.clearLocalRealms(body) },
	}
}

// Ask sends a request to all nodes, and waits at most AskTimeout.
func Ask[T any](ctx context.Context, peers Peers, topic string, body []byte) peer.Responses[T] {
	return peer.AskAll[T](ctx, peers.Ask, AskTimeout, topic, body)
}

// Tally passes each answer to take, and counts the results.
func Tally(answers []peer.Answer, take func(peer.Member, []byte) error) NodesHeader {
	responses := peer.DecodeResponses[peer.RawResponse](answers)
	for i, r := range responses {
		if r.Err == nil {
			responses[i].Err = take(r.Member, r.Value)
		}
	}
	return NodesHeaderOf(responses)
}

// NodesHeaderOf counts the responses.
func NodesHeaderOf[T any](responses peer.Responses[T]) NodesHeader {
	var failures []NodeFailure
	for _, r := range responses {
		if r.Err != nil {
			failures = append(failures, NodeFailure{NodeID: r.ID, Name: r.Name, Reason: r.Err.Error()})
		}
	}
	return NodesHeader{Total: len(responses), Successful: len(responses) - len(failures), Failed: len(failures), Failures: failures}
}
