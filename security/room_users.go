package security

// usersService has the operations on users, roles and application privileges.
type usersService struct {
	core *Core
}

// newUsersService returns a usersService.
func newUsersService(core *Core) *usersService {
	return &usersService{core: core}
}
