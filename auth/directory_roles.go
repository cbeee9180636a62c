package auth

import (
	"maps"
	"sync"

	"jeton/fsm"
	"jeton/model/account"
)

// This file parses each replicated role once.

// roleCache caches parsed roles by the address of their record. Records never change, so
// the cache is never outdated. It has room for every role that exists.
type roleCache struct {
	mu    sync.RWMutex
	known map[*fsm.Role]*account.Descriptor
	// bytes is the size of the cached records, and liveBytes was that size after the last sweep.
	bytes, liveBytes int
}

// spareRoles is how many records the cache may hold beyond twice the number of roles. It then
// drops those that were replaced or deleted, which it would keep from being garbage-collected.
const spareRoles = 64

// spareBytes is how much the cache may hold beyond twice its liveBytes, because a single role can have 1 MiB.
const spareBytes = 1 << 20

// Descriptor returns the parsed form of a role of the state.
func (c *roleCache) Descriptor(state *fsm.State, r *fsm.Role) (*account.Descriptor, bool) {
	c.mu.RLock()
	d, ok := c.known[r]
	c.mu.RUnlock()
	if ok {
		return d, true
	}
	parsed, err := account.ParseDescriptor(nil, r.Descriptor)
	if err != nil {
		return nil, false // written by a newer release; it grants nothing here
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.known == nil {
		c.known = map[*fsm.Role]*account.Descriptor{}
	}
	if len(c.known) >= 2*state.RoleList().Len()+spareRoles || c.bytes >= 2*c.liveBytes+spareBytes {
		c.liveBytes = 0
		maps.DeleteFunc(c.known, func(cached *fsm.Role, _ *account.Descriptor) bool {
			current, _ := state.Role(cached.Name)
			if current == cached {
				c.liveBytes += len(cached.Descriptor)
			}
			return current != cached
		})
		c.bytes = c.liveBytes
	}
	c.known[r] = &parsed
	c.bytes += len(r.Descriptor)
	return &parsed, true
}
