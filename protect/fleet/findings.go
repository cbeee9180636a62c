package fleet

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"jeton/model/remedy"
)

const (
	// maxNamed bounds the instances in one finding, and maxOfNamespace the findings about one namespace.
	maxNamed, maxOfNamespace = 10, 10

	forgetCommand, listCommand = "jeton fleet forget", "jeton fleet list"

	ifDead = "if that process is dead, even if you have started a new one, declare that with"
)

// FindingsOf says what to do about a list. Instances of one account that have the same trouble share a finding.
func FindingsOf(list List, now time.Time) []Finding {
	type trouble struct{ account, service, kind, what string }
	var order []trouble
	groups := map[trouble][]Instance{}
	var behind, outdated []Instance
	for _, i := range list.Instances {
		for _, what := range troublesOf(i) {
			t := trouble{i.Account, i.Service, i.Kind, what}
			if what == NotRenewing {
				t.service = ""
			}
			if groups[t] == nil {
				order = append(order, t)
			}
			groups[t] = append(groups[t], i)
		}
		switch {
		case i.State != Connected && !i.LastGuard:
		case i.Trusts == TrustsPrevious:
			outdated = append(outdated, i)
		case i.Trusts == TrustsCurrent && list.NextCA != "" && !i.LastGuard:
			behind = append(behind, i)
		}
	}
	all, count := []Finding{}, map[string]int{}
	for _, t := range order {
		namespace := namespaceOf(t.account)
		switch count[namespace]++; {
		case count[namespace] <= maxOfNamespace || namespace == "":
			f := findingAbout(t.what, groups[t], list.MissingNodes, now)
			if t.kind == Guard {
				f.Service = groups[t][0].Service
			}
			all = append(all, f)
		case count[namespace] == maxOfNamespace+1:
			all = append(all, Finding{Code: "fleet_more", Cause: "further guards or proxies of " + namespace + " need attention", Advice: "see", Remedy: command(listCommand, namespace+"/*")})
		}
	}
	all = append(all, lacking("the cluster's CA, and cannot connect again", "an enrolled machine needs a string from `jeton token rotate --enroll`", outdated)...)
	all = append(all, lacking("the next CA, and will fail after the switch", "an enrolled machine fetches that CA within five minutes, or logs why it cannot", behind)...)
	for i, f := range all {
		parts := slices.DeleteFunc([]string{f.Cause, f.Advice, f.Dismissal}, func(part string) bool { return part == "" })
		all[i].Text, all[i].Dismisses = strings.Join(parts, "; "), f.Dismissal != ""
	}
	return all
}

func lacking(what, ifEnrolled string, instances []Instance) []Finding {
	if instances == nil {
		return nil
	}
	return []Finding{{Code: "lacks_ca", Title: "guards or proxies lack a CA", Cause: "guards and proxies that lack " + what + ": " + some(instances, Name),
		Advice: ifEnrolled + "; on other machines, replace the CA file with the output of", Remedy: command("jeton ca cert")}}
}

// The troubles besides an Instance's Problem.
const unguarded, warning, unreleased = "unguarded", "warning", "unreleased"

// troublesOf returns none for a lost process that only leaves a gap, such as a replaced pod or a finished job.
func troublesOf(i Instance) []string {
	switch {
	case i.LastGuard && i.State == Forgotten:
		return []string{unguarded, Forgotten}
	case i.LastGuard:
		return []string{unguarded}
	case i.State == Forgotten:
		return []string{Forgotten}
	case i.EarlierSession:
		return []string{unreleased}
	case i.OutageUntil != 0:
		return []string{warning}
	case i.Problem != "":
		return []string{i.Problem}
	}
	return nil
}

