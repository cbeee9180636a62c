package localfile

// ActAsOwner does nothing: a new file inherits the access list of its directory.
func ActAsOwner(string) error { return nil }
