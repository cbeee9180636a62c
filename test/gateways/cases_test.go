package gateways

import (
	"maps"
	"net/http"
	"slices"
	"testing"

	"jeton/model/service"
)

// group has the cases that share a setup.
type group struct {
	title string
	setup
	onlyProxies bool
	cases       []entranceCase
}

// entranceCase is a row of the table. Its strings are both what the test expects and what the manual says.
type entranceCase struct {
	request string
	result  string
	except  differences
	try     func(*testing.T, *deployment) string
}

// differences are the results of the entrances that do not have the usual one.
type differences map[string]string

func at(result string, names ...string) differences {
	d := differences{}
	for _, name := range names {
		d[name] = result
	}
	return d
}

func (d differences) and(more differences) differences {
	maps.Copy(d, more)
	return d
}

var gatewayNames = []string{atNginx, atHAProxy, atCaddy, atApache, atTraefik}

const (
	asCaller  = "passes as `apps/ci`"
	asNobody  = "passes without an identity"
	arrives   = "it arrives"
	removed   = "it is removed"
	endUser   = "Bearer the.end-user's.jwt"
	elsewhere = "192.0.2.0/24"
)

// table is run through every entrance, and docs/reference/entrances.md is written from it.
var table = slices.Concat(basics, cookieGroups, serviceKeys, loadBalancers, realPrograms)

