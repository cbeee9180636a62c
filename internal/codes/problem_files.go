package codes

// The kinds for files that an operator has made unusable.
var (
	ProblemFileInvalid    = ProblemKind{"file_invalid", Warning, "NODE has an invalid file"}
	ProblemRestartBlocked = ProblemKind{"restart_blocked", Critical, "NODE cannot start again"}
)
