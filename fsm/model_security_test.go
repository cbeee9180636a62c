package fsm

import (
	"maps"
	"slices"
)

func (m *model) applyToken(c Command) Code {
	switch c := c.(type) {
	case *CreateServiceToken:
		key := [2]string{c.Token.Account, c.Token.Name}
		if _, there := m.accounts[c.Token.Account]; c.UserManaged && !there {
			return NotFound
		}
		if _, taken := m.tokens[key]; taken {
			return Exists
		}
		t := c.Token
		t.Tracked = m.level >= PeopleLevel
		m.tokens[key] = t
	case *DeleteServiceToken:
		key := [2]string{c.Account, c.Name}
		t, there := m.tokens[key]
		if !there || (c.ID != "" && c.ID != t.ID) {
			return NotFound
		}
		delete(m.tokens, key)
	case *RotateServiceToken:
		key := [2]string{c.Account, c.Name}
		t, there := m.tokens[key]
		if !there || c.ID != t.ID {
			return NotFound
		}
		if t.Hash == c.Hash {
			return OK
		}
		t.Previous = &PreviousSecret{Hash: t.Hash, Until: c.PreviousUntil}
		if c.PreviousUntil == 0 {
			t.Previous = nil
		}
		t.Hash, t.Tracked = c.Hash, false // these rotations name no recipient
		m.tokens[key] = t
	case *NoteTokenUses:
		for _, u := range c.Uses {
			key := [2]string{u.Account, u.Name}
			if t, there := m.tokens[key]; there && t.ID == u.ID {
				t.LastUsed = max(t.LastUsed, u.At)
				m.tokens[key] = t
			}
		}
	}
	return OK
}

func (m *model) applyUser(c Command) Code {
	switch c := c.(type) {
	case *PutUser:
		previous, there := m.users[c.User.Name]
		if !there && c.User.Password == "" {
			return NotFound
		}
		put := c.User
		if there {
			put.ID = previous.ID
		}
		if put.Password == "" {
			put.Password = previous.Password
		}
		if there {
			put.Writers = writersOf(previous, put.Password, c.By)
		}
		m.users[put.Name] = put
		return putCode(there)
	case *DeleteUser:
		return drop(m.users, c.Name)
	case *SetPassword:
		if u, there := m.users[c.Name]; c.Previous != "" && (!there || u.Password != c.Previous) {
			if there && u.Password == c.Password {
				return OK
			}
			return NotFound
		}
		return m.changeUser(c.Name, c.NewID, func(u *User) { u.Password, u.Writers = c.Password, writersOf(*u, c.Password, c.By) })
	case *SetUserEnabled:
		return m.changeUser(c.Name, c.NewID, func(u *User) { u.Disabled = !c.Enabled })
	}
	return OK
}

// writersOf needs no limit, because few writers are drawn.
func writersOf(u User, password Sensitive, by Creator) (writers Writers) {
	if password == u.Password || by == (Creator{}) {
		return u.Writers
	}
	for _, w := range u.Writers {
		if w != by {
			writers = append(writers, w)
		}
	}
	return append(writers, by)
}

func (m *model) changeUser(name, newID string, change func(*User)) Code {
	u, there := m.users[name]
	if !there && newID == "" {
		return NotFound
	}
	if !there {
		u = User{Name: name, ID: newID}
	}
	change(&u)
	m.users[name] = u
	return OK
}

func (m *model) applyRole(c Command) Code {
	switch c := c.(type) {
	case *PutRole:
		previous, there := m.roles[c.Role.Name]
		m.roles[c.Role.Name] = c.Role
		if there && string(previous.Descriptor) == string(c.Role.Descriptor) {
			return Unchanged
		}
		return putCode(there)
	case *DeleteRole:
		return drop(m.roles, c.Name)
	case *PutApplicationPrivilege:
		key := [2]string{c.Privilege.Application, c.Privilege.Name}
		_, there := m.privileges[key]
		m.privileges[key] = c.Privilege
		return putCode(there)
	case *DeleteApplicationPrivilege:
		return drop(m.privileges, [2]string{c.Application, c.Name})
	}
	return OK
}

func (m *model) applyAccount(c Command) Code {
	hasTokens := func(account string) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(m.tokens)), func(key [2]string) bool { return key[0] == account })
	}
	switch c := c.(type) {
	case *PutServiceAccount:
		previous, there := m.accounts[c.Account.Name]
		if !there && hasTokens(c.Account.Name) {
			return HasTokens
		}
		a := c.Account
		if there && a.CreatedAt == 0 && sameRecord(&previous, &a) {
			return Unchanged
		}
		if there && a.CreatedAt != 0 {
			a.CreatedBy, a.CreatedAt = previous.CreatedBy, previous.CreatedAt
			a.UpdatedBy, a.UpdatedAt = &c.Account.CreatedBy, c.Account.CreatedAt
		}
		m.accounts[a.Name] = a
		return putCode(there)
	case *DeleteServiceAccount:
		if _, there := m.accounts[c.Name]; there && hasTokens(c.Name) && !c.Force {
			return HasTokens
		}
		return drop(m.accounts, c.Name)
	}
	return OK
}

func putCode(there bool) Code {
	if there {
		return Replaced
	}
	return OK
}

func drop[K comparable, V any](records map[K]V, key K) Code {
	if _, there := records[key]; !there {
		return NotFound
	}
	delete(records, key)
	return OK
}
