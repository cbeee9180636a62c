package trust

import (
	"fmt"
	"slices"
	"strings"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/safetext"
)

// sharedIssuer matches the URLs of platforms without a preset that sign the JWTs of all customers.
var sharedIssuer = lazyregexp.New(`(?i)^https://(app(\.eu)?\.terraform\.io|agent\.buildkite\.com|api\.pulumi\.com/oidc|` +
	`oidc\.(circleci|deno|vercel)\.com|login\.app\.env0\.com|scalr\.io)/?$`)

// customerClaim matches the names of claims that say whose workload it is, such as organization_slug.
var customerClaim = lazyregexp.New(`(?i)(^|[^a-z])(org|organi[sz]ation|owner|tenant|customer|account|hd|email)_?(name|slug)?$`)

// labels are the words in a subject that are the same for all customers.
var labels = strings.Fields(`organization organisation org orgs owner tenant tenants customer account accounts team user users
	project projects workspace pipeline deployment pulumi deploy environments`)

const allCustomers = "this trust admits strangers: all customers of the platform share this issuer"

// warnOtherCustomers returns a warning if the conditions leave the customer open, or else "".
func warnOtherCustomers(issuerURL string, claims map[string]string) string {
	const advice = "; put your organization's whole name or id before the first * in [sub], or add a claim that has it"
	starred := false
	for name, value := range claims {
		if !slices.Contains(circumstances, name) {
			if namesCustomer(name, value) {
				return ""
			}
			starred = starred || strings.Contains(value, "*")
		}
	}
	switch {
	case sharedIssuer.MatchString(issuerURL):
		// With the conditions in the text, wider conditions count as a new mistake.
		return fmt.Sprintf("%s, and nothing in %s names you%s", allCustomers, safetext.Redact(strings.TrimPrefix(fmt.Sprint(claims), "map")), advice)
	case starred:
		return "this trust admits strangers if the issuer has other customers, because no claim names you" + advice
	}
	return ""
}

// namesCustomer reports whether a condition has a whole name where issuers put that of the customer:
// organization:acme:* does, but organization:acme* and organization:*:workspace:shop do not.
func namesCustomer(claim, value string) bool {
	begin, _, star := strings.Cut(value, "*")
	if customerClaim.MatchString(claim) && (!star || ownDomain.MatchString(value)) {
		return true
	}
	if _, path, isURL := strings.Cut(begin, "://"); isURL {
		_, begin, _ = strings.Cut(path, "/") // the host is the platform's
	} else if i := strings.IndexAny(begin, ":|/"); i >= 0 && begin[i] != '/' {
		begin = begin[i+1:] // the first word of KIND:NAME is a label in any language
	}
	whole := begin[:strings.LastIndexAny(begin, ":|/")+1]
	words := strings.FieldsFunc(strings.ToLower(whole), func(r rune) bool { return strings.ContainsRune(":|/", r) })
	return slices.ContainsFunc(words, func(word string) bool { return !slices.Contains(labels, word) }) ||
		claim == "sub" && ownDomain.MatchString(value)
}

var ownDomain = lazyregexp.New(`@[^*]+\.[^*]+$`)
