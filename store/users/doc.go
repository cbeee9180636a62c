// Package users manages native and reserved users, their passwords, roles and application privileges.
//
// The package must not know service accounts' tokens or protected services. People who sign in through a provider
// belong to package sso.
package users
