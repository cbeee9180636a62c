// Package exit has the exit codes that scripts rely on. Tests use these constants and not the
// program's, so that a changed code fails a test.
package exit

// The codes from 64 on are those of sysexits.h.
const (
	OK     = 0
	Failed = 1
	Drift  = 2
	Usage  = 64
	Data   = 65
	IO     = 74
	Config = 78
)

// These need --detailed-exit-codes.
const (
	NotFound    = 3
	Denied      = 4
	Conflict    = 5
	Unavailable = 6
	Uncertain   = 7
	No          = 8
)
