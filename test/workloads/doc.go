// Package workloads tests workload identity as its users meet it: with unchanged OAuth clients, the
// JWTs of each platform, and the commands of the manual. All issuers are imitated on this machine.
package workloads
