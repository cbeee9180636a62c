package story

import (
	"crypto/rand"
	"strings"
)

// RoleOfSize returns the body of a role whose log entry has about that many bytes. No two bodies are equal.
func RoleOfSize(bytes int) string {
	return `{"metadata":{"padding":"` + rand.Text() + strings.Repeat("x", bytes) + `"}}`
}
