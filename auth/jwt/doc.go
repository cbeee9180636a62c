// Package jwt checks the JWTs of workloads. It fetches the issuers' keys and keeps them up to date, verifies
// signatures, and finds the trusts that the claims match. Its caller decides whether a JWT authenticates anybody.
package jwt
