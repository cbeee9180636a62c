package tokens

import (
	"context"
	"slices"

	"jeton/auth"
	"jeton/model/account"
)

// Addresses returns the cluster's UUID, and the HTTP addresses that its members publish. Enrolled machines follow
// the nodes with it, so it needs no privilege.
func (s *Service) Addresses(ctx context.Context, who auth.Identity) (clusterUUID string, addresses []string, err error) {
	if !s.isQuietPoll(who) {
		if err := s.core.Authorize(ctx, who, account.ActionAuthenticate); err != nil {
			return "", nil, err
		}
	}
	state, err := s.core.Fresh(ctx) // a partitioned node must not make a machine drop the new members
	if err != nil {
		return "", nil, err
	}
	if state.Cluster() == nil {
		return "", nil, auth.ErrNoLeader
	}
	for m := range state.Members() {
		addresses = append(addresses, m.HTTPAddress)
	}
	slices.Sort(addresses)
	return state.Cluster().UUID, slices.Compact(addresses), nil
}
