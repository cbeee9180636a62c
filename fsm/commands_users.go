package fsm

import "cmp"

// PutUser adds or replaces a user. If it has no password, the user must exist and keeps
// the present one.
type PutUser struct {
	User User `json:"user"` // ID and Creator are ignored if the user exists
	// By is added to the Writers if the password of an existing user changes.
	By Creator   `json:"by,omitzero"`
	If Condition `json:"if,omitempty"`
}

func (c *PutUser) apply(next *State) Code {
	known, there := next.User(c.User.Name)
	if !holds(c.If, known) {
		return PreconditionFailed
	}
	user, code := c.User, OK
	if there {
		code, user.ID, user.Creator, user.Writers = Replaced, known.ID, known.Creator, known.Writers
		chosen := cmp.Or(user.Password, known.Password)
		user.Password = known.Password
		user.setPassword(chosen, c.By)
	} else if user.Password == "" {
		return NotFound
	}
	next.users = put(next.users, &user)
	return code
}

// DeleteUser removes a user.
type DeleteUser struct {
	Name string `json:"name"`
}

func (c *DeleteUser) apply(next *State) Code {
	if _, there := next.User(c.Name); !there {
		return NotFound
	}
	next.users = remove(next.users, c.Name)
	return OK
}

// SetPassword changes a user's password.
type SetPassword struct {
	Name     string    `json:"name"`
	Password Sensitive `json:"password"` // hash
	// Previous, if set, is the hash that the user must still have: the caller was allowed
	// to change the password only because it knew the old one.
	Previous Sensitive `json:"former,omitempty"`
	// NewID, if set, is the id of the record that is created if there is none: a reserved
	// user has no record before its first change.
	NewID string `json:"new_id,omitempty"`
	// By is added to the Writers.
	By Creator `json:"by,omitzero"`
}

func (c *SetPassword) apply(next *State) Code {
	if c.Previous != "" {
		u, there := next.User(c.Name)
		switch {
		case there && u.Password == c.Password:
			return OK // applied before, by a proposal whose outcome was dropped
		case !there || u.Password != c.Previous:
			return NotFound
		}
	}
	return changeUser(next, c.Name, c.NewID, func(u *User) { u.setPassword(c.Password, c.By) })
}

func (u *User) setPassword(hash Sensitive, by Creator) {
	if hash != u.Password {
		u.Password, u.Writers = hash, u.Writers.with(by, u.Creator)
	}
}

// SetUserEnabled enables or disables a user.
type SetUserEnabled struct {
	Name    string `json:"name"`
	Enabled bool   `json:"enabled"`
	NewID   string `json:"new_id,omitempty"` // as in SetPassword
}

func (c *SetUserEnabled) apply(next *State) Code {
	return changeUser(next, c.Name, c.NewID, func(u *User) { u.Disabled = !c.Enabled })
}

func changeUser(next *State, name, newID string, change func(*User)) Code {
	user := User{Name: name, ID: newID}
	if known, there := next.User(name); there {
		user = *known
	} else if newID == "" {
		return NotFound
	}
	change(&user)
	next.users = put(next.users, &user)
	return OK
}
