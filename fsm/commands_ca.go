package fsm

// The cluster's CA is replaced in three steps: all nodes trust the next CA; the next CA
// signs; the previous CA is no longer trusted. The leader decides when to take each step.
// The second and third step name the one before them, so a command that is applied twice,
// or too late, changes nothing.

// BeginCARotation adds the next CA and drops all unused join tokens and enrollment strings.
type BeginCARotation struct {
	CA          CA     `json:"ca"`
	Fingerprint string `json:"fingerprint"` // of its certificate
	Held        bool   `json:"held,omitempty"`
}

func (c *BeginCARotation) apply(next *State) Code {
	r := next.CARotation()
	switch {
	case next.ca == nil:
		return NotFound
	case r.UnderWay() && r.Fingerprint == c.Fingerprint, next.ca.Certificate == c.CA.Certificate:
		return Unchanged
	case r.UnderWay():
		return Exists
	}
	next.rotation = &CARotation{Version: next.index, Fingerprint: c.Fingerprint, Next: &c.CA, Held: c.Held}
	if next.ledByFirstRelease() {
		return OK // it kept the join tokens, and its log may admit members by them
	}
	next.dropUnusedEnrollmentStrings()
	// A new node could not use them after the switch, but a thief could.
	for _, t := range all(next.joinTokens) {
		if t.UsedBy == "" {
			next.joinTokens = remove(next.joinTokens, t.ID)
		}
	}
	return OK
}

// ReleaseCARotation lets a held rotation continue.
type ReleaseCARotation struct {
	Fingerprint string `json:"fingerprint"` // of the CA that takes over
}

func (c *ReleaseCARotation) apply(next *State) Code {
	r := next.CARotation()
	switch {
	case r.Fingerprint != c.Fingerprint:
		return Changed
	case !r.Held:
		return Unchanged
	}
	r.Held = false
	next.rotation = &r
	return OK
}

// SwitchCA makes the next CA the one that signs. It drops the previous CA's key; its
// certificate is still trusted.
type SwitchCA struct {
	Fingerprint string `json:"fingerprint"`       // of the CA that takes over
	Version     uint64 `json:"version,omitempty"` // of the rotation until then; 0: any
}

func (c *SwitchCA) apply(next *State) Code {
	r := next.CARotation()
	switch {
	case r.Fingerprint != c.Fingerprint || r.Held || c.Version != 0 && c.Version != r.Version:
		return Changed
	case r.Next == nil:
		return Unchanged
	}
	next.rotation = &CARotation{Version: next.index, Fingerprint: r.Fingerprint, Previous: next.ca.Certificate}
	next.ca = r.Next
	return OK
}

// FinishCARotation ends the trust in the previous CA.
type FinishCARotation struct {
	Fingerprint string `json:"fingerprint"`       // of the CA that has taken over
	Version     uint64 `json:"version,omitempty"` // as SwitchCA's
}

func (c *FinishCARotation) apply(next *State) Code {
	r := next.CARotation()
	switch {
	case r.Fingerprint != c.Fingerprint || r.Next != nil || c.Version != 0 && c.Version != r.Version:
		return Changed
	case r.Previous == "":
		return Unchanged
	}
	next.rotation = &CARotation{Version: next.index, Fingerprint: r.Fingerprint}
	return OK
}
