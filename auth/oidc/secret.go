package oidc

import (
	"encoding/json"
	"regexp"
)

var (
	quotedSecret = regexp.MustCompile("^[\"'`“‘„].*[\"'`”’“]$")
	// A secret in base64 can end with equals signs, but has none before another character.
	assignedSecret = regexp.MustCompile(`^(export +)?[A-Za-z_][\w.-]* *= *[^=]`)
	labeledSecret  = regexp.MustCompile(`^"?[A-Za-z_][\w. -]*"?:\s`)
)

// SecretForm describes a client secret that seems to have been saved with other text around it, or returns "".
// It completes the sentence "the secret …", and never quotes the secret.
func SecretForm(secret string) string {
	switch {
	case json.Valid([]byte(secret)) && (secret[0] == '{' || secret[0] == '['):
		return "is a JSON document, such as a provider offers for download: keep only the value of its client_secret"
	case assignedSecret.MatchString(secret):
		return "has the form NAME=value: keep only the value"
	case labeledSecret.MatchString(secret):
		return "has the form NAME: value: keep only the value"
	case quotedSecret.MatchString(secret):
		return "is in quotes: remove them"
	}
	return ""
}

// Warning says what seems wrong with the client secret, or returns "". A real secret can have any form, so
// the node sends it unchanged, and stops warning once the provider has accepted it.
func (p *Provider) Warning() string {
	secret, _ := p.cfg.Secret() // Problem reports the error
	form := SecretForm(secret.Reveal())
	if accepted := p.accepted.Load(); form == "" || accepted != nil && accepted.Reveal() == secret.Reveal() {
		return ""
	}
	return "the provider gets all of the file in [rp.client_secret_file] as the client secret, but its text " + form
}
