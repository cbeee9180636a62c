//go:build !linux

package localfile

// checkPinned does nothing, because only Linux commonly mounts single files.
func checkPinned(_, _ string) error { return nil }
