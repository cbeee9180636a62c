// Package client is the Go client for Jeton, a replicated store for machine credentials. It
// needs only the standard library.
//
// # Connect
//
// A [Client] knows the nodes of one cluster. [FromEnv] reads the same variables as the jeton
// command, such as JETON_URL and JETON_CACERT:
//
//	jeton, err := client.New(client.FromEnv())
//
// Create one Client and share it. It is safe for concurrent use.
//
// # Protect a service
//
// [Client.Protect] asks Jeton about each request, and passes on only those of callers that meet
// a requirement. The service needs no credentials for this:
//
//	http.Handle("/deploy", jeton.Protect(deploy, "account=apps/*", "role=deploy"))
//
// The handler learns who is calling from [CallerFrom]. Nothing is cached, so a revoked token
// fails on its next request.
//
// [Client.Guard] decides by the rules of a service, and asks only once about each credential. A
// revoked token still fails on its next request, and its open requests are aborted too:
//
//	guard, err := jeton.Guard("shop/orders", handler, client.GuardOptions{})
//
// # Call a protected service
//
// [Client.Transport] logs in as a service account, adds a short-lived access token to each
// request, and renews it:
//
//	orders := &http.Client{Transport: jeton.Transport(client.Login{
//		Account: "apps/report",
//		Token:   client.File("/etc/report/token"),
//	}, nil)}
//
// A pod or a CI job needs no stored secret. If the account has a [Trust] for the workload, set
// [Login.JWT] instead, to the [File] that Kubernetes projects or to [ActionsJWT].
//
// # Manage accounts, tokens, roles and trusts
//
// These calls use the credentials in [Config]:
//
//	_, err := jeton.PutAccount(ctx, client.Account{Name: "apps/ci", Roles: []string{"deploy"}})
//	...
//	token, err := jeton.CreateToken(ctx, "apps/ci", "build", client.TokenOptions{Lifetime: 24 * time.Hour})
//	...
//	fmt.Println(token.Value.Reveal())
//
// Lists are iterators that read the response as it arrives, so they can have any length.
// Other calls, such as [Client.PutUser], [Client.Health] and [Client.SaveBackup], manage users and
// the cluster itself. [Client.Do] sends any other request of the API.
//
// # Handle errors
//
// Test errors with [errors.Is]. A change can fail in two ways that must not be confused:
//
//	switch err := jeton.RevokeToken(ctx, "apps/ci", "build"); {
//	case err == nil, errors.Is(err, client.ErrNotFound):
//		// The cluster has no such token any more.
//	case errors.Is(err, client.ErrOutcomeUnknown):
//		// The token may still work. Revoke it again.
//	default:
//		// Nothing was changed.
//	}
//
// # Failover
//
// Give the Client several nodes. It uses the one that responded last, and turns to the next if
// that is unreachable or cannot decide. If a node leaves a read unanswered for half a second, the
// next one is asked as well, so a frozen node causes only a short delay.
//
// A change goes to another node only if the first certainly did not make it. Otherwise the error
// is [ErrOutcomeUnknown], and you decide whether to repeat the change. To make that rare, a Client
// that has been idle first looks for a node that is ready.
//
// The Client asks each node once, and does not wait for a cluster to recover. Bound each call with
// its context.
package client
