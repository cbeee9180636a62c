// Package goclient tests the module jeton/client against real nodes, and as other modules take it.
// These tests cannot be in that module, which depends on nothing.
package goclient
