// Package spelling recognizes near misses in the values of records, such as invisible characters or the
// syntax of other products, and says how Jeton spells them. Each function returns advice, or "" for an ordinary value.
//
// No advice turns a negation into a grant, or suggests a path that covers a whole service.
package spelling

import (
	"cmp"
	"slices"
	"strings"

	"jeton/internal/text/lazyregexp"
)

// NoNegations is the advice for a key or a value that tries to exclude something.
const NoNegations = "rules have no negations or denials, so list only what is allowed"

var negated = lazyregexp.New(`^[!^~-][\w.*@-]+(/[\w.*@-]+)?$|^-/|(^|/)!|\(\?<?!|^(?i:not|except)[ (:]|^NOT?-`)

// IsNegated reports whether a value tries to exclude something, as !admin does.
func IsNegated(value string) bool { return negated.MatchString(value) }

// identities match the names that other systems have for the account NAMESPACE/SERVICE.
var identities = []struct {
	pattern *lazyregexp.Regexp
	account string
}{
	{lazyregexp.New(`^(?:.*/)?ns/([\w*-]+)/sa/([\w*-]+)$`), "$1/$2"}, // SPIFFE and Istio
	{lazyregexp.New(`^(?:.*/)?ns/([\w*-]+)/\*$`), "$1/*"},
	{lazyregexp.New(`^system:serviceaccounts:([\w-]+)$`), "$1/*"}, // Kubernetes
	{lazyregexp.New(`^(?:system:serviceaccount:|[sS]ervice[aA]ccount[:/])([\w*-]+)[:/]([\w*-]+)$`), "$1/$2"},
	{lazyregexp.New(`^([\w*-]+)\.([\w-]+)\.(?:svc|serviceaccount)\b[\w.]*$`), "$2/$1"}, // its DNS, and Linkerd
	{lazyregexp.New(`^(?:serviceAccount:)?([\w-]+)@([\w-]+)\.iam\.gserviceaccount\.com$`), "$2/$1"},
	{lazyregexp.New(`^spiffe://[^/]+/([\w-]+)/([\w*-]+)$`), "$1/$2"},
	{lazyregexp.New(`^([\w-]+):([\w*-]+)$`), "$1/$2"},
}

var (
	plainAccount = lazyregexp.New(`^[\w*-]+/[\w*-]+$`)
	anyText      = lazyregexp.New(`\(?(\.|\\[wd]|\[[^\]]+\])[*+]\??\)?|\{\w+\}|<\w+>|%`)
	alternatives = lazyregexp.New(`\||\{[^}]*,[^}]*\}`)
)

const ownValues = "give each alternative as its own value"

// withCommon adds the advice of Common. Advice about another product's syntax is more precise than that
// about templates, but would misread a value with quotes or invisible characters.
func withCommon(value string, foreign func(string) string) string {
	return cmp.Or(pasted(value), foreign(value), Common(value))
}

// Account returns advice about a pattern of accounts.
func Account(value string) string { return withCommon(value, foreignAccount) }

func foreignAccount(value string) string {
	switch {
	case IsNegated(value):
		return NoNegations
	case plainAccount.MatchString(value):
		return ""
	case alternatives.MatchString(value) || strings.ContainsAny(value, ", "):
		return ownValues
	}
	for _, form := range identities {
		if form.pattern.MatchString(value) {
			return "Jeton spells it " + form.pattern.ReplaceAllString(value, form.account)
		}
	}
	if pattern := anyText.ReplaceAllString(strings.Trim(value, "^$"), "*"); plainAccount.MatchString(pattern) {
		return "there are no regular expressions or variables, and * matches any text, as in " + pattern
	}
	if strings.ContainsAny(value, ".@") {
		return "the name of an account has no dot or @: write NAMESPACE/SERVICE, as 'jeton account list' shows it"
	}
	return ""
}

// Role returns advice about the name of a role.
func Role(value string) string { return withCommon(value, foreignRole) }

func foreignRole(value string) string {
	switch {
	case IsNegated(value):
		return NoNegations
	case strings.Contains(value, "*") || alternatives.MatchString(value):
		return "roles have no patterns, so give each role as its own value"
	}
	return ""
}

// methods are those of HTTP, WebDAV and common caches.
var methods = strings.Fields(`GET HEAD POST PUT PATCH DELETE OPTIONS CONNECT TRACE QUERY PURGE BAN LINK UNLINK M-SEARCH NOTIFY SUBSCRIBE UNSUBSCRIBE
	PROPFIND PROPPATCH MKCOL COPY MOVE LOCK UNLOCK REPORT SEARCH ACL BIND REBIND UNBIND ORDERPATCH MKCALENDAR MKACTIVITY MKWORKSPACE
	CHECKIN CHECKOUT UNCHECKOUT MERGE LABEL VERSION-CONTROL BASELINE-CONTROL`)

// verbs has the methods for the words of Kubernetes and of other access lists.
var verbs = map[string]string{
	"READ": "GET", "READONLY": "GET", "READ-ONLY": "GET", "VIEW": "GET", "LIST": "GET", "WATCH": "GET", "WS": "GET", "WEBSOCKET": "GET",
	"CREATE": "POST", "GRPC": "POST", "UPDATE": "PUT or PATCH", "WRITE": "POST, PUT, PATCH or DELETE",
	"DEL": "DELETE", "REMOVE": "DELETE", "DELETECOLLECTION": "DELETE", "OPTION": "OPTIONS",
}

// UnknownMethod is the advice for a method that resembles no known mistake.
const UnknownMethod = "it is no known HTTP method, such as GET, POST, PUT, PATCH or DELETE"

// Method returns advice about an HTTP method.
func Method(value string) string { return withCommon(value, foreignMethod) }

func foreignMethod(value string) string {
	upper := strings.ToUpper(value)
	words := strings.FieldsFunc(upper, func(r rune) bool { return r < 'A' || r > 'Z' })
	last := upper[strings.LastIndexByte(upper, '.')+1:] // Spring has HttpMethod.GET
	switch {
	case slices.Contains(methods, value):
		return ""
	case IsNegated(value) || slices.Contains([]string{"NONE", "DENY"}, upper):
		return NoNegations
	case slices.Contains([]string{"ANY", "ALL", "*", ".*"}, upper):
		return "leave the key out for all methods"
	case verbs[upper] != "":
		return "Jeton takes HTTP methods, so write " + verbs[upper]
	case slices.Contains(methods, last):
		return "Jeton spells it " + last
	case len(words) > 1 && slices.Contains(methods, words[0]) && slices.Contains(methods, words[1]):
		return ownValues
	}
	return UnknownMethod
}
