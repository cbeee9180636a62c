package service

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/safetext"
	"jeton/internal/text/spelling"
	"jeton/internal/text/timevalue"
	"jeton/model/account"
	"jeton/model/token"
)

// The limits of a Service. They bound what one check can cost a node.
const (
	MaxRules       = 1000
	maxValues      = 5000 // in all lists together
	maxValue       = 512  // bytes
	maxStars       = 4    // in a pattern of accounts
	maxDescription = 1000 // characters
	maxFaults      = 20
)

// CheckForm returns what is wrong with the settings.
func (s Service) CheckForm(string) (faults []string) {
	values := len(s.Public)
	for _, r := range s.Allow {
		values += len(r.Accounts) + len(r.Roles) + len(r.People) + len(r.Methods) + len(r.Paths)
	}
	if len(s.Allow) > MaxRules || values > maxValues {
		return []string{fmt.Sprintf("a service may have at most %d rules, and %d values in all of its lists; use patterns or roles", MaxRules, maxValues)}
	}
	if utf8.RuneCountInString(s.Description) > maxDescription {
		faults = append(faults, fmt.Sprintf("[description] must have at most %d characters", maxDescription))
	}
	if s.Mode != Enforce && s.Mode != Observe {
		faults = append(faults, "[mode] must be "+Enforce+" or "+Observe+spelling.LowerCase(s.Mode, Enforce, Observe))
	}
	if _, ok := parseURL(s.URL); s.URL != "" && !ok {
		faults = append(faults, "[url] must be "+cmp.Or(addressAdvice(s.URL), "an http or https URL with a plain host and path, and no user, query or fragment, such as https://orders.example"))
	}
	if u, ok := parseURL(s.Upstream); s.Upstream != "" && (!ok || strings.TrimSuffix(u.Path, "/") != "") {
		fault := "[upstream] must have only a scheme, a host and a port, such as http://127.0.0.1:8080"
		if advice := addressAdvice(s.Upstream); advice != "" {
			fault = "[upstream] must be " + advice
		}
		faults = append(faults, fault)
	}
	if _, valid := ParseOutage(s.Outage); !valid {
		faults = append(faults, "[outage] must be a time from 0 to 24h, as a whole number with a unit, such as 90s or 1h")
	}
	faults = append(faults, s.checkTLS()...)
	faults = append(faults, s.checkTLSHosts()...)
	faults = append(faults, s.checkCredential()...)
	faults = append(faults, checkValues("[public]", s.Public, checkPath, spelling.Path)...)
	for _, name := range slices.Sorted(maps.Keys(s.Allow)) {
		faults = append(faults, s.Allow[name].check(name)...)
	}
	return faults[:min(len(faults), maxFaults)]
}

func (s Service) checkTLS() (faults []string) {
	switch {
	case s.TLS == "":
	case s.TLS != AutoTLS:
		return []string{"[tls] must be " + AutoTLS + ", or empty to turn automatic TLS off" + spelling.LowerCase(s.TLS, AutoTLS)}
	case !strings.HasPrefix(strings.ToLower(s.URL), "https:"):
		return []string{"[tls] needs a [url] that begins with https: give the service such a URL, or make [tls] empty"}
	}
	return nil
}

// checkCredential checks the keys that say how callers send their credential. It does not repeat their
// values, because somebody may have pasted a token.
func (s Service) checkCredential() (faults []string) {
	switch {
	case strings.EqualFold(s.TokenHeader, "Authorization"):
		faults = append(faults, "[token_header] cannot be Authorization; leave the key out, and callers can use that header")
	case s.TokenHeader != "" && !HeaderCanHoldToken(s.TokenHeader):
		faults = append(faults, "[token_header] must be one header name of at most 46 ASCII letters, digits and hyphens that HTTP, proxies and Jeton do not use, such as X-API-Key")
	}
	if s.Challenge != "" && s.Challenge != "basic" {
		faults = append(faults, "[challenge] must be basic"+cmp.Or(spelling.LowerCase(s.Challenge, "basic"), "; leave the key out for Bearer"))
	}
	return faults
}

