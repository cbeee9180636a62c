package backup

import "jeton/fsm"

// attributionKind is the kind of the fsm.Record that carries an attribution. No state has one.
const attributionKind = "attribution"

// attributionPrefix begins the line of such a record.
const attributionPrefix = `{"record":{"kind":"` + attributionKind + `",`

// attribution has the fields that ordinary records gained after feature level 4. Backups of feature
// levels 7 to 17 may have them in separate records.
//
// An attribution holds for all records up to the next one, so most tokens need none.
type attribution struct {
	// GivenTo is a token's GivenTo, a user's Creator, or a trust's RunBy.
	GivenTo         fsm.Creator `json:"given_to,omitzero"`
	PreviousGivenTo fsm.Creator `json:"previous_given_to,omitzero"`
	Tracked         bool        `json:"tracked,omitempty"`
	Account         string      `json:"account,omitempty"` // of a used JWT
}

// attach moves the fields into their record.
func (a attribution) attach(r *fsm.Restorable) {
	switch {
	case a == attribution{}: // the record has its fields
	case r.ServiceToken != nil:
		r.ServiceToken.GivenTo, r.ServiceToken.Tracked = a.GivenTo, a.Tracked
		if previous := r.ServiceToken.Previous; previous != nil {
			previous.GivenTo = a.PreviousGivenTo
		}
	case r.User != nil:
		r.User.Creator = a.GivenTo
	case r.Trust != nil:
		r.Trust.RunBy = a.GivenTo
	case r.UsedJWT != nil:
		r.UsedJWT.Account = a.Account
	}
}

func isAttribution(r fsm.Restorable) bool {
	return r.Record != nil && (r.Record.Kind == attributionKind || r.Record.Kind == supplementKind)
}
