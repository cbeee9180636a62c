// Package sso records the sign-ins of people at the OpenID Connect provider, and lists, disables and deletes people.
//
// The package must not know the protocol: it gets claims that package oidc has verified. Package auth applies the role
// mappings, and package oauth issues the sessions.
package sso
