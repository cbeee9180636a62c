package localfile

import "os"

// share does nothing: a new file inherits the access list of its directory.
func share(*os.File, string) (warnings []string, err error) { return nil, nil }

// syncDir does nothing: Windows cannot sync directories, and orders the rename itself.
func syncDir(string) error { return nil }

// keepOwner does nothing, for the same reason as share.
func keepOwner(*os.File, os.FileInfo) error { return nil }
