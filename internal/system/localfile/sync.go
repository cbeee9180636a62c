package localfile

// SyncDir makes created, renamed and removed files of a directory survive a power cut, if the
// system supports it.
func SyncDir(dir string) error { return syncDir(dir) }
