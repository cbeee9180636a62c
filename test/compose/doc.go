// Package compose starts the repository's docker-compose.yml on a real Docker
// engine and breaks it while clients use it: containers are killed, replaced, cut
// off and restarted. At the end, internal/testing/history checks the responses that the
// clients got.
//
// It only uses docker-compose.yml, Jeton's commands and HTTP API, and Docker's
// command line. Each run has a project name and ports of its own, and removes all its
// containers, volumes, networks and images.
package compose
