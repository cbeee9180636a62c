package cluster

import (
	"testing"

	"github.com/hashicorp/raft"
)

// The receiver cannot tell that this message is from two logs: its terms are in order.
func TestEntriesAreNotSentInATermThatTheNodeHasLeft(t *testing.T) {
	follow(t, "to a follower in that term", func(sender *scripted) {
		receiver := newScripted(sender.t, "self", "a", "b")
		transport := deposedTransport{unpiped{receiver.others}, sender.Cluster}
		send := func(entry *raft.Log) (response raft.AppendEntriesResponse) {
			m := &raft.AppendEntriesRequest{RPCHeader: headerOf("a"), Term: 1, PrevLogEntry: entry.Index - 1, PrevLogTerm: 1, Entries: []*raft.Log{entry}}
			if err := transport.AppendEntries("self", "self", m, &response); err != nil {
				sender.t.Fatal(err)
			}
			return response
		}
		entries := entriesOf(1, 2, 3)
		if !send(entries[0]).Success {
			sender.t.Fatal("an entry was not sent in the current term")
		}
		sender.mustAccept(2, logPosition{}, 0)
		if response := send(entries[1]); response.Success || response.Term != 2 || receiver.raft.LastIndex() != 2 {
			sender.t.Errorf("the response is %+v, and the follower's log ends at %d", response, receiver.raft.LastIndex())
		}
	})
}
