// Package files reads, edits and reloads the credentials and roles that each node keeps in its own files:
// service_tokens, users, users_roles and roles.yml. It also compares these files between nodes. It knows nothing
// of the replicated state, or of who may do what.
package files
