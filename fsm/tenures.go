package fsm

import "iter"

// TenureLevel is the feature level from which the state has tenures.
const TenureLevel = 18

// Tenure says when a node was a member. It outlives the member, whose audit log no search can read afterwards.
type Tenure struct {
	ID    string `json:"id"`
	Name  string `json:"name,omitempty"`  // set at the removal
	From  int64  `json:"from,omitempty"`  // Unix milliseconds; 0 if it is unknown
	Until int64  `json:"until,omitempty"` // Unix milliseconds; 0 unless the node was removed at a known time
}

func (t *Tenure) key() string { return t.ID }

// EndedTenures yields the tenures of removed members, in the order of their ids. A member that was removed below
// TenureLevel has none, and neither has one that was repaired, because that node keeps its audit log.
func (s *State) EndedTenures() iter.Seq[*Tenure] {
	return func(yield func(*Tenure) bool) {
		each(s.tenures, func(t *Tenure) bool { return t.Until == 0 || yield(t) })
	}
}

// beginTenure must precede the admission, because a member may be admitted again.
func (s *State) beginTenure(id string, now int64) {
	if _, isMember := s.Member(id); !isMember && now != 0 && s.Level() >= TenureLevel {
		s.tenures = put(s.tenures, &Tenure{ID: id, From: now})
	}
}

// endTenure must precede the removal.
func (s *State) endTenure(id string, now int64) {
	member, isMember := s.Member(id)
	if !isMember || now == 0 || s.Level() < TenureLevel {
		return
	}
	ended := Tenure{ID: id, Name: member.Name, Until: now}
	if begun, known := get(s.tenures, id); known {
		ended.From = begun.From
	}
	s.tenures = put(s.tenures, &ended)
}
