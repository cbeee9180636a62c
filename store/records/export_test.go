package records

import "context"

// NameCluster does what the first trust does to the setting oauth.issuer.
func (s *Service) NameCluster(ctx context.Context) error {
	return nameCluster(ctx, &change{s: s, target: live{s}, perm: s.core.AsNode()}, s.core.State.Current())
}

var ErrTooManyIssuers = errTooManyIssuers
