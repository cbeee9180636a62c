package cli

import (
	"cmp"
	"regexp"
	"strings"
)

// unauthorizedAction matches Elasticsearch's sentence for a 403, which nodes of every release send.
var unauthorizedAction = regexp.MustCompile(`^action \[\S+\] is unauthorized for (?:user|service account) \[(.+?)\]` +
	`( with effective roles \[(.*?)\])?(?: \(assigned roles \[(.*?)\] were not found\))?` +
	`, (?:because (.+)|this action is granted by the cluster privileges \[(.+)\])$`)

// Denial rewords the reason of a 403, so that it says who lacks what. It returns other reasons unchanged.
func Denial(reason string) string {
	match := unauthorizedAction.FindStringSubmatch(reason)
	if match == nil {
		return reason
	}
	who, listsRoles, roles, undefined, because := match[1], match[2] != "", cmp.Or(match[3], "none"), match[4], match[5]
	if undefined != "" {
		roles += "; undefined roles: " + undefined
	}
	if listsRoles {
		who += " (roles: " + roles + ")"
	}
	if because != "" {
		if listsRoles && !strings.Contains(because, "administrator") {
			because += "; ask an administrator"
		}
		return who + " may not do this, because " + because
	}
	privileges := strings.ReplaceAll(strings.TrimSuffix(match[6], ",all"), ",", " or ")
	if privileges == "manage" { // a team's role has --manage, which is a different thing
		privileges += ", which managing a namespace does not give"
	}
	return who + " lacks the cluster privilege " + privileges + ": ask an administrator to run this command or to grant the privilege, or use other credentials"
}
