// Package signin tests how people sign in, at two real OpenID Connect providers: Glewlwyd, and the
// example server of zitadel/oidc. Chromium and the program's commands reach three nodes through
// nginx, which sends each request to the next node.
//
// It is a module of its own, so that other tests need not compile a provider. `make signin` runs it.
package signin
