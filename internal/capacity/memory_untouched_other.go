//go:build !linux

package capacity

// release does nothing: only Linux has a call that makes the pages zero and free at once.
func release([]byte) {}
