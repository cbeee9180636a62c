package service

import (
	"fmt"
	"iter"
	"maps"
	"net/url"
	"slices"
	"strings"

	"jeton/internal/text/safetext"
	"jeton/internal/text/spelling"
)

// This file, with lint_*.go, finds the mistakes in valid settings of a service: those that admit more than they say,
// and those that match nothing. It also warns about changes that take protection away. It reads no state.

// maxWarnings limits each list, because a service may have thousands of values.
const maxWarnings = 20

// Unprotected reports whether callers without a credential reach all of the service.
func Unprotected(s Service) bool { return s.Mode == Observe || OpenPath(s) != "" }

// OpenPath returns a public path that opens the whole service, or "". Such a path has nothing but
// stars below the path of the service's URL.
func OpenPath(s Service) string {
	var base Path
	if u, err := url.Parse(s.URL); err == nil {
		base, _ = ParsePath(u.Path)
	}
	for _, text := range s.Public {
		path, ok := ParsePath(text)
		shared := min(len(path), len(base))
		if ok && path[:shared].Covers(base) && strings.Trim(strings.Join(path[shared:], ""), "*") == "" {
			return text
		}
	}
	return ""
}

// OpenWarning says that a public path opens the whole service. It returns "" if none does.
func OpenWarning(s Service) string {
	if path := OpenPath(s); path != "" {
		return "this service is not protected: the public path " + shown(path) + " covers everything below it, so requests need no credential"
	}
	return ""
}

// Warnings returns those about the settings, apart from their mode. A stored service can have mistakes.
func Warnings(s Service) []string { return limited(doubts(s)) }

// Mistakes returns what no write may introduce. A mistake has the same text in every version of a service.
func Mistakes(s Service) []string {
	// A service may have its own methods, which have no other spelling.
	return slices.DeleteFunc(doubts(s), func(doubt string) bool { return strings.HasSuffix(doubt, spelling.UnknownMethod) })
}

func doubts(s Service) (found []string) {
	if open := OpenWarning(s); open != "" {
		found = append(found, open+"; list only the paths that need none, or use the mode observe instead of that path")
	}
	if u, err := url.Parse(s.URL); err == nil && (u.Hostname() == "0.0.0.0" || u.Hostname() == "::") {
		found = append(found, "[url] has a listen address, which other machines cannot reach: give the host name or address that callers use")
	}
	if s.URL != "" && NormalURL(s.URL) == NormalURL(s.Upstream) {
		found = append(found, "[url] is the same as [upstream], so callers would bypass the rules: give the address of the guard or the gateway as [url]")
	}
	found = append(slices.AppendSeq(found, misleadingRules(s)), doubtfulPaths("[public]", s.Public)...)
	for _, name := range slices.Sorted(maps.Keys(s.Allow)) {
		r, rule := s.Allow[name], "the rule "+shown(name)
		found = append(found, slices.Concat(
			foreign(rule, r.Accounts, spelling.Account), foreign(rule, r.Roles, spelling.Role), foreign(rule, r.People, adviseOnPeople),
			foreign(rule, r.Methods, spelling.Method), doubtfulPaths(rule, r.Paths))...)
	}
	return found
}

// HasMisleadingRule reports whether a rule seems to keep out callers who get in.
func HasMisleadingRule(s Service) bool {
	for range misleadingRules(s) {
		return true
	}
	return false
}

func misleadingRules(s Service) iter.Seq[string] {
	return func(yield func(mistake string) bool) {
		var public publicPaths
		if OpenPath(s) == "" { // which says more
			public = indexed(s.Public)
		}
		for _, name := range slices.Sorted(maps.Keys(s.Allow)) {
			r, isDenial := s.Allow[name], DenialName.MatchString(name)
			for _, caller := range slices.Concat(r.Accounts, r.Roles, r.People) {
				if isDenial && !yield("the rule "+shown(name)+" admits "+shown(caller)+", whatever its name says: "+spelling.NoNegations+", under a different name") {
					return
				}
			}
			for _, path := range r.Paths {
				if public.cover(path) && !yield("the rule "+shown(name)+" does not protect "+shown(path)+", because that path is public: narrow [public], or remove the path from the rule") {
					return
				}
			}
		}
	}
}

// adviseOnPeople also recognizes the name of a person, which the key seems to ask for.
func adviseOnPeople(value string) string {
	if strings.Contains(value, "@") || strings.HasPrefix(value, "oidc:") {
		return "[people] lists roles, not names, so give the person a role with a role mapping"
	}
	return spelling.Role(value)
}

// doubtfulPaths is like foreign, but for paths. It also finds credentials, whose redaction would look like a pattern.
func doubtfulPaths(where string, paths []string) (warnings []string) {
	for _, path := range paths {
		if safetext.Redact(path) == path {
			warnings = append(warnings, foreign(where, []string{path}, spelling.Path)...)
		} else {
			warnings = append(warnings, "the path "+shown(path)+" in "+where+" looks like a credential, which every reader of the service could use: remove the path, or write * for that segment if any value may stand there")
		}
	}
	return warnings
}

// foreign returns a warning for each value that has the syntax of another product.
func foreign(where string, values []string, advise func(string) string) (warnings []string) {
	for _, value := range values {
		if advice := advise(safetext.Redact(value)); advice != "" {
			warnings = append(warnings, "the value "+shown(value)+" in "+where+" probably matches nothing: "+advice)
		}
	}
	return warnings
}

func limited(warnings []string) []string {
	if len(warnings) > maxWarnings {
		return append(warnings[:maxWarnings], "further warnings about this service are left out")
	}
	return warnings
}

// shown puts a value in brackets, by which apply finds its line.
func shown(value string) string { return fmt.Sprintf("[%.100s]", safetext.Redact(value)) }
