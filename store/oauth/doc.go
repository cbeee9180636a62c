// Package oauth issues, refreshes, introspects and revokes OAuth 2.0 tokens, for Elasticsearch's token service and for
// the standard endpoints. The sessions of the console and the command line are such tokens too.
//
// The package must not know guards or the rules of services. It asks [Services] what it needs for a token that is
// confined to a service.
package oauth