func findingAbout(trouble string, group []Instance, missingNodes []string, now time.Time) Finding {
	first := group[0]
	who, forget := some(group, Name), command(forgetCommand)
	process := "a " + first.Kind + " of " + first.Account
	var until int64
	for _, i := range group[:min(len(group), maxNamed)] {
		until, forget.Operands = max(until, i.OutageUntil), append(forget.Operands, i.ID)
	}
	left := rounded(time.UnixMilli(until).Sub(now))
	seen := func(i Instance) string {
		if i.LastContact == 0 {
			return Name(i)
		}
		return fmt.Sprintf("%s (last contact %s ago)", Name(i), rounded(now.Sub(time.UnixMilli(i.LastContact))))
	}
	switch {
	case first.Kind == Guard && missingNodes != nil && (trouble == unguarded || trouble == warning || trouble == unreleased):
		return Finding{Code: "guard_maybe_lost", Title: "a guard of " + first.Service + " may be lost",
			Cause: "no node that responds is in contact with " + some(group, seen), Advice: "first start or remove " + strings.Join(missingNodes, ", ")}
	case trouble == unguarded:
		cause := "the service " + first.Service + " has no guard, because " + seen(first) + " vanished without shutting down"
		dismissal := "if the service no longer needs it, declare it dead with"
		if until != 0 && first.State == Lost {
			cause += ", and revocations warn about it for another " + left
			dismissal = ifDead
		}
		return Finding{Code: "no_guard", Title: first.Service + " has no guard", Remedy: forget,
			Cause: cause, Advice: "start it, or read in its log why no node accepts it", Dismissal: dismissal}
	case trouble == Forgotten:
		declared := func(i Instance) string { return Name(i) + " by " + i.ForgottenBy }
		return Finding{Code: "declared_dead", Title: "declared dead", Note: true,
			Cause: "for another " + left + ", revocations take effect only if these are really dead, as declared: " + some(group, declared)}
	case first.Kind == Cluster:
		return Finding{Code: "outage_at_cluster", Title: "the previous cluster may still admit callers", Remedy: forget,
			Cause: "revocations warn for another " + left + ", because after a recovery or a restore into a new cluster, guards and nodes " +
				"of the previous cluster may still admit callers",
			Advice: "stop or reconnect all of them", Dismissal: "once you have done so, declare that with"}
	case trouble == warning:
		return Finding{Code: "outage_at_" + first.Kind, Title: "a lost " + first.Kind + " may admit revoked callers", Remedy: forget,
			Cause:  "revocations warn for another " + left + " about " + some(group, seen),
			Advice: "reconnect it if it is partitioned", Dismissal: ifDead}
	case trouble == unreleased:
		return Finding{Code: "outage_at_session", Title: "an earlier session may admit revoked callers", Remedy: forget,
			Cause:  "revocations warn for another " + left + " about " + some(group, seen),
			Advice: "if this persists, restart that guard so that it cannot rely on the session", Dismissal: "then declare the session dead with"}
	case trouble == NotAdmitted:
		return Finding{Code: trouble, Title: first.Account + " cannot call " + first.Service,
			Cause:  who + " cannot call " + first.Service + ", which does not exist, has no usable url, or has no rule for that account",
			Advice: "its owner can check that with", Remedy: command("jeton service show", first.Service)}
	case trouble == CannotReach:
		return Finding{Code: trouble, Title: process + " cannot reach its service",
			Cause:  "callers get 502 from " + who + ", which cannot reach its upstream: " + some(group, func(i Instance) string { return CausePhrase(i.Cause) }),
			Advice: "start the service, or correct the upstream, which the guard's log names"}
	case trouble == NoCertificate:
		return Finding{Code: trouble, Title: process + " gets no certificate",
			Cause: who + " cannot get a new certificate, and callers refuse a guard without a valid certificate", Advice: "its log says what to do"}
	case trouble == NoAutoTLS:
		return Finding{Code: trouble, Title: process + " lacks --tls auto", Cause: "the service has tls: auto, so callers will refuse " + who,
			Advice: "restart that guard with --tls auto, or stop it once it gets no more calls"}
	case trouble == NotRenewing:
		return Finding{Code: trouble, Title: process + " is not renewing", Cause: who + " cannot renew its token, and will fail when that expires", Advice: "its log says what to do"}
	}
	return Finding{Code: "failing", Title: process + " fails", Cause: who + " does not work for " + first.Service, Advice: "its log says why"}
}

// Name returns a phrase such as "the guard of shop/orders on web1:8000".
func Name(i Instance) string {
	switch i.Kind {
	case Cluster:
		return "the previous cluster"
	case Node:
		return "the removed node " + cmp.Or(i.Host, i.ID)
	}
	name := "the " + i.Kind + " of " + i.Account + " on " + cmp.Or(i.Host, "an unknown host")
	if i.EarlierSession {
		return "an earlier session of " + name
	}
	return name
}

// some lists the first instances. The ports of a proxy count as one.
func some(instances []Instance, phrase func(Instance) string) string {
	var phrases []string
	for _, i := range instances {
		phrases = append(phrases, phrase(i))
	}
	if phrases = slices.Compact(slices.Sorted(slices.Values(phrases))); len(phrases) > maxNamed {
		phrases = append(phrases[:maxNamed], fmt.Sprintf("and %d more", len(phrases)-maxNamed))
	}
	return strings.Join(phrases, ", ")
}

func command(name string, operands ...string) remedy.Command {
	return remedy.Command{Command: name, Operands: append([]string{}, operands...)}
}

func rounded(d time.Duration) string { return max(0, d).Round(time.Second).String() }
