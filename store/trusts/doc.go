// Package trusts has the operations of workload identity: it lists issuers and trusts, refreshes an issuer's keys, and
// explains why a JWT is accepted or refused.
//
// The package neither stores nor verifies anything. Package records puts and deletes issuers and trusts, package auth
// verifies JWTs, and package oauth exchanges them for access tokens.
package trusts
