package cli

// MemberState returns a member's state as tables show it. Findings call a node that is down unreachable, so tables do
// too. JSON keeps the API's value, which programs rely on.
func MemberState(state string) string {
	if state == "silent" {
		return "unreachable"
	}
	return state
}
