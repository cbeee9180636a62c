// Package protect decides who may call a service. It responds to the checks of gateways and guards, lets guards cache
// decisions, counts calls, issues the certificates of automatic TLS, and keeps services running through an outage.
//
// Handlers get a [Service]. The node keeps the [Local], which adds the background jobs and implements the interfaces
// through which auth, the store and ops ask about services.
//
// The package must not verify or issue a credential, and must not know HTTP or Raft. The name of a file begins with its
// job: check, callers, guards, tls, outages or fleet. The middleware that runs inside a service is in package client.
package protect
