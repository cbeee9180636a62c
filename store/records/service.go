package records

import (
	"cmp"

	"jeton/auth"
	"jeton/model/person"
)

// Config is what a Service needs beside the Core. All fields are optional.
type Config struct {
	// DefaultIssuer, if not "", is what the first trust sets oauth.issuer to if that is not set.
	// It is for a cluster on one machine, which has no public name.
	DefaultIssuer string
	// Provider is the OpenID Connect provider in this node's settings.
	Provider person.Provider
	// Callers is nil if the node protects no services.
	Callers Callers
}

// Service has the operations on records of any kind, and their dry runs.
type Service struct {
	core          *auth.Core
	defaultIssuer string
	provider      person.Provider
	callers       Callers
}

// New returns a Service.
func New(core *auth.Core, c Config) *Service {
	return &Service{core: core, defaultIssuer: c.DefaultIssuer, provider: c.Provider, callers: cmp.Or[Callers](c.Callers, noCallers{})}
}
