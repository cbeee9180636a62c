package backup

import (
	"encoding/json"

	"jeton/fsm"
)

// supplementKind is the kind of the fsm.Record that carries a supplement. No state has one.
const (
	supplementKind   = "supplement"
	supplementPrefix = `{"record":{"kind":"` + supplementKind + `",`
)

// supplement has the fields that the next record gained at fsm.ClaimsLevel. Like an attribution, those
// fields are only read.
type supplement struct {
	Writers fsm.Writers       `json:"writers,omitempty"`
	Person  *personSupplement `json:"person,omitempty"`
}

type personSupplement struct {
	DeletedAt       int64                      `json:"deleted_at,omitempty"`
	VerifiedNames   []string                   `json:"verified_names,omitempty"`
	UnverifiedNames []string                   `json:"unverified_names,omitempty"`
	ClientID        string                     `json:"client_id,omitempty"`
	NameFallback    bool                       `json:"name_fallback,omitempty"`
	Nested          map[string]json.RawMessage `json:"nested,omitempty"`
	ExtraGroups     []string                   `json:"extra_groups,omitempty"`
	Extra           map[string]json.RawMessage `json:"extra,omitempty"`
}

func (s *personSupplement) attach(p *fsm.Person) {
	p.DeletedAt, p.VerifiedNames, p.UnverifiedNames = s.DeletedAt, s.VerifiedNames, s.UnverifiedNames
	c := &p.Claims
	c.ClientID, c.NameFallback = s.ClientID, s.NameFallback
	c.Nested, c.ExtraGroups, c.Extra = s.Nested, s.ExtraGroups, s.Extra
}

// attach moves the fields into their record.
func (s supplement) attach(r *fsm.Restorable) {
	if into := r.Writers(); into != nil && len(s.Writers) > 0 {
		*into = s.Writers
	}
	if r.Person != nil && s.Person != nil {
		s.Person.attach(r.Person)
	}
}
