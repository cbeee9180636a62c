package main

// The image has no files but the program, and a leader must verify public issuers such as GitHub.
// These roots are used only on a machine that has none.
import _ "golang.org/x/crypto/x509roots/fallback"
