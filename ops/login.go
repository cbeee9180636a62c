package ops

import "jeton/auth"

// LoginInfo returns the cluster's UUID. It takes no identity, because a command must recognize the cluster before it
// sends its token.
func (s *Service) LoginInfo() (clusterUUID string, err error) {
	state := s.state.Current()
	if state.Cluster() == nil {
		return "", auth.ErrNoLeader
	}
	return state.Cluster().UUID, nil
}

// PreviousUUIDs returns the UUIDs of the clusters from which this cluster was recovered or restored.
func (s *Service) PreviousUUIDs() []string { return s.state.Current().Lineage() }
