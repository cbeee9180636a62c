// Package gateways tests the configurations that `jeton gateway` prints with the real programs,
// with real clients, and with clients that forge headers, queries and paths.
package gateways
