// Package token has the pure values of tokens. For service accounts: the bearer text,
// token names, secrets and their stored hashes. For the OAuth 2.0 token service: the
// opaque texts, their hashes, and the encryption of the pair that replaces a refreshed
// token.
//
// Service account tokens and hashes have Elasticsearch's format, so each product can read
// those of the other. OAuth tokens are opaque and have a format of their own. The package
// knows nothing of accounts, files, state or callers, nor whether a token exists.
package token
