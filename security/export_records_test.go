package security

import "context"

// SetDefaultIssuer stands for a restart with different settings.
func (s *recordsService) SetDefaultIssuer(issuer string) { s.defaultIssuer = issuer }

// NameCluster does what the first trust does to the setting oauth.issuer.
func (s *recordsService) NameCluster(ctx context.Context) error {
	return nameCluster(ctx, &change{s: s, target: live{s}, perm: s.core.AsNode()}, s.core.state.Current())
}