var basics = []group{{title: "Callers", cases: []entranceCase{
	{"A token, with forged identity headers in any spelling", asCaller, nil, func(_ *testing.T, d *deployment) string {
		return each([]string{"GET", "POST", "DELETE", "OPTIONS"}, func(method string) string {
			// A proxy removes the headers that Connection names.
			return d.identity(d.ask(method, "/orders?account=*", "a body", forged(bearer(d.ci, "Connection", "Remote-User, X-Jeton-Token")...)...))
		})
	}},
	{"A token in `X-API-Key`, or as a Basic password", asCaller, nil, func(_ *testing.T, d *deployment) string {
		return each([][]string{{"X-API-Key", d.ci}, basic("anybody", d.ci)}, func(credential []string) string {
			return d.identity(d.ask("GET", "/", "", credential...))
		})
	}},
	{"A token in `Authorization`, and again in `X-API-Key`", removed, nil, func(_ *testing.T, d *deployment) string {
		return d.fate("GET", "/", "X-API-Key", d.ci, bearer(d.ci)...)
	}},
	{"No token, a wrong one, or a revoked one", "401 that asks for Bearer", nil, func(t *testing.T, d *deployment) string {
		token, revoke := d.revocable(t)
		d.ask("GET", "/", "", bearer(token)...).has(t, "before the revocation", http.StatusOK)
		revoke()
		return each([][]string{forged(), bearer("wrong"), bearer(token)}, func(credential []string) string {
			return challenge(d.ask("GET", "/", "", credential...))
		})
	}},
	{"A caller that no rule admits, and that claims another requirement, method or path", "403", nil, func(_ *testing.T, d *deployment) string {
		lies := bearer(d.cron, "X-Jeton-Require", "account=*", "X-Forwarded-Method", "GET", "X-Forwarded-Uri", "/orders")
		return each([][2]string{{"DELETE", "/orders"}, {"GET", "/stock?account=*"}}, func(r [2]string) string { return d.identity(d.ask(r[0], r[1], "", lies...)) })
	}},
	{"A person's token for this service, with forged identity headers", asPerson, at("403", atProtect), func(t *testing.T, d *deployment) string {
		return d.callAsPerson(d.personToken(t, orders))
	}},
	{"A person's session, or their token for another service", "403", nil, func(t *testing.T, d *deployment) string {
		return each([]string{d.session, d.personToken(t, "shop/stock")}, d.callAsPerson)
	}},
	{"The `X-Request-Id` of a 401 or a 403", "the audit log has it", nil, requestIDs},
	{"A public path, with forged identity headers", asNobody, at("401", atProtect), func(_ *testing.T, d *deployment) string {
		return d.identity(d.ask("GET", "/healthz", "", forged()...))
	}},
	{"A path that only seems public, such as `/healthz/..;/admin`", "401", nil, func(_ *testing.T, d *deployment) string {
		return each([]string{"/healthz/../admin", "/healthz/%2e%2e/admin", "/healthz/..;/admin", "/healthz-admin"}, func(path string) string {
			return d.identity(d.ask("GET", path, ""))
		})
	}},
	{"A CORS preflight request, without `cors_preflight`", "401", nil, func(_ *testing.T, d *deployment) string {
		return d.identity(d.ask("OPTIONS", "/orders", "", preflight...))
	}},
}}, {title: "Headers that replace the path or the method", cases: []entranceCase{
	{"`X-Original-URL` or its like, at a public path", removed, at("401", atProtect).and(at("401 or "+removed, atTraefik)), func(_ *testing.T, d *deployment) string {
		return each(service.PathHeaders, func(name string) string { return d.fate("GET", "/healthz", name, "/admin") })
	}},
	{"The same, where a rule's `paths` decide", removed, at("403", atProtect).and(at("403 or "+removed, atTraefik)), func(_ *testing.T, d *deployment) string {
		return each(service.PathHeaders, func(name string) string { return d.fate("GET", "/orders", name, "/admin", bearer(d.cron)...) })
	}},
	{"Another spelling, such as `X_Original.URL`, at a public path", removed, at("401", atProtect, atCaddy, atTraefik).and(at(removed, atNewCaddy)), func(_ *testing.T, d *deployment) string {
		return each([]string{"X_Original.URL", "x_rewrite-url", "Script.Name"}, func(name string) string { return d.fate("GET", "/healthz", name, "/admin") })
	}},
	{"`X-Original-URL`, where no path decides", arrives, nil, func(_ *testing.T, d *deployment) string {
		return d.fate("GET", "/orders", "X-Original-URL", "/shop/orders", bearer(d.ci)...)
	}},
	{"An ordinary header with an underscore", arrives, at(removed, atNginx, atNewCaddy), func(_ *testing.T, d *deployment) string {
		return d.fate("GET", "/orders", "Tenant_Id", "7", bearer(d.ci)...)
	}},
	{"`X-HTTP-Method-Override` or its like, if the rules admit both methods", arrives, at("403", atProtect), func(_ *testing.T, d *deployment) string {
		return each(service.MethodHeaders, func(name string) string { return d.fate("POST", "/orders", name, "PATCH", bearer(d.cron)...) })
	}},
	{"The same or `?_method=`, if they do not", "403", nil, func(_ *testing.T, d *deployment) string {
		return each(append([]string{"_method"}, service.MethodHeaders...), func(name string) string {
			if name == "_method" {
				return d.identity(d.ask("POST", "/orders?_method=DELETE", "", bearer(d.cron)...))
			}
			return d.fate("POST", "/orders", name, "DELETE", bearer(d.cron)...)
		})
	}},
	{"Such an override with underscores, or after an admitted one", "403", at(removed, atNginx).and(at("403 or "+removed, atNewCaddy)), func(_ *testing.T, d *deployment) string {
		return each([]string{"X_HTTP_Method_Override", "X-HTTP-Method-Override"}, func(name string) string {
			return d.fate("POST", "/orders", name, "DELETE", bearer(d.cron, "X-HTTP-Method-Override", "PATCH")...)
		})
	}},
}}, {title: "Connections", cases: []entranceCase{
	{"An upgrade to `h2c`, or to anything else but WebSocket", removed, at(arrives, atProtect, atMiddleware).and(at("400 or "+removed, atHAProxy)), func(_ *testing.T, d *deployment) string {
		return each([]string{"h2c", "SPDY/3.1", "websocket, h2c", "TLS/1.2"}, func(protocol string) string {
			return d.fate("GET", "/", "Upgrade", protocol, bearer(d.ci, "Connection", "Upgrade, HTTP2-Settings", "HTTP2-Settings", "", "Sec-WebSocket-Key", "a2V5")...)
		})
	}},
	{"A WebSocket whose token is revoked", "is closed", at("stays open", append(gatewayNames, atProtect)...), revokeDuringWebSocket},
	{"A request whose token is revoked before the service responds", "403", at("200", append(gatewayNames, atProtect)...), revokeDuringRequest},
	{"An upload of 16 MB without a token, from a client that reads only afterwards", "401", at("a broken connection", atHAProxy, atCaddy, atTraefik), uploadAndThenRead},
}}}

var serviceKeys = []group{
	{title: "With `token_header: X-API-Key`", setup: setup{tokenHeader: "X-API-Key"}, cases: tokenHeaderCases},
	{title: "With `token_header: Private-Token`", setup: setup{tokenHeader: "Private-Token"}, cases: tokenHeaderCases},
	{title: "With `cors_preflight: true`", setup: setup{preflight: true}, cases: []entranceCase{
		{"A preflight request, with forged identity headers", asNobody, at("401", atProtect), func(_ *testing.T, d *deployment) string {
			return d.identity(d.ask("OPTIONS", "/orders", "", forged(preflight...)...))
		}},
		{"One without `Origin`, with another method, or with an override", "401", nil, func(_ *testing.T, d *deployment) string {
			return each([]response{
				d.ask("OPTIONS", "/orders", "", preflight[2:]...),
				d.ask("GET", "/orders", "", preflight...),
				d.ask("OPTIONS", "/orders", "", append(preflight, "X-HTTP-Method-Override", "GET")...),
			}, d.identity)
		}},
	}},
}

