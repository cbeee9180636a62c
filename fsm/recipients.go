package fsm

import "cmp"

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
