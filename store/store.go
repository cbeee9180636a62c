// Package store is the token store: the operations of Elasticsearch's security API, and Jeton's additions to them.
// Each directory below it is one room, with its own Service:
//
//	tokens   service tokens: creating, rotating, renewing, enrolling, importing, listing and revoking them; leaks
//	oauth    OAuth 2.0 tokens, and the sessions of the console and the command line
//	users    users, passwords, roles and application privileges
//	records  putting and deleting accounts, issuers, trusts, services and role mappings, with dry runs
//	trusts   workload identity: listing issuers and trusts, and explaining a JWT
//	sso      people who sign in through the OpenID Connect provider
//	query    searching and paging, for the other rooms
//	purge    the leader's job that drops expired records
//
// A room issues, lists and revokes credentials. It never verifies one, because package auth does that for every kind.
// The store knows nothing of HTTP, Raft, guards or gateways. It asks about services through [Protection].
package store

import (
	"jeton/auth"
	"jeton/model/person"
	"jeton/store/oauth"
	"jeton/store/purge"
	"jeton/store/records"
	"jeton/store/sso"
	"jeton/store/tokens"
	"jeton/store/trusts"
	"jeton/store/users"
)

// Config is what a Store needs beside the core. All fields are optional.
type Config struct {
	// ServesTLS says that the nodes' addresses begin with https.
	ServesTLS bool
	// DefaultIssuer is as in records.Config.
	DefaultIssuer string
	// Provider is the OpenID Connect provider in this node's settings.
	Provider person.Provider
	// Protection is nil if the node protects no services.
	Protection Protection
}

// Protection is all that the rooms and the purge ask about the services that Jeton protects. Package protect implements it.
type Protection interface {
	oauth.Services
	records.Callers
	purge.Holders
}

// Store has the operations that callers may request. None of them acts as the node.
type Store struct {
	Tokens  *tokens.Service
	OAuth   *oauth.Service
	Users   *users.Service
	Records *records.Service
	Trusts  *trusts.Service
	SSO     *sso.Service
}

// New returns the store of a node.
func New(core *auth.Core, c Config) *Store {
	return &Store{
		Tokens:  tokens.New(core, c.ServesTLS),
		OAuth:   oauth.New(core, c.Protection),
		Users:   users.New(core),
		Records: records.New(core, records.Config{DefaultIssuer: c.DefaultIssuer, Provider: c.Provider, Callers: c.Protection}),
		Trusts:  trusts.New(core, c.DefaultIssuer),
		SSO:     sso.New(core, c.Provider),
	}
}
