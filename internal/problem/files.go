package problem

// The kinds for files that an operator has made unusable.
var (
	FileInvalid    = Kind{"file_invalid", Warning, "NODE has an invalid file"}
	RestartBlocked = Kind{"restart_blocked", Critical, "NODE cannot start again"}
)