func (r Rule) check(name string) (faults []string) {
	if !token.ValidName(name) {
		return []string{fmt.Sprintf("the rule [%.100s] needs a different name: 1 to 256 ASCII letters, digits, hyphens or underscores, and no underscore at the beginning", token.Redact(name))}
	}
	if r.IsTemporary() {
		if _, err := timevalue.ParseInstant(timevalue.InstantText(r.Expires)); err != nil {
			faults = append(faults, "the rule ["+name+"]: [expires] "+err.Error())
		}
	}
	switch forAccounts := r.Accounts != nil || r.Roles != nil; {
	case !forAccounts && r.People == nil:
		faults = append(faults, "the rule ["+name+"] must name [accounts] or [roles], or else [people]; write */* for every account")
	case forAccounts && r.People != nil:
		faults = append(faults, "the rule ["+name+"] has [people], so it cannot have [accounts] or [roles]; give the accounts a separate rule")
	}
	for _, list := range []struct {
		key           string
		values        []string
		check, advise func(string) string
	}{
		{"accounts", r.Accounts, checkAccount, spelling.Account}, {"roles", r.Roles, checkRole, spelling.Role},
		{"people", r.People, checkRole, spelling.Role},
		{"methods", r.Methods, checkMethod, spelling.Method}, {"paths", r.Paths, checkPath, spelling.Path},
	} {
		where := "the rule [" + name + "]: [" + list.key + "]"
		if list.values != nil && len(list.values) == 0 {
			faults = append(faults, where+" is empty, so the rule would admit nobody; add a value, or remove the rule")
		}
		faults = append(faults, checkValues(where, list.values, list.check, list.advise)...)
	}
	return faults
}

var notInRuleName = lazyregexp.New(`[^\w-]`)

// DenialName matches the names of rules that seem to refuse their callers.
var DenialName = lazyregexp.New(`^(?i:deny|denied|forbid|forbidden|disallow|reject|except|exclude)($|[A-Z_-])`)

// NewRuleName returns a name for an account's rule that is not taken, such as shop-web.
func NewRuleName[R any](account string, taken map[string]R) string {
	base := fmt.Sprintf("%.200s", strings.TrimLeft(notInRuleName.ReplaceAllString(account, "-"), "_")) // leaves room for a number
	if DenialName.MatchString(base) {
		base = "allow-" + base
	}
	for name, n := base, 2; ; name, n = base+"-"+strconv.Itoa(n), n+1 {
		if _, exists := taken[name]; !exists {
			return name
		}
	}
}

// checkValues reports the first invalid value. check returns what a value must be, or "".
func checkValues(where string, values []string, check, advise func(string) string) []string {
	for _, value := range values {
		if len(value) > maxValue {
			return []string{fmt.Sprintf("%s has a value of more than %d bytes", where, maxValue)}
		}
		must := check(value)
		if must == "" {
			continue
		}
		given := value
		value = safetext.Redact(token.Redact(given))
		switch advice := advise(value); {
		case advice == spelling.NoNegations: // correcting only the form would grant what was meant to be forbidden
			return []string{fmt.Sprintf("%s has [%.100s], but %s", where, value, advice)}
		case advice != "" && value == given: // advice takes the brackets of a redaction for a pattern
			must += "; " + advice
		}
		return []string{fmt.Sprintf("%s has [%.100s], but each value must %s", where, value, must)}
	}
	return nil
}

var (
	accountPattern = lazyregexp.New(`^[\w.@*-]+/[\w.@*-]+$`)
	methodPattern  = lazyregexp.New(`^[A-Z][A-Z-]*$`)
)

func checkAccount(pattern string) string {
	if !accountPattern.MatchString(pattern) || strings.Count(pattern, "*") > maxStars {
		return fmt.Sprintf("have the form NAMESPACE/SERVICE, such as shop/web or billing/*, with at most %d stars", maxStars)
	}
	return ""
}

