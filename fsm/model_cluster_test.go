package fsm

import (
	"maps"
	"slices"

	"pgregory.net/rapid"
)

func (m *model) applyCA(c Command) Code {
	r := &m.rotation
	switch c := c.(type) {
	case *BeginCARotation:
		if m.ca == nil {
			return NotFound
		}
		if c.CA.Certificate == m.ca.Certificate {
			return Unchanged
		}
		if r.Next != nil || r.Previous != "" {
			if r.Fingerprint == c.Fingerprint {
				return Unchanged
			}
			return Exists
		}
		m.rotation = CARotation{m.index, c.Fingerprint, &c.CA, c.Held, ""}
		for _, member := range m.members {
			if member.Key != "" { // the first release kept them, and recorded no keys
				maps.DeleteFunc(m.joinTokens, func(_ string, t JoinToken) bool { return t.UsedBy == "" })
			}
		}
	case *ReleaseCARotation:
		if c.Fingerprint != r.Fingerprint {
			return Changed
		}
		if !r.Held {
			return Unchanged
		}
		r.Held = false
	case *SwitchCA:
		if c.Fingerprint != r.Fingerprint || r.Held {
			return Changed
		}
		if r.Next == nil {
			return Unchanged
		}
		previous := m.ca.Certificate
		m.ca = r.Next
		m.rotation = CARotation{m.index, c.Fingerprint, nil, false, previous}
	case *FinishCARotation:
		if c.Fingerprint != r.Fingerprint || r.Next != nil {
			return Changed
		}
		if r.Previous == "" {
			return Unchanged
		}
		m.rotation = CARotation{m.index, c.Fingerprint, nil, false, ""}
	}
	return OK
}

// anyCACommand draws from two CAs, so that steps often name the current rotation.
func anyCACommand() *rapid.Generator[Command] {
	return rapid.Custom(func(t *rapid.T) Command {
		name := rapid.SampledFrom([]string{"b", "c"}).Draw(t, "ca")
		switch rapid.IntRange(0, 4).Draw(t, "command") {
		case 0, 1:
			return &BeginCARotation{CA: nextCA(name), Fingerprint: name, Held: rapid.Bool().Draw(t, "held")}
		case 2:
			return &ReleaseCARotation{Fingerprint: name}
		case 3:
			return &SwitchCA{Fingerprint: name}
		default:
			return &FinishCARotation{Fingerprint: name}
		}
	})
}

func (m *model) raise(c *RaiseLevel) Code {
	if c.Level <= max(1, m.level) {
		return Unchanged
	}
	for id := range m.members {
		if !slices.Contains(c.Members, id) {
			return Changed
		}
	}
	m.level = c.Level
	return OK
}

func (m *model) recover(c *RecoverCluster) Code {
	if m.cluster == nil || m.cluster.UUID == c.UUID {
		return NotFound
	}
	m.cluster = &Cluster{UUID: c.UUID, Name: m.cluster.Name, Lineage: append(slices.Clone(m.cluster.Lineage), m.cluster.UUID)}
	for _, id := range c.Retired {
		m.removed[id] = true
		delete(m.replicas, id)
		delete(m.members, id)
	}
	for id := range m.members {
		m.removed[id] = true
		delete(m.replicas, id)
	}
	m.members = map[string]Member{c.Member.ID: c.Member}
	for id := range m.removed {
		delete(m.replicas, id)
	}
	m.joinTokens = map[string]JoinToken{}
	if c.Outstanding < m.settings.Outstanding {
		m.settings.Outstanding = c.Outstanding
	}
	m.level = max(1, m.level, c.Level)
	return OK
}

func (m *model) setVoting(c *SetMemberVoting) Code {
	_, there := m.members[c.ID]
	switch {
	case m.removed[c.ID]:
		return Removed
	case !there:
		return NotFound
	case m.replicas[c.ID] != c.Voting:
		return Unchanged
	case c.Voting:
		delete(m.replicas, c.ID)
	default:
		m.replicas[c.ID] = true
	}
	return OK
}

func (m *model) putAutopilot(c *PutAutopilotSettings) Code {
	code := Unchanged
	if c.Settings != nil {
		if code = m.applySettings(c.Settings); code == Changed {
			return Changed
		}
	}
	previous := m.autopilot
	a := &m.autopilot
	if c.CleanupDeadServers != nil {
		a.CleanupDeadServers = *c.CleanupDeadServers
	}
	for field, value := range map[*int64]*int64{
		&a.DeadServerThreshold: c.DeadServerThreshold, &a.LastContact: c.LastContact, &a.Stabilization: c.Stabilization,
		&a.MaxTrailingLogs: c.MaxTrailingLogs, &a.MinQuorum: c.MinQuorum,
	} {
		if value != nil {
			*field = *value
		}
	}
	if m.autopilot != previous {
		return OK
	}
	return code
}

func (m *model) applySettings(c Command) Code {
	s := m.settings
	switch c := c.(type) {
	case *PutSettings:
		if c.Was != s.Version {
			return Changed
		}
		differs := c.Consistency != nil && *c.Consistency != s.Consistency ||
			c.Lease != nil && *c.Lease != s.Lease || c.MaxAge != nil && *c.MaxAge != s.MaxAge
		if !differs {
			return Unchanged
		}
		if c.Consistency != nil {
			m.settings.Consistency = *c.Consistency
		}
		if c.Lease != nil {
			m.settings.Lease = *c.Lease
		}
		if c.MaxAge != nil {
			m.settings.MaxAge = *c.MaxAge
		}
		if c.Outstanding > s.Outstanding {
			m.settings.Outstanding = c.Outstanding
		}
		m.settings.Version = m.index
	case *SettleSettings:
		if c.Version != s.Version {
			return Changed
		}
		if s.Outstanding == 0 {
			return Unchanged
		}
		m.settings.Outstanding = 0
	}
	return OK
}
