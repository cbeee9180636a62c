package security

import "jeton/model/person"

// Reason returns the code of the refusal.
func (e *SignInError) Reason() string { return e.reason }

// SetProvider stands for a restart with different settings.
func (s *ssoService) SetProvider(provider person.Provider) { s.provider = provider }
