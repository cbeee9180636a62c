package security

import (
	"cmp"

	"jeton/model/person"
)

// recordsConfig is what a recordsService needs beside the Core. All fields are optional.
type recordsConfig struct {
	// DefaultIssuer, if not "", is what the first trust sets oauth.issuer to if that is not set.
	// It is for a cluster on one machine, which has no public name.
	DefaultIssuer string
	// Provider is the OpenID Connect provider in this node's settings.
	Provider person.Provider
	// Callers is nil if the node protects no services.
	Callers Callers
}

// recordsService has the operations on records of any kind, and their dry runs.
type recordsService struct {
	core          *Core
	defaultIssuer string
	provider      person.Provider
	callers       Callers
}

// newRecordsService returns a recordsService.
func newRecordsService(core *Core, c recordsConfig) *recordsService {
	return &recordsService{core: core, defaultIssuer: c.DefaultIssuer, provider: c.Provider, callers: cmp.Or[Callers](c.Callers, noCallers{})}
}
