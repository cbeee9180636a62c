package sso

// Reason returns the code of the refusal.
func (e *SignInError) Reason() string { return e.reason }