func checkRole(name string) string {
	if account.CheckName("role", name) != nil {
		return "be the name of a role"
	}
	return ""
}

func checkMethod(method string) string {
	if !methodPattern.MatchString(method) {
		return "be an HTTP method in capitals, such as GET"
	}
	return ""
}

func checkPath(pattern string) string {
	path, plain := ParsePath(pattern)
	switch {
	case !plain || hasQuery(pattern):
		return `begin with /, and have no space, dot segment, //, ?, #, ; or \`
	case strings.Contains(strings.ToUpper(pattern), "%2A"):
		return "have no encoded *"
	case slices.ContainsFunc(path, func(segment string) bool { return segment != "*" && strings.Contains(segment, "*") }):
		return "use * only for a whole segment; a path already covers everything below it"
	case slices.ContainsFunc(path, isPlaceholder):
		return "write * for a segment that varies, not a name in braces or after a colon"
	case strings.Contains(pattern, ",/"):
		return "be one path: give each path as its own value"
	}
	return ""
}

// isPlaceholder recognizes the variables of web frameworks, which would match only themselves.
func isPlaceholder(segment string) bool {
	return strings.HasPrefix(segment, ":") || strings.HasPrefix(segment, "{") && strings.HasSuffix(segment, "}")
}

func hasQuery(pattern string) bool {
	for segment := range strings.SplitSeq(pattern, "/") {
		if isWord(segment) {
			continue
		}
		first, _ := url.PathUnescape(segment)
		if final, _ := fullyDecoded(first); strings.ContainsAny(final, "?#") {
			return true
		}
	}
	return false
}

// addressPattern allows only characters that mean nothing in any gateway's configuration.
var addressPattern = lazyregexp.New(`^(?i:https?)://(\w[\w.-]*|\[[[:xdigit:]:.]+\])(:\d{1,5})?(/[\w.~/-]*)?$`)

func parseURL(text string) (*url.URL, bool) {
	u, err := url.Parse(text)
	if len(text) > maxValue || err != nil || !addressPattern.MatchString(text) {
		return nil, false
	}
	port, err := strconv.ParseUint(cmp.Or(u.Port(), "1"), 10, 16)
	_, plain := ParsePath(cmp.Or(u.Path, "/"))
	return u, err == nil && port > 0 && plain
}

// hostAndPort splits a URL without a user, even one that url.Parse refuses.
var hostAndPort = lazyregexp.New(`^(?i:https?)://(\[[^\]]*\]|[^/:@?#\[]*)(:[^/:@?#]*)?(?:/[^@]*)?$`)

// addressAdvice returns what a URL with a wrong scheme, host or port must be, or "". It does not repeat the URL,
// which may have a password.
func addressAdvice(text string) string {
	if scheme, _, _ := strings.Cut(strings.ToLower(text), "://"); scheme != "http" && scheme != "https" {
		return "a URL that begins with http:// or https://"
	}
	parts := hostAndPort.FindStringSubmatch(text)
	if parts == nil {
		return ""
	}
	host := parts[1]
	switch port, err := strconv.ParseUint(cmp.Or(parts[2], ":1")[1:], 10, 16); {
	case strings.Contains(host, "*"):
		return "the URL of one host, without a wildcard; create a service for each host"
	case utf8.RuneCountInString(host) != len(host):
		return "in ASCII: write an internationalized host name in Punycode, such as xn--bcher-kva.example"
	case err != nil || port == 0:
		return "a URL whose port is a number from 1 to 65535"
	}
	return ""
}

// NormalURL returns the one spelling that all spellings of a service's URL share, or "" if the text
// cannot be such a URL. The case of the host, a default port and a final slash make no difference.
func NormalURL(text string) string {
	u, ok := parseURL(text)
	if !ok {
		return ""
	}
	port := cmp.Or(strings.TrimLeft(u.Port(), "0"), map[string]string{"http": "80", "https": "443"}[u.Scheme])
	host := strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
	return u.Scheme + "://" + net.JoinHostPort(host, port) + strings.TrimSuffix(u.Path, "/")
}
