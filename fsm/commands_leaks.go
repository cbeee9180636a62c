package fsm

import "log/slog"

// RevokePreviousSecret ends the grace period of a rotated token. Its current secret stays valid.
type RevokePreviousSecret struct {
	Account string    `json:"account"`
	Name    string    `json:"name"`
	Hash    Sensitive `json:"hash"` // that the previous secret must have
}

// LogValue implements slog.LogValuer.
func (c RevokePreviousSecret) LogValue() slog.Value { return printed(c) }

func (c *RevokePreviousSecret) apply(next *State) Code {
	t, there := next.ServiceToken(c.Account, c.Name)
	if !there || t.Previous == nil || t.Previous.Hash != c.Hash {
		return NotFound
	}
	ended := *t
	ended.Previous = nil
	next.replaceSecrets(t, &ended)
	return OK
}

// DeleteJoinToken removes a join token. A node that it has admitted stays a member.
type DeleteJoinToken struct {
	ID string `json:"id"`
}

func (c *DeleteJoinToken) apply(next *State) Code {
	if _, there := next.JoinToken(c.ID); !there {
		return NotFound
	}
	next.joinTokens = remove(next.joinTokens, c.ID)
	return OK
}
