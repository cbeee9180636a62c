package resource

import (
	"maps"
	"slices"
	"strings"

	"jeton/model/trust"
)

// LostLimits returns a warning for each limit that a change takes from a trust, as when a line of its
// file is missing.
func LostLimits(before, after trust.Trust) (warnings []string) {
	for _, name := range slices.Sorted(maps.Keys(before.Claims)) {
		if strings.Trim(before.Claims[name], "*") != "" && strings.Trim(after.Claims[name], "*") == "" {
			warnings = append(warnings, "the trust is no longer limited by the claim ["+name+"]")
		}
	}
	if before.Roles != nil && after.Roles == nil {
		warnings = append(warnings, "the trust is no longer limited by [roles], so it gives all roles of its account")
	}
	if before.SingleUse && !after.SingleUse {
		warnings = append(warnings, "without [single_use], a stolen JWT can be used again until it expires")
	}
	return warnings
}
