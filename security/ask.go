package security

import (
	"context"
	"encoding/json"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/filecompare"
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
	topicFileTokens  = "file_tokens"
	topicNoteUses    = "note_uses"
	topicFetchKeys   = "fetch_keys"
	topicNoteCalls   = "note_calls"
	topicOpenTokens  = "open_tokens"
	topicGuards      = "guards"
	topicUninformed  = "uninformed_guards"
	topicLeaving     = "leaving"
	topicClearCache  = "clear_cache"
	topicClearRealms = "clear_realm_cache"
	// TopicInfo asks a node about itself. Package admin answers it; this package needs
	// only the feature level, and who answers.
	TopicInfo = "info"
)

// AskTimeout limits a request to all nodes. Nodes that do not answer in time are
// reported.
const AskTimeout = 2 * time.Second

// Topics returns the handlers of requests from other nodes.
func (s *Service) Topics() map[string]func(ctx context.Context, body []byte) ([]byte, error) {
	return map[string]func(context.Context, []byte) ([]byte, error){
		topicFileTokens: func(_ context.Context, account []byte) ([]byte, error) {
			return json.Marshal(s.files.Current().Names(string(account)))
		},
		filecompare.Topic:  s.directory.fileDigests,
		topicFileValue:     s.hasFileValue,
		topicNoteUses:      s.noteUsesNow,
		topicNoteCalls:     s.noteCallsNow,
		topicOpenTokens:    s.listOpenTokens,
		topicGuards:        s.localGuards,
		topicFleet:         s.localFleet,
		topicLastHour:      s.localHour,
		topicLastHours:     s.localHours,
		topicUninformed:    s.uninformedGuards,
		topicLeaving:       s.prepareToLeave,
		topicExpiredTokens: s.listExpiredTokens,
		topicAudit:         s.searchLocalAudit,
		topicFetchKeys:     s.keys.Receive,
		topicClearCache:    func(_ context.Context, body []byte) ([]byte, error) { return nil, s.clearLocalCache(body) },
		topicClearRealms:   func(_ context.Context, body []byte) ([]byte, error) { return nil, s.clearLocalRealms(body) },
	}
}

// ask sends a request to all nodes and passes each answer to take.
func ask(ctx context.Context, peers Peers, topic string, body []byte, take func(peer.Member, []byte) error) NodesHeader {
	ctx, cancel := context.WithTimeout(ctx, AskTimeout)
	defer cancel()
	return Tally(peers.Ask(ctx, topic, body), take)
}

// Tally passes each answer to take, and counts the results.
func Tally(answers []peer.Answer, take func(peer.Member, []byte) error) NodesHeader {
	var h NodesHeader
	for _, a := range answers {
		h.Total++
		err := a.Err
		if err == nil {
			err = take(a.Member, a.Body)
		}
		if err == nil {
			h.Successful++
			continue
		}
		h.Failed++
		h.Failures = append(h.Failures, NodeFailure{NodeID: a.Member.ID, Name: a.Member.Name, Reason: err.Error()})
	}
	return h
}
