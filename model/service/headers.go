package service

import (
	"slices"
	"strings"

	"jeton/internal/text/lazyregexp"
)

// This file, with headers_*.go, knows the request headers that matter to a check: those that make a service run a
// different path or method from the one in the request line, and those that cannot hold a credential.
// Package client has a copy of the lists, because it imports nothing.

// PathHeaders lists the headers by which some server or framework replaces the path, or a prefix of it.
var PathHeaders = slices.Concat(wholePath, []string{
	"Script-Name", "Path-Info", // gunicorn, as SCRIPT_NAME and PATH_INFO
	"X-Script-Name",                               // WSGI middleware
	"X-Forwarded-Prefix",                          // Spring, Werkzeug, Symfony, ASP.NET Core
	"X-Forwarded-Path",                            // set by Kong for its upstreams
	"X-Forwarded-Script-Name", "X-Traversal-Path", // Plack
	"X-Vhm-Root",                      // Pyramid, Zope
	"X-Matched-Path", "X-Invoke-Path", // Next.js
	"X-Astro-Path",
})

// wholePath lists the headers in which a proxy repeats the request's target. Symfony and Zend route by
// the first two.
var wholePath = []string{"X-Original-Url", "X-Rewrite-Url", "X-Original-Uri", "X-Forwarded-Uri", "X-Envoy-Original-Path", "X-Replaced-Path"}

// MethodHeaders lists the headers by which some framework replaces the method.
var MethodHeaders = []string{"X-Http-Method-Override", "X-Http-Method", "X-Method-Override"}

// HeaderAmong reports whether a header has one of the names, in any spelling. CGI and its successors ignore
// case, and read every character but a letter or a digit as a hyphen.
func HeaderAmong(names []string, header string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		return len(name) == len(header) && strings.EqualFold(name, strings.Map(hyphenate, header))
	})
}

func hyphenate(r rune) rune {
	if 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' {
		return r
	}
	return '-'
}

var (
	// portable excludes underscores and dots, because some gateways drop such headers. With its default
	// settings, nginx refuses a whole configuration that sets a header with more than 46 characters.
	portable = lazyregexp.New(`^[A-Za-z][A-Za-z0-9-]{0,45}$`)
	// reservedHeaders matches the headers that HTTP, browsers, proxies or Jeton set, act on or log.
	reservedHeaders = lazyregexp.New(`(?i)^(` +
		`authorization|www-authenticate|(set-)?cookie|host|connection|upgrade|te|trailer|expect|keep-alive|transfer-encoding|http2-settings|` +
		`accept|cache-control|pragma|range|date|location|server|status|vary|origin|referer|user-agent|via|forwarded|proxy|path|` +
		`x-real-ip|x-request-id|x-opaque-id|traceparent|tracestate|baggage|` +
		`(accept|access-control|content|grpc|if|proxy|sec|x-accel|x-elastic|x-envoy|x-forwarded|x-original)-.*|remote.*|.*jeton.*)$`)
)

// HeaderCanHoldToken reports whether every gateway can take a credential from a header of this name, and
// remove it, without harm.
func HeaderCanHoldToken(name string) bool {
	return portable.MatchString(name) && !reservedHeaders.MatchString(name) && !HeaderAmong(PathHeaders, name) && !HeaderAmong(MethodHeaders, name)
}
