//go:build !unix

package clientport

import "math"

// maxOpenFiles is how many files this process may open.
func maxOpenFiles() int { return math.MaxInt32 }
