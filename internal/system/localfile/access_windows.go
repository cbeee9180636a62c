package localfile

import "io/fs"

// CheckReadPermission returns nil, because access lists are not examined.
func CheckReadPermission(string) error { return nil }

// CheckWritePermission returns nil, because access lists are not examined.
func CheckWritePermission(string) error { return nil }

// CheckOwned returns nil, because MkdirPrivate needs no ownership.
func CheckOwned(string) error { return nil }

// OwnerAndSelf returns no names.
func OwnerAndSelf(fs.FileInfo) (owner, self string) { return "", "" }
