package resource

// Revokes says whose access a change or the deletion of a record can take away at a service: that of accounts,
// access to services, or anybody's. A record that concerns no service has none of them.
func (k *Kind) Revokes(name string) (accounts, services []string, all bool) {
	switch k {
	case Accounts, Trusts:
		return []string{k.Owner(k.Split(name))}, nil, false
	case Services:
		return nil, []string{name}, false
	}
	return nil, nil, k != RoleMappings
}
