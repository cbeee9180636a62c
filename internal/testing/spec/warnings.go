package spec

import (
	"slices"
	"time"
)

// A Loss is a guard or a node that has vanished, or is partitioned. Only a Loss justifies a warning.
type Loss struct {
	Service string // of a guard; empty for a node
	Lost    time.Time
	Noticed time.Time // later than Lost if the node that had to record it was down, or had no majority
	Found   time.Time // zero until it has been reconnected, or declared dead
	// Cluster is set if a recovery or a restore has replaced the cluster. Its guards may run by rules and outage
	// times that nobody knows, so any revocation may warn about "*" for a day, and about a service for its outage time.
	Cluster bool
}

// Subject says whose access a change can take away. The zero Subject is anybody's.
type Subject struct {
	Account string // only this account's
	Service string // only that to this service
	Nobody  bool
}

// Justifies reports whether the loss is a reason for a change to warn about a service, or about "*". So one
// team's lost guard makes another team's revocation warn only if a rule and a role have admitted the
// account. Jeton remembers those for a day, which is longer than a run of the estate.
func (h *History) Justifies(l Loss, warned string, about Subject, now time.Time) bool {
	if about.Nobody || !l.Found.IsZero() && now.After(l.Found) {
		return false
	}
	if l.Cluster && warned == "*" {
		return true
	}
	var roles []string
	for _, c := range h.changes {
		roles = append(roles, c.after.Accounts[about.Account].Roles...)
	}
	for _, c := range h.changes {
		for name, service := range c.after.Services {
			outage := h.longestOutage(name, l.Lost.Add(-3*lease))
			switch {
			case l.Service != "" && l.Service != name, warned != "*" && warned != name, about.Service != "" && about.Service != name:
			case outage == 0 || now.After(l.Noticed.Add(outage+3*lease)):
			case l.Cluster || about.Account == "" || about.Account == name || service.couldAdmit(about.Account, roles):
				return true
			}
		}
	}
	return false
}

// couldAdmit reports whether a rule names the account, or names only roles and one of these.
func (service Service) couldAdmit(account string, roles []string) bool {
	for _, rule := range service.Rules {
		if matchesAccount(rule.Accounts, account) || len(rule.Accounts) == 0 && slices.ContainsFunc(rule.Roles, func(role string) bool { return slices.Contains(roles, role) }) {
			return true
		}
	}
	return false
}
