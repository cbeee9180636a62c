// Package servicelint warns about valid settings of a service that are probably not meant: those that
// take its protection away, and those that match nothing. It reads no state.
package servicelint

import (
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"jeton/internal/text/safetext"
	"jeton/internal/text/spelling"
	"jeton/security/service"
)

// maxWarnings limits each list, because a service may have thousands of values.
const maxWarnings = 20

// Unprotected reports whether callers without a credential reach all of the service.
func Unprotected(s service.Service) bool { return s.Mode == service.Observe || OpenPath(s) != "" }

// OpenPath returns a public path that opens the whole service, or "". Such a path has nothing but
// stars below the path of the service's URL.
func OpenPath(s service.Service) string {
	var base service.Path
	if u, err := url.Parse(s.URL); err == nil {
		base, _ = service.ParsePath(u.Path)
	}
	for _, text := range s.Public {
		path, ok := service.ParsePath(text)
		shared := min(len(path), len(base))
		if ok && path[:shared].Covers(base) && strings.Trim(strings.Join(path[shared:], ""), "*") == "" {
			return text
		}
	}
	return ""
}

// OpenWarning says that a public path opens the whole service. It returns "" if none does.
func OpenWarning(s service.Service) string {
	if path := OpenPath(s); path != "" {
		return "this service is not protected: the public path " + shown(path) + " covers everything below it, so requests need no credential"
	}
	return ""
}

// Warnings returns those about the settings, apart from their mode.
func Warnings(s service.Service) (warnings []string) {
	open := OpenWarning(s)
	if open != "" {
		warnings = append(warnings, open)
	}
	if u, err := url.Parse(s.URL); err == nil && (u.Hostname() == "0.0.0.0" || u.Hostname() == "::") {
		warnings = append(warnings, "[url] has a listen address, which other machines cannot reach: give the host name or address that callers use")
	}
	if s.URL != "" && service.NormalURL(s.URL) == service.NormalURL(s.Upstream) {
		warnings = append(warnings, "[url] is the same as [upstream], so callers would bypass the rules: give the address of the guard or the gateway as [url]")
	}
	warnings = append(warnings, foreign("[public]", s.Public, spelling.Path)...)
	public := parsed(s.Public)
	for _, name := range slices.Sorted(maps.Keys(s.Allow)) {
		r, rule := s.Allow[name], "the rule "+shown(name)
		if denial.MatchString(name) {
			warnings = append(warnings, rule+" admits its callers, whatever its name says: "+spelling.NoNegations)
		}
		if i := slices.IndexFunc(r.Paths, public.coverText); i >= 0 && open == "" {
			warnings = append(warnings, rule+" does not protect "+shown(r.Paths[i])+", because that path is public")
		}
		warnings = slices.Concat(warnings,
			foreign(rule, r.Accounts, spelling.Account), foreign(rule, r.Roles, spelling.Role), foreign(rule, r.People, adviseOnPeople),
			foreign(rule, r.Methods, spelling.Method), foreign(rule, r.Paths, spelling.Path))
		if len(warnings) > maxWarnings {
			break
		}
	}
	return limited(warnings)
}

// adviseOnPeople also recognizes the name of a person, which the key seems to ask for.
func adviseOnPeople(value string) string {
	if strings.Contains(value, "@") || strings.HasPrefix(value, "oidc:") {
		return "[people] lists roles, not names, so give the person a role with a role mapping"
	}
	return spelling.Role(value)
}

var denial = regexp.MustCompile(`^(?i:deny|denied|forbid|forbidden|disallow|reject|except|exclude)($|[A-Z_-])`)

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

type paths []service.Path

func parsed(texts []string) paths {
	all := make(paths, len(texts))
	for i, text := range texts {
		all[i], _ = service.ParsePath(text) // CheckForm has accepted it
	}
	return all
}

// cover reports whether one of the patterns covers every request that the other does.
// It tries only the first ones, because a team could otherwise keep a node busy with thousands of long paths.
func (patterns paths) cover(other service.Path) bool {
	const maxCompared = 100
	return slices.ContainsFunc(patterns[:min(len(patterns), maxCompared)], func(pattern service.Path) bool { return pattern.Covers(other) })
}

// coverText is cover for a path that is not parsed yet. Without patterns, it need not be.
func (patterns paths) coverText(text string) bool {
	return len(patterns) > 0 && patterns.cover(parsed([]string{text})[0])
}
