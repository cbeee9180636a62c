package fsm

import "log/slog"

// RootsLevel is the feature level of automatic TLS.
const RootsLevel = 15

// RootSecret returns the secret from which nodes derive the root certificate of each service, or "" before it is
// first needed. Backups leave it out, because whoever has the secret can pose as any service.
func (s *State) RootSecret() Sensitive {
	if s.rootSecret == nil {
		return ""
	}
	return *s.rootSecret
}

// CreateRootSecret stores the first RootSecret. Several nodes may propose a secret at once, and the first wins.
type CreateRootSecret struct {
	Secret Sensitive `json:"secret"`
}

// LogValue implements slog.LogValuer.
func (c CreateRootSecret) LogValue() slog.Value { return printed(c) }

func (c *CreateRootSecret) apply(next *State) Code {
	if next.RootSecret() != "" {
		return Exists
	}
	next.rootSecret = &c.Secret
	return OK
}

// RotateRootSecret replaces the RootSecret, and with it the roots of all services.
type RotateRootSecret struct {
	Secret Sensitive `json:"secret"`
}

// LogValue implements slog.LogValuer.
func (c RotateRootSecret) LogValue() slog.Value { return printed(c) }

func (c *RotateRootSecret) apply(next *State) Code {
	if next.RootSecret() == c.Secret {
		return Unchanged
	}
	next.rootSecret = &c.Secret
	return OK
}
