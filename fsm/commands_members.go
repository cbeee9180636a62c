package fsm

import "slices"

// CreateJoinToken adds a join token and drops expired ones.
type CreateJoinToken struct {
	Token JoinToken `json:"token"`
	Now   int64     `json:"now"` // Unix milliseconds, by the proposer's clock
}

func (c *CreateJoinToken) apply(next *State) Code {
	if _, taken := get(next.joinTokens, c.Token.ID); taken {
		return Exists
	}
	for _, t := range all(next.joinTokens) {
		if t.Expires <= c.Now {
			next.joinTokens = remove(next.joinTokens, t.ID)
		}
	}
	next.joinTokens = put(next.joinTokens, &c.Token)
	return OK
}

// AdmitMember spends a join token on a node. The same node may use the same token
// again, so that an interrupted join can be repeated. It is recognised by its key,
// because its id is public.
type AdmitMember struct {
	TokenID string `json:"token_id"`
	Now     int64  `json:"now"` // Unix milliseconds, by the proposer's clock
	Member  Member `json:"member"`
	// Replaces is the id of a member that has the same name and is not in Raft's
	// configuration.
	Replaces string `json:"replaces,omitempty"`
}

func (c *AdmitMember) apply(next *State) Code {
	token, there := get(next.joinTokens, c.TokenID)
	switch {
	case next.Removed(c.Member.ID):
		return Removed
	case !there:
		return NotFound
	case token.UsedBy != "" && (token.UsedBy != c.Member.ID || token.UsedKey != c.Member.Key):
		return TokenUsed
	case token.Expires <= c.Now:
		return TokenExpired
	}
	if code := next.admit(&c.Member, c.Replaces, c.Now); code != OK {
		return code
	}
	used := *token
	used.UsedBy, used.UsedKey = c.Member.ID, c.Member.Key
	next.joinTokens = put(next.joinTokens, &used)
	return OK
}

// admit adds the member, unless its name belongs to a member that it does not replace,
// or its id to a node with another key.
func (s *State) admit(m *Member, replaces string, now int64) Code {
	if known, there := s.Member(m.ID); there && known.Key != "" && known.Key != m.Key {
		return Exists
	}
	holder, taken := s.MemberByName(m.Name)
	switch {
	case taken && holder.ID == replaces:
		s.members = remove(s.members, holder.ID)
		s.replicas = remove(s.replicas, holder.ID)
		s.repairs = remove(s.repairs, holder.ID)
		s.tenures = remove(s.tenures, holder.ID)
	case taken && holder.ID != m.ID:
		return NameTaken
	}
	s.beginTenure(m.ID, now)
	s.members = put(s.members, m)
	return OK
}

// AdmitSeededMember admits a node that has proven to a member that it knows the join
// secret. The secret itself is not part of the state.
type AdmitSeededMember struct {
	Member Member `json:"member"`
	// Replaces is as AdmitMember's.
	Replaces string `json:"replaces,omitempty"`
	// Now is in Unix milliseconds, by the proposer's clock. It needs TenureLevel.
	Now int64 `json:"now,omitempty"`
}

func (c *AdmitSeededMember) apply(next *State) Code {
	if next.Removed(c.Member.ID) {
		return Removed
	}
	return next.admit(&c.Member, c.Replaces, c.Now)
}

// UpdateMember changes a member's name and addresses. It sets the member's key only if
// there is none yet.
type UpdateMember struct {
	Member Member `json:"member"`
}

func (c *UpdateMember) apply(next *State) Code {
	if next.Removed(c.Member.ID) {
		return Removed
	}
	known, there := get(next.members, c.Member.ID)
	if !there {
		return NotFound
	}
	if holder, taken := next.MemberByName(c.Member.Name); taken && holder.ID != c.Member.ID {
		return NameTaken
	}
	updated := c.Member
	if known.Key != "" {
		updated.Key = known.Key
	}
	next.members = put(next.members, &updated)
	return OK
}

// RemoveMember retires a member's id for good.
type RemoveMember struct {
	ID string `json:"id"`
	// Now is in Unix milliseconds, by the proposer's clock. It needs TenureLevel.
	Now int64 `json:"now,omitempty"`
}

func (c *RemoveMember) apply(next *State) Code {
	if next.Removed(c.ID) {
		return NotFound
	}
	next.endTenure(c.ID, c.Now)
	next.retire(c.ID)
	return OK
}

// retire removes the member, if there is one, and its id can never be used again.
func (s *State) retire(id string) {
	s.keepNodeName(id)
	s.members = remove(s.members, id)
	s.replicas = remove(s.replicas, id)
	s.repairs = remove(s.repairs, id)
	s.removed = put(s.removed, new(memberID(id)))
}

// SetMemberVoting records whether a member is meant to vote. A member that is not is a
// read replica, also after its addresses have changed.
type SetMemberVoting struct {
	ID     string `json:"id"`
	Voting bool   `json:"voting"`
}

func (c *SetMemberVoting) apply(next *State) Code {
	if next.Removed(c.ID) {
		return Removed
	}
	if _, there := get(next.members, c.ID); !there {
		return NotFound
	}
	if next.Replica(c.ID) == !c.Voting {
		return Unchanged
	}
	if c.Voting {
		next.replicas = remove(next.replicas, c.ID)
		return OK
	}
	next.replicas = put(next.replicas, new(memberID(c.ID)))
	return OK
}

// RecoverCluster turns the state on a surviving node's disk into that of a new cluster,
// whose only member is the survivor under a new id. It is never proposed: `jeton node
// recover` applies it after the last entry on the disk and saves the result as a snapshot.
type RecoverCluster struct {
	UUID   string `json:"uuid"`   // of the new cluster
	Member Member `json:"member"` // the survivor, by its new id
	// Retired are the ids of Raft's configuration.
	Retired []string `json:"retired"`
	Level   int      `json:"level"` // the new cluster has at least this level
	// Outstanding is the part of Settings.Outstanding, in milliseconds, that was not waited
	// for before the disk was changed.
	Outstanding int64 `json:"outstanding,omitempty"`
	// Now is when the previous cluster's nodes had stopped, in Unix milliseconds. It needs WithdrawalsLevel.
	Now int64 `json:"now,omitempty"`
}

func (c *RecoverCluster) apply(next *State) Code {
	if next.cluster == nil || next.cluster.UUID == c.UUID {
		return NotFound
	}
	cluster := *next.cluster
	cluster.Lineage, cluster.UUID = append(slices.Clone(cluster.Lineage), cluster.UUID), c.UUID
	next.cluster = &cluster
	for _, m := range all(next.members) {
		if m.Name != c.Member.Name { // the survivor keeps its audit log
			next.endTenure(m.ID, c.Now)
		}
	}
	for _, id := range c.Retired {
		next.retire(id)
	}
	for _, m := range all(next.members) {
		next.retire(m.ID)
	}
	next.members = put(next.members, &c.Member)
	next.joinTokens = nil
	if next.settings != nil {
		settings := *next.settings
		settings.Outstanding = min(settings.Outstanding, c.Outstanding)
		next.settings = &settings
	}
	if c.Now != 0 {
		next.distrustOutages(c.Now)
	}
	next.level = max(next.Level(), c.Level)
	next.keepAllOriginals()
	return OK
}
