package ops

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/capacity"
)

// Every member keeps a staged backup in memory, beside its state. So a restore estimates how
// much that takes, and compares it with what the members report. It asks again while it
// stages, because the estimate may be low and members may share a machine.

const topicRoom = "restore_room"

const (
	// askEvery is how much a restore adds to a member's memory between two requests for
	// its room, in bytes. A smaller backup is restored without asking.
	askEvery = 8 << 20
	// perRecord and perName are the bytes that a record and an item of its list take in
	// memory, beyond their text.
	perRecord, perName = 96, 24
	// savedPerToken is how many bytes less than its text a service token takes: it is packed
	// without the names of its fields.
	savedPerToken = 64
)

// TooLargeError refuses a backup that is above the size limit, or does not fit a member's
// memory. Nothing was changed.
type TooLargeError struct{ Reason string }

func (e *TooLargeError) Error() string { return e.Reason }

type roomRequest struct {
	Stage  string `json:"stage"`
	Wanted int64  `json:"wanted"` // bytes
}

type roomResponse struct {
	Room   int64 `json:"room"`   // bytes
	Chunks int   `json:"chunks"` // of the stage that the member has applied
}

func (s *Service) roomFor(r roomRequest) (response roomResponse) {
	if staging, _ := s.state.Current().Staging(); staging.ID == r.Stage {
		response.Chunks = staging.Chunks
	}
	response.Room = s.room(r.Wanted)
	return response
}

// footprint is a number of records, for estimating their memory.
type footprint struct {
	bytes   int64 // of their text
	tokens  int64 // service tokens
	records int64 // of all other kinds
	names   int64 // in their lists
}

func footprintOf(r fsm.Restorable, size int) footprint {
	if r.ServiceToken != nil {
		return footprint{bytes: int64(size), tokens: 1} // its lists are packed too
	}
	return footprint{bytes: int64(size), records: 1, names: namesIn(reflect.ValueOf(r))}
}

// namesIn counts the strings in a record's lists and maps, so that a new kind needs no case here.
func namesIn(v reflect.Value) (names int64) {
	switch kind := v.Kind(); {
	case kind == reflect.Pointer && !v.IsNil():
		return namesIn(v.Elem())
	case kind == reflect.Struct:
		for i := range v.NumField() {
			names += namesIn(v.Field(i))
		}
	case kind == reflect.Map:
		return 2 * int64(v.Len())
	case kind == reflect.Slice && v.Type().Elem().Kind() != reflect.Uint8:
		return int64(v.Len())
	}
	return names
}

func (f footprint) plus(g footprint) footprint {
	return footprint{f.bytes + g.bytes, f.tokens + g.tokens, f.records + g.records, f.names + g.names}
}

// memory estimates what the records take on a member if they are staged in entries of that
// size.
func (f footprint) memory(entrySize int64) int64 {
	return capacity.StagedMemory(f.bytes, entrySize) - f.tokens*savedPerToken + f.records*perRecord + f.names*perName
}

// memoryBudget is what a restore knows about the members' memory.
type memoryBudget struct {
	staged   footprint
	asked    int64            // the memory of the staged records at the last request
	capacity map[string]int64 // for the whole stage, by member name; missing if unknown
}

// checkRoom refuses the backup before its next chunk is staged if the rest is above the size
// limit or would not fit a member's memory. A member that never answers cannot be protected.
func (st *staging) checkRoom(ctx context.Context, next footprint) error {
	b := &st.budget
	after := b.staged.plus(next)
	entrySize := after.bytes / int64(st.commit.Chunks+1)
	due := after.memory(entrySize)-b.asked >= askEvery || b.capacity == nil && st.upload.size >= askEvery
	if !due {
		return nil
	}
	if err := st.upload.measure(st.service.tempDir); err != nil {
		return err
	}
	needed, held := after.plus(st.unread(after)).memory(entrySize), b.staged.memory(entrySize)
	rooms, _ := st.service.askRoom(ctx, roomRequest{Stage: st.commit.Stage, Wanted: needed - held})
	if b.capacity == nil {
		b.capacity = map[string]int64{}
	}
	for name, r := range rooms { // a member that lags holds only a part of the stage
		b.capacity[name] = r.Room + held*int64(r.Chunks)/int64(max(1, st.commit.Chunks))
	}
	b.asked = after.memory(entrySize)
	for _, name := range slices.Sorted(maps.Keys(b.capacity)) {
		if b.capacity[name] < needed {
			return &TooLargeError{fmt.Sprintf("the backup needs about %d MiB of memory on each member, but [%s] has only %d MiB to spare; "+
				"nothing was changed: give that node more memory, and raise its GOMEMLIMIT if it has one", needed>>20+1, name, b.capacity[name]>>20)}
		}
	}
	return nil
}

// unread estimates the records that follow those that were read. The counts in the backup's
// header have not been verified yet, so it believes no more than the remaining bytes can hold.
func (st *staging) unread(read footprint) footprint {
	const shortestToken, shortestRecord = 100, 16 // bytes
	counts, bytes := st.commit.Records, max(0, st.upload.size-st.upload.read)
	return footprint{
		bytes:   bytes,
		tokens:  max(0, min(int64(counts.ServiceTokens)-read.tokens, bytes/shortestToken)),
		records: max(0, min(int64(counts.All()-counts.ServiceTokens)-read.records, bytes/shortestRecord)),
	}
}

// askRoom returns the members' responses by name, and the names of those that gave none.
func (s *Service) askRoom(ctx context.Context, request roomRequest) (rooms map[string]roomResponse, unknown []string) {
	self := s.peers.Self()
	rooms = map[string]roomResponse{self.Name: s.roomFor(request)} // without a timeout, however busy this node is
	body, _ := json.Marshal(request)                               // a string and a number
	for _, a := range peer.AskAll[roomResponse](ctx, s.peers.Ask, auth.AskTimeout, topicRoom, body) {
		switch {
		case a.ID == self.ID:
		case a.Err != nil:
			unknown = append(unknown, a.Name)
		default:
			rooms[a.Name] = a.Value
		}
	}
	return rooms, unknown
}
