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
func (m *Mutex) Lock() { m.slot() <- struct{}{} }

// TryLock takes the lock if nobody holds it, and reports whether it did.
func (m *Mutex) TryLock() bool {
	select {
	case m.slot() <- struct{}{}:
		return true
	default:
		return false
	}
}

func (m *Mutex) slot() chan<- struct{} {
	m.prepare.Do(func() { m.held = make(chan struct{}, 1) })
	return m.held
}

// Unlock releases the lock, which must be held.
func (m *Mutex) Unlock() { <-m.held }
