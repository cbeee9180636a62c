package auth

import "strings"

// GatewayRequirement is what a gateway requires of a caller. All conditions must hold;
// without any, nobody passes.
type GatewayRequirement struct {
	Conditions []GatewayCondition
	// Users also admits users. Otherwise only service accounts pass, so that the password
	// of an administrator never opens a service.
	Users bool
	// Audience names the service behind the gateway. An access token that is bound to services
	// passes only if this is one of them. Other credentials pass whatever it is.
	Audience string
}

// GatewayCondition holds if one of its values does.
type GatewayCondition struct {
	Kind   GatewayConditionKind
	Values []string
}

// GatewayConditionKind says what the values of a condition are.
type GatewayConditionKind string

// The kinds of conditions, as gateways write them.
const (
	RequireAccount   GatewayConditionKind = "account"   // NAMESPACE/SERVICE; * matches any text
	RequireRole      GatewayConditionKind = "role"      // a role that exists
	RequirePrivilege GatewayConditionKind = "privilege" // APPLICATION:PRIVILEGE, on all resources
)

// String returns the condition as gateways write it.
func (c GatewayCondition) String() string { return string(c.Kind) + "=" + strings.Join(c.Values, ",") }

// UnmetServiceAccount is PermissionError.Unmet for a user that a gateway does not admit.
const UnmetServiceAccount = "a service account"
