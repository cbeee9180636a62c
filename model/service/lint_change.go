package service

import (
	"maps"
	"slices"
	"strings"

	"jeton/internal/text/timevalue"
)

// ChangeWarnings returns all warnings about storing a service. before is nil for a new one.
func ChangeWarnings(before *Service, after Service) (warnings []string) {
	if after.Mode == Observe {
		warnings = append(warnings, "this service is only observed, so it is not protected: every request passes")
	}
	warnings = append(warnings, Warnings(after)...)
	if before == nil {
		return warnings
	}
	warnings = slices.Concat(warnings, UnverifiedHosts(*before, after), possiblyUnverifiedHosts(*before, after))
	return append(warnings, limited(slices.Concat(weakerKeys(*before, after), newlyPublic(*before, after), widerRules(*before, after), changedExpiries(*before, after)))...)
}

// weakerKeys compares the keys that hold one value.
func weakerKeys(before, after Service) (warnings []string) {
	losesTLS := func(was, is string) bool {
		return strings.HasPrefix(NormalURL(was), "https:") && strings.HasPrefix(NormalURL(is), "http:")
	}
	moves := before.URL != "" && after.URL != "" && NormalURL(before.URL) != NormalURL(after.URL)
	for _, change := range []struct {
		made    bool
		warning string
	}{
		{before.URL != "" && after.URL == "", "without [url], tokens are no longer bound to this service, so it could use its callers' tokens elsewhere"},
		{losesTLS(before.URL, after.URL), "[url] no longer has TLS, so callers send their credentials in plain text"},
		{moves && !losesTLS(before.URL, after.URL), "the service will refuse tokens whose OAuth audience is its previous [url]; clients that send resource or audience must send the new URL"},
		{before.TLS != "" && after.TLS == "", "without [tls], callers will refuse guards that have --tls auto from their next login, and trust their usual CAs instead"},
		{before.URL != "" && before.TLS == "" && after.TLS != "", "with [tls], callers will refuse gateways, and guards without --tls auto"},
		{losesTLS(before.Upstream, after.Upstream), "[upstream] no longer has TLS, so requests reach the service in plain text"},
		{!before.ForwardKeys && after.ForwardKeys, "with [forward_keys], the service gets its callers' imported keys, and could use them elsewhere"},
		{!before.CORSPreflight && after.CORSPreflight, "with [cors_preflight], anybody's preflight requests reach every path of the service"},
	} {
		if change.made {
			warnings = append(warnings, change.warning)
		}
	}
	return warnings
}

func newlyPublic(before, after Service) (warnings []string) {
	if OpenPath(after) != "" { // Warnings says more
		return nil
	}
	public, texts := indexed(before.Public), slices.Sorted(slices.Values(before.Public))
	for _, path := range after.Public {
		if _, same := slices.BinarySearch(texts, path); !same && !public.cover(path) {
			warnings = append(warnings, "the path "+shown(path)+" becomes public: anybody can call it and everything below it, with any method")
		}
	}
	return warnings
}

// widerRules names the limits that a rule loses, as when a line of its file is missing. A further
// account, method or path is an ordinary grant.
func widerRules(before, after Service) (warnings []string) {
	for _, name := range slices.Sorted(maps.Keys(after.Allow)) {
		was, existed := before.Allow[name]
		is := after.Allow[name]
		if admitsAll(is) && !admitsAll(was) {
			warnings = append(warnings, "the rule "+shown(name)+" now admits every account of every team")
			continue
		}
		if existed && (was.People == nil) != (is.People == nil) {
			warnings = append(warnings, "the rule "+shown(name)+" now admits "+kindOf(is)+" instead of "+kindOf(was))
			continue
		}
		had, has := limitsOf(was), limitsOf(is)
		for _, key := range had {
			if existed && !slices.Contains(has, key) {
				warnings = append(warnings, "the rule "+shown(name)+" is no longer limited by ["+key+"]")
			}
		}
	}
	return warnings
}

// changedExpiries names the rules that last longer, and the rules that guards can no longer apply by themselves.
func changedExpiries(before, after Service) (warnings []string) {
	for _, name := range slices.Sorted(maps.Keys(after.Allow)) {
		was, existed := before.Allow[name]
		switch is := after.Allow[name]; {
		case !existed || !is.IsTemporary():
		case was.IsTemporary() && is.Expires.After(was.Expires):
			warnings = append(warnings, "the expiry of the rule "+shown(name)+" is postponed from "+timevalue.InstantText(was.Expires)+" to "+timevalue.InstantText(is.Expires)+", which widens access")
		case !was.IsTemporary() && is.People == nil:
			warnings = append(warnings, "the rule "+shown(name)+" now expires, so guards no longer cache it: each of its calls needs a node, even during an outage")
		}
	}
	return warnings
}

func kindOf(r Rule) string {
	if r.People != nil {
		return "people"
	}
	return "service accounts"
}

// limitsOf returns the keys of a rule that keep some requests out.
func limitsOf(r Rule) (keys []string) {
	onlyStars := func(pattern string) bool { return strings.Trim(pattern, "/*") == "" }
	if r.Accounts != nil && !slices.ContainsFunc(r.Accounts, onlyStars) {
		keys = append(keys, "accounts")
	}
	if r.Roles != nil {
		keys = append(keys, "roles")
	}
	if r.Methods != nil {
		keys = append(keys, "methods")
	}
	if r.Paths != nil && !slices.ContainsFunc(r.Paths, onlyStars) {
		keys = append(keys, "paths")
	}
	return keys
}

func admitsAll(r Rule) bool {
	return r.Accounts != nil && r.Roles == nil && !slices.Contains(limitsOf(r), "accounts")
}
