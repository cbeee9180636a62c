package fsm

// Size estimates how many bytes of memory a node needs for the state, without the stage of a restore. It takes constant
// time. Apply never decides by it, so the estimate is not part of the format.
func (s *State) Size() int64 {
	return sumOfAll(s.tallies) + undercharge*int64(s.imported.Len()+s.usedJWTs.Len()) + s.Unbudgeted()
}

// Unbudgeted returns the part of Size that belongs to no team, such as built-in accounts' tokens, users and roles.
func (s *State) Unbudgeted() int64 {
	return s.unbudgeted + sumOfAll(s.users) + sumOfAll(s.roles) + sumOfAll(s.privileges) + sumOfAll(s.people) +
		sumOfAll(s.issuers) + sumOfAll(s.replacementPairs)
}

func sumOfAll[T keyed](t *tree[T]) int64 {
	if t == nil {
		return 0
	}
	return t.sum
}

// undercharge is how many bytes an imported key or a receipt takes beyond its charge. Each is several small objects,
// which fragment the heap. Charges are part of the format, so they cannot be corrected.
const undercharge = 96

// recordOverhead is for the fixed fields of a record that has no charge, in bytes.
const recordOverhead = 512

// amountOf returns what a record adds to the sums of its tree. A record that has a charge adds nothing, because the
// tallies count it. The sums of the service tokens are no part of Size: they count the tokens that Originals reads.
func amountOf[T keyed](record T) int64 {
	switch r := any(record).(type) {
	case tally:
		return r.bytes
	case PackedToken:
		if r.mayHaveNativeSecret() {
			return 1
		}
	case *User:
		return int64(r.Size())
	case *Role:
		return int64(recordOverhead + len(r.Name) + Fields{JSON: r.Descriptor}.bytes())
	case *ApplicationPrivilege:
		return int64(recordOverhead + len(r.Application) + len(r.Name) + listBytes(r.Actions, stringOverhead) + 2*len(r.Metadata))
	case *Person:
		return int64(r.size())
	case *Issuer:
		return int64(r.size())
	case *ReplacementPair:
		return int64(receiptOverhead + len(r.ID) + len(r.Sealed))
	}
	return 0
}

// Size is the user's part of State.Size. It counts the metadata twice, because a restore needs that much for a large record.
func (u *User) Size() int {
	size := recordOverhead + len(u.Name) + listBytes(u.Roles, stringOverhead) + 2*len(u.Metadata) + u.Writers.bytes()
	for _, text := range []*string{u.FullName, u.Email} {
		if text != nil {
			size += len(*text)
		}
	}
	return size
}

func (p *Person) size() int {
	size := recordOverhead + len(p.Claims.Issuer) + len(p.Claims.Subject) + listBytes(p.Names(), stringOverhead) + listBytes(p.Claims.Groups, stringOverhead)
	for name, value := range p.Claims.Other {
		size += 2*stringOverhead + len(name) + len(value)
	}
	return size
}

// size counts each key twice, because a node also holds the parsed key.
func (i *Issuer) size() int {
	size := recordOverhead + len(i.URL) + len(i.CA) + i.Added.bytes()
	for _, key := range i.Keys {
		size += objectOverhead + 2*len(key.JWK)
	}
	return size
}
