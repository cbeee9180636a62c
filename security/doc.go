// Package security decides who the caller is and what it may do. It also manages what that
// depends on: users, people who sign in, roles, service accounts and their tokens, the issuers and
// trusts that admit JWTs, and the services that gateways and guards protect.
//
// [Service.Authenticate] turns the credentials of a request into an [Identity]. Each operation
// of [Service] takes the Identity and authorizes it itself, so no route can forget the check.
// To change something, it prepares a complete command (with names, hashes, times and ids),
// proposes it to the [Log], and reads the outcome from this node's own state. Package ops
// does the same for operations on the cluster, with a [Permission].
//
// The package knows nothing of echo or Raft: the cluster is behind the interfaces Log and
// Peers, and httpapi turns results and errors into responses. Some results, such as
// [TokenInfo] and [CreatedToken], define the JSON of those responses.
//
// # Map of the files
//
// Start with the first file of each entry. A test in internal/testing/arch checks that every file
// is listed here.
//
// Every operation uses these:
//
//   - The service, the request's context and the errors: service.go, request.go, errors.go.
//   - Authentication: authenticate.go, presentation.go, kinds.go, identity.go, directory.go.
//   - One file for each kind of credential: credential.go, credential_*.go.
//   - Authorization, also of teams within their budgets: authorize.go, delegation.go, budgets.go.
//   - Reading a current state, and changing it: permission.go, propose.go, logspace.go, growth.go, fresh.go, condition.go,
//     restorereview.go.
//   - The audit log, and the causes of refusals: audit.go, auditproposal.go, auditsearch.go, cause.go.
//
// These manage callers and their credentials:
//
//   - Records of any kind, with dry runs: change.go, store.go, store_*.go, rehearsal.go, cutoff.go,
//     config.go, mistakes.go.
//   - Users and roles: users.go, passwords.go, roles.go, roleuse.go, privileges.go, namesearch.go.
//   - Service accounts and their tokens: tokens.go, accounts.go, tokenlife.go, renewal.go, addresses.go,
//     enrollment.go, tokenlist.go, tokensearch.go, tokenscan.go, oldvalues.go, expiredtokens.go, import.go.
//   - OAuth tokens and the console's sessions: oauth.go, oauthstandard.go, oauthrefresh.go,
//     oauthinvalidate.go, owners.go, session.go.
//   - Tokens that are limited to some roles or services: narrow.go, audience.go, confined.go.
//   - JWTs of workloads: jwtexchange.go, jwtexplain.go, issuers.go, issuerkeys.go, trusts.go.
//   - People and single sign-on: signin.go, signin_refusal.go, login.go, people.go,
//     people_earlier.go, personcalls.go, mappings.go, verdicts.go, doubts.go.
//   - Leaks and offboarding: byvalue.go, revoketokens.go, recipients.go, leftbehind.go, leftbehind_trail.go.
//
// These protect services:
//
//   - Checks for gateways and services: services.go, policies.go, gateway.go, tokenheader.go,
//     serviceexplain.go.
//   - Who calls a service: callers.go, lasthour.go, refusalrates.go.
//   - Guards, and the decisions that they cache: guards.go, guardfacts.go, guardexpired.go,
//     guardaudit.go, guardticket.go, guardlist.go.
//   - Automatic TLS: serviceroots.go, guardcertificates.go, certificatenote.go.
//   - The list of guards and proxies, and declaring one dead: fleet.go.
//   - Outages, and the warnings of a revocation: outages.go, outagelist.go, pending.go, confirm.go.
//
// The remaining files support the node and the console:
//
//   - Requests to all nodes: ask.go, caches.go, files.go, namesakes.go.
//   - Recording uses and purging expired records: upkeep.go.
//   - What a form may offer: forms.go.
//   - What the first release stored: firstrelease.go.
//   - The features and their interfaces: assembly.go,
//     authenticate_foreign.go,
//     byvalue_kinds.go,
//     creators.go,
//     credential_jwtexchange.go,
//     destinations.go,
//     identity_credential.go,
//     oautherrors.go,
//     oauthgrants.go,
//     propose_batch.go,
//     propose_level.go,
//     protect.go,
//     protection.go,
//     purgejob.go,
//     recordfields.go,
//     reduces.go,
//     rehearsal_cutoff.go,
//     report.go,
//     requirement.go,
//     room_records.go,
//     room_sso.go,
//     room_tokens.go,
//     room_trusts.go,
//     room_users.go,
//     scope.go.
package security
