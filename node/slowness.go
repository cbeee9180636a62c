package node

import (
	"errors"
	"os"

	"jeton/internal/system/machine"
)

// spareFiles is how many more files a node must be able to open. A node at its limit often has one or two for a moment.
const spareFiles = 4

// spareDescriptors returns an error if this process or its machine has run out of file descriptors.
func spareDescriptors() error {
	for range spareFiles {
		file, err := os.Open(os.DevNull)
		if errors.Is(err, machine.EMFILE) || errors.Is(err, machine.ENFILE) {
			return errors.Unwrap(err) // the path says nothing
		}
		if err == nil {
			defer file.Close()
		}
	}
	return nil
}
