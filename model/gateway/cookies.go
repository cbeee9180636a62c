package gateway

import "strings"

// ConsoleCookieName matches the names that client.RemoveConsoleCookies removes. The template for Envoy repeats
// them in Lua, which has no regular expressions.
const ConsoleCookieName = `(?:__[A-Za-z-]+-)?jeton_(?:session|notice|login[^=;]*)\s*`

// ConsoleCookie matches one of the console's cookies between the semicolons of a Cookie header.
func (values) ConsoleCookie() string { return `\s*` + ConsoleCookieName + `=[^;]*` }

// ConsoleCookieBeforeComma also ends at a comma, with which Apache joins Cookie lines. The console's values have no commas.
func (values) ConsoleCookieBeforeComma() string { return `\s*` + ConsoleCookieName + `=[^;,]*` }

// SetsConsoleCookie matches a whole Set-Cookie header. A browser sends only the value of a cookie without a
// name, so "=jeton_session=x" counts too.
func (values) SetsConsoleCookie() string { return `^[\s=]*` + ConsoleCookieName + `(?:[=;].*)?$` }

// OtherCookies is a PCRE for gateways that can replace only one match. The groups 2 to 9 capture what lies between
// the console's cookies in a Cookie header. These gateways have no further groups, so the rest is dropped.
func (v values) OtherCookies() string {
	return `^(?:(` + v.ConsoleCookie() + `);?\s*)*+` + strings.Repeat(`(.*?)(?:(?:;(?1))++|$)`, 8)
}
