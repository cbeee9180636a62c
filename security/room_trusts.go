package security

// trustsService has the operations on issuers and trusts, apart from putting and deleting them.
type trustsService struct {
	core          *Core
	defaultIssuer string
}

// newTrustsService returns a trustsService. defaultIssuer is as in package records.
func newTrustsService(core *Core, defaultIssuer string) *trustsService {
	return &trustsService{core: core, defaultIssuer: defaultIssuer}
}
