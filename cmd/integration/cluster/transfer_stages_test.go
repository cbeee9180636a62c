package cluster_test

import (
	"bytes"
	"slices"

	"jeton/internal/testing/memnet"
)

// cargo is what a connection carries.
type cargo string

const (
	joinRequest   cargo = "join request"
	callBack      cargo = "call back"
	raftHandshake cargo = "connection for Raft"
	snapshot      cargo = "snapshot"
	entries       cargo = "entries"
)

// part is a position within a cargo.
type part string

const (
	clientHello    part = "ClientHello"
	serverHello    part = "ServerHello"
	clientFinished part = "Finished"
	header         part = "header"
	firstPart      part = "first part"
	middlePart     part = "middle part"
	lastPart       part = "last part"
	earlyResponse  part = "response to the first piece"
	response       part = "response"
	restOfResponse part = "rest of the response"
)

// handshake has the three writes of a TLS 1.3 handshake. Each later write is one TLS record.
var handshake = []part{clientHello, serverHello, clientFinished}

// stage is a kind of write. A fault strikes just before the first write of its stage.
type stage struct {
	cargo cargo
	part  part
}

func stagesOf(c cargo, parts ...part) (stages []stage) {
	for _, p := range parts {
		stages = append(stages, stage{c, p})
	}
	return stages
}

var (
	// A join request fits into one record, with its header.
	joinStages = slices.Concat(stagesOf(joinRequest, handshake...), stagesOf(joinRequest, header),
		stagesOf(callBack, handshake...), stagesOf(joinRequest, response, restOfResponse))
	// Raft pools its connections, so the connection of this handshake may later carry heartbeats instead.
	raftStages     = stagesOf(raftHandshake, handshake...)
	snapshotStages = stagesOf(snapshot, header, firstPart, middlePart, lastPart, response)
	entryStages    = stagesOf(entries, header, firstPart, middlePart, earlyResponse, lastPart, response)
)

const (
	recordOverhead = 22 // of TLS 1.3, in bytes
	// largeRecord is less than the first record of a large request, and more than a heartbeat.
	largeRecord = 1100
)

// load is a snapshot or a series of entries that the receiver needs.
type load struct {
	cargo cargo
	size  int // a lower bound, in bytes
}

// stageFinder finds the stage of each write on the receiver's connections. The data is encrypted, so it
// goes by the protocol that the ClientHello names, and by the directions and sizes of the writes.
type stageFinder struct {
	receiver string
	loads    []load // in order, without those that the receiver has confirmed
	sent     int    // bytes of the first load
	links    map[*memnet.Link]*linkTrace
}

type linkTrace struct {
	cargo     cargo // empty if the connection belongs to no transfer
	writes    int
	loading   bool // the current request is part of a load
	responded bool
}

// stageOf returns the zero stage for a write that belongs to no transfer, such as a heartbeat.
func (f *stageFinder) stageOf(w memnet.Write) stage {
	link := f.links[w.Link]
	if link == nil {
		link = &linkTrace{cargo: f.cargoOf(w)}
		f.links[w.Link] = link
	}
	link.writes++
	switch {
	case link.cargo == "":
		return stage{}
	case link.writes <= len(handshake):
		return stage{link.cargo, handshake[link.writes-1]}
	case link.cargo == raftHandshake:
		return f.stageOfLoad(link, w)
	case w.ByDialer:
		return stage{link.cargo, header}
	case link.responded:
		return stage{link.cargo, restOfResponse}
	}
	link.responded = true
	return stage{link.cargo, response}
}

func (f *stageFinder) cargoOf(hello memnet.Write) cargo {
	switch {
	case hello.From == f.receiver && bytes.Contains(hello.Data, []byte("jeton-join/")):
		return joinRequest
	case hello.To == f.receiver && bytes.Contains(hello.Data, []byte("jeton-callback/")):
		return callBack
	case hello.To == f.receiver && bytes.Contains(hello.Data, []byte("jeton-raft/")):
		return raftHandshake
	}
	return ""
}

func (f *stageFinder) stageOfLoad(link *linkTrace, w memnet.Write) stage {
	link.loading = link.loading || (w.ByDialer && len(w.Data) > largeRecord)
	if !link.loading || len(f.loads) == 0 {
		return stage{}
	}
	current, before := f.loads[0], f.sent
	if !w.ByDialer {
		link.loading = false
		if f.sent < current.size {
			return stage{current.cargo, earlyResponse}
		}
		f.loads, f.sent = f.loads[1:], 0
		return stage{current.cargo, response}
	}
	f.sent += len(w.Data) - recordOverhead
	switch {
	case before == 0:
		return stage{current.cargo, header}
	case f.sent >= current.size:
		return stage{current.cargo, lastPart}
	case before >= current.size/2:
		return stage{current.cargo, middlePart}
	}
	return stage{current.cargo, firstPart}
}
