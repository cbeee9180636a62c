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
	var named bool
	switch c := c.(type) {
	case *CreateServiceToken:
		named = c.Token.namesRecipient()
	case *RotateServiceToken:
		named = c.GivenTo != Creator{}
	case *ImportServiceTokens:
		named = slices.ContainsFunc(c.Tokens, func(t ServiceToken) bool { return t.namesRecipient() })
	case *PutUser:
		named = Restorable{User: &c.User}.namesRecipient()
	case *PutTrust:
		named = Restorable{Trust: &c.Trust}.namesRecipient()
	case *StageRestore:
		named = slices.ContainsFunc(c.Records, Restorable.namesRecipient)
	}
	if named {
		return PeopleLevel
	}
	return 0
}

func (t *ServiceToken) namesRecipient() bool {
	return t.Tracked || t.GivenTo != Creator{} || t.Previous != nil && t.Previous.GivenTo != Creator{}
}

func (r Restorable) namesRecipient() bool {
	return r.ServiceToken != nil && r.ServiceToken.namesRecipient() ||
		r.User != nil && r.User.Creator != Creator{} || r.Trust != nil && r.Trust.RunBy != Creator{}
}