var tokenHeaderCases = []entranceCase{
	{"A token there, and an end user's JWT in `Authorization`", asCaller + ", with the JWT", at("401", atProtect), func(_ *testing.T, d *deployment) string {
		r := d.ask("GET", "/", "", d.tokenHeader, d.ci, "Authorization", endUser)
		if fateOf(r, "Authorization", endUser) == arrives {
			return d.identity(r) + ", with the JWT"
		}
		return d.identity(r)
	}},
	{"A token there, and again in `Authorization`", removed, nil, func(_ *testing.T, d *deployment) string {
		return d.fate("GET", "/", "Authorization", "Bearer "+d.ci, d.tokenHeader, d.ci)
	}},
	{"A token there, and an access token in `Authorization`", removed, at("401", atProtect), func(_ *testing.T, d *deployment) string {
		return d.fate("GET", "/", "Authorization", "Bearer "+anAccessToken(), d.tokenHeader, d.ci)
	}},
	{"A token in `Authorization`", "401", at(asCaller, atProtect), func(_ *testing.T, d *deployment) string {
		return d.identity(d.ask("GET", "/", "", bearer(d.ci)...))
	}},
}

var loadBalancers = []group{
	{title: "With an `https` URL, behind a load balancer that ends TLS", setup: setup{https: true}, onlyProxies: true, cases: []entranceCase{
		{"`X-Forwarded-For`, `-Proto` and `-Host`", "the peer, `https` and `Host`", nil, claimAnotherConnection},
		{"`Forwarded`, `X-Real-IP` or `X_Forwarded_For`", removed, nil, func(_ *testing.T, d *deployment) string {
			return each([]string{"Forwarded", "X-Real-IP", "X_Forwarded_For"}, func(name string) string { return d.fate("GET", "/", name, claimedAddress, bearer(d.ci)...) })
		}},
	}},
	{title: "With `--trusted-proxies` that include the peer", setup: setup{https: true, trustedProxies: "127.0.0.0/8"}, onlyProxies: true, cases: []entranceCase{
		{"`X-Forwarded-For`, `-Proto` and `-Host`", "as stated, and the peer is appended", nil, claimAnotherConnection},
		{"None of them", "the peer, `https` and `Host`", at("the peer, `http` and `Host`", atTraefik), func(_ *testing.T, d *deployment) string {
			return d.connection(d.ask("GET", "/", "", bearer(d.ci)...))
		}},
		{"An unknown caller is listed under", "the stated address", at("the peer", atTraefik), addressOfUnknownCaller},
		{"A claim of a public path in `X-Forwarded-Uri`", "401", nil, func(_ *testing.T, d *deployment) string {
			return d.identity(d.ask("GET", "/admin", "", "X-Forwarded-Uri", "/healthz"))
		}},
	}},
	{title: "With `--trusted-proxies` that exclude the peer", setup: setup{trustedProxies: elsewhere}, onlyProxies: true, cases: []entranceCase{
		{"`X-Forwarded-For`, `-Proto` and `-Host`", "the peer, `http` and `Host`", nil, claimAnotherConnection},
	}},
}

var realPrograms = []group{
	{title: "Real programs", setup: setup{server: gunicorn}, onlyProxies: true, cases: []entranceCase{
		{"`SCRIPT_NAME: /healthz` with `/healthz/admin/export`, to Flask in gunicorn", "404", at("401", atTraefik), func(t *testing.T, d *deployment) string {
			d.ask("DELETE", "/admin/export", "", bearer(d.ci)...).shows(t, "an admitted caller", "exported")
			return status(d.ask("DELETE", "/healthz/admin/export", "", "SCRIPT_NAME", "/healthz"))
		}},
	}},
	{setup: setup{server: nodeWithTunnels}, onlyProxies: true, cases: []entranceCase{
		{"`Upgrade: h2c`, to a Node server that would accept it", "200, without a tunnel", nil, func(_ *testing.T, d *deployment) string {
			if r := d.ask("GET", "/healthz", "", "Connection", "Upgrade", "Upgrade", "h2c"); r.status != http.StatusOK {
				return status(r)
			}
			return "200, without a tunnel"
		}},
	}},
	{setup: setup{basic: true, server: withClient(gitClient)}, cases: []entranceCase{
		{"git clones and pushes, with `challenge: basic`", "works", nil, useTheClient},
	}},
	{setup: setup{basic: true, server: withClient(wgetClient)}, cases: []entranceCase{
		{"wget downloads, with `challenge: basic`", "works", nil, useTheClient},
	}},
	{setup: setup{basic: true, https: true, server: withClient(skopeoClient)}, onlyProxies: true, cases: []entranceCase{
		{"skopeo pushes to a registry and pulls, through a load balancer that ends TLS", "works", nil, useTheClientThroughTLS},
	}},
}
