package security

import (
	"context"
	"maps"

	"jeton/auth/jwt"
	"jeton/auth/slowhash"
	"jeton/model/person"
	"jeton/protect/lending"
)

// ServiceConfig is what a Service needs.
type ServiceConfig struct {
	Config
	ServesTLS     bool
	DefaultIssuer string
	Provider      person.Provider
	Lending       lending.Node
}

// Service has the operations of all features.
type Service struct {
	*Core
	*authService
	*tokensService
	*oauthServer
	*usersService
	*recordsService
	*trustsService
	*ssoService
	*protectLocal
	*purgeJob
	*auditSearch
}

// New connects the features.
func New(c ServiceConfig) (*Service, error) {
	core, err := newCore(c.Config)
	if err != nil {
		return nil, err
	}
	protection := newProtect(core, protectConfig{Lending: c.Lending, Memory: c.Memory})
	searcher, _ := c.Auditor.(AuditSearcher)
	return &Service{
		core, core.service, newTokensService(core, c.ServesTLS), newOAuthServer(core, protection), newUsersService(core),
		newRecordsService(core, recordsConfig{DefaultIssuer: c.DefaultIssuer, Provider: c.Provider, Callers: protection}),
		newTrustsService(core, c.DefaultIssuer), newSsoService(core, c.Provider), protection, newPurgeJob(core, protection), &auditSearch{core, searcher, protection},
	}, nil
}

// Topics returns the handlers of requests from other nodes.
func (s *Service) Topics() map[string]func(ctx context.Context, body []byte) ([]byte, error) {
	topics := s.Core.Topics()
	maps.Copy(topics, s.protectLocal.Topics())
	topics[topicAudit] = s.searchLocalAudit
	return topics
}

// KeySource is what KeepKeys needs from the node.
type KeySource = jwt.KeySource

// Directory returns the node's users, accounts and roles.
func (s *Service) Directory() *directory { return s.directory }

// Verifier returns what computes slow hashes.
func (s *Service) Verifier() *slowhash.Verifier { return s.verifier }
