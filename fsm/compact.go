package fsm

import (
	"bytes"
	"errors"
	"strings"
)

// compactVersion is the first byte of an entry that creates a service token without metadata. Most
// entries do, and this form has half the bytes of their JSON. The texts and the numbers of
// appendCompact follow it. Logs contain this layout, so it never changes: a token with a new field is
// written as JSON.
const compactVersion = 2

var rareInCreate = fieldsExcept[CreateServiceToken]("Token", "UserManaged")

// appendCompact appends the compact entry of the proposal, or returns nil if it has none. Its texts
// must be the same in JSON, or a snapshot would change them. Which proposals it accepts is part of
// the format, because markFirstRelease depends on it: only a new field may make it decline more.
func appendCompact(b []byte, p Proposal) []byte {
	c, ok := p.Command.(*CreateServiceToken)
	if !ok || rareInCreate.anySet(c) || rareInToken.anySet(&c.Token) || c.Token.Tracked {
		return nil
	}
	t, userManaged := &c.Token, int64(0)
	if c.UserManaged {
		userManaged = 1
	}
	b = append(b, compactVersion)
	for _, text := range []string{p.ID, t.Account, t.Name, t.ID, string(t.Hash), t.Creator.Principal, t.Creator.Realm} {
		if !plain(text) {
			return nil
		}
		b = appendText(b, text)
	}
	for _, n := range []int64{int64(p.Seen), t.Created, t.Expires, t.LastUsed, userManaged} {
		b = appendNumber(b, n)
	}
	return b
}

// decodeCompact accepts only what appendCompact writes.
func decodeCompact(data []byte) (p Proposal, err error) {
	f := fields(data[1:])
	p.ID = strings.Clone(f.text()) // it is kept for longer than the rest
	c := &CreateServiceToken{Token: ServiceToken{
		Account: f.text(),
		Name:    f.text(),
		ID:      f.text(),
		Hash:    Sensitive(f.text()),
		Creator: Creator{Principal: f.text(), Realm: f.text()},
	}}
	p.Seen, p.Command = uint64(f.number()), c
	c.Token.Created, c.Token.Expires, c.Token.LastUsed = f.number(), f.number(), f.number()
	c.UserManaged = f.number() != 0
	if !bytes.Equal(appendCompact(make([]byte, 0, 512), p), data) {
		return p, errors.New("damaged compact log entry")
	}
	return p, nil
}
