// Package longlock has a lock that may be held while its holder waits for a timer or for another node.
//
// A goroutine that waits for a sync.Mutex stops the virtual time of testing/synctest, so the holder's
// timer would never fire. One that waits for a channel lets the time pass.
package longlock

import "sync"

// Mutex is used like sync.Mutex. The zero value is unlocked.
type Mutex struct {
	prepare sync.Once
	held    chan struct{}
}

// Lock waits until nobody else holds the lock, and takes it.
func (m *Mutex) Lock() {
	m.prepare.Do(func() { m.held = make(chan struct{}, 1) })
	m.held <- struct{}{}
}

// Unlock releases the lock, which must be held.
func (m *Mutex) Unlock() { <-m.held }
