package fsm

import (
	"cmp"
	"slices"
)

// Recipient returns who was given the token's current value. If that was not recorded, it returns
// the creator and false, because somebody else may have rotated the token below PeopleLevel.
func (t *ServiceToken) Recipient() (who Creator, recorded bool) { return t.recipient(t.GivenTo) }

// PreviousRecipient is Recipient for the previous secret, which must exist.
func (t *ServiceToken) PreviousRecipient() (who Creator, recorded bool) {
	return t.recipient(t.Previous.GivenTo)
}

func (t *ServiceToken) recipient(givenTo Creator) (who Creator, recorded bool) {
	return cmp.Or(givenTo, t.Creator), t.Tracked || givenTo != Creator{}
}

// tracked returns a new token as the state stores it. Apply sets Tracked, so that the entries that
// create tokens keep their compact form.
func (s *State) tracked(t ServiceToken) *ServiceToken {
	t.Tracked = s.Level() >= PeopleLevel
	return &t
}

// levelOfRecipients returns PeopleLevel if the command says who was given a credential, or else 0.
func levelOfRecipients(c Command) int {
	var records []Restorable
	switch c := c.(type) {
	case *CreateServiceToken:
		records = []Restorable{{ServiceToken: &c.Token}}
	case *RotateServiceToken:
		records = []Restorable{{ServiceToken: &ServiceToken{GivenTo: c.GivenTo}}}
	case *ImportServiceTokens:
		for i := range c.Tokens {
			records = append(records, Restorable{ServiceToken: &c.Tokens[i]})
		}
	case *PutUser:
		records = []Restorable{{User: &c.User}}
	case *PutTrust:
		records = []Restorable{{Trust: &c.Trust}}
	case *StageRestore:
		records = c.Records
	}
	if slices.ContainsFunc(records, Restorable.namesRecipient) {
		return PeopleLevel
	}
	return 0
}

func (r Restorable) namesRecipient() bool {
	var nobody Creator
	if t := r.ServiceToken; t != nil {
		return t.Tracked || t.GivenTo != nobody || t.Previous != nil && t.Previous.GivenTo != nobody
	}
	return r.User != nil && r.User.Creator != nobody || r.Trust != nil && r.Trust.RunBy != nobody
}
