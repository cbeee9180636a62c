package resource

import (
	"strings"

	"jeton/model/account"
	"jeton/model/trust"
)

// Issuers are the platforms whose JWTs a trust can admit.
var Issuers = &Kind{
	Name:  "issuer",
	Help:  "An issuer is a platform that signs JWTs for its workloads.",
	Path:  "/_jeton/issuer/:name",
	Level: 3,
	New:   func() Settings { return new(trust.Issuer) },
	Fields: []Field{
		{Key: "preset", Type: Word, Choices: trust.Presets(), Help: "The platform, if Jeton knows it.",
			Usage: "the `platform`: " + strings.Join(trust.Presets(), ", ")},
		{Key: "url", Type: Word, Flag: "issuer-url", Revokes: obtainedThroughIt, Help: "The `iss` of its JWTs. Some presets have a default.",
			Label: "URL", Hint: "The claim iss. Leave it empty for github.com, gitlab.com, Google, or the Kubernetes cluster in which Jeton runs.",
			Usage: "the `URL` or other text in the claim iss of its JWTs (default the preset's)"},
		{Key: "audience", Type: Word, Revokes: obtainedThroughIt, Help: "What `aud` must contain. The default is the setting `oauth.issuer`.",
			Label: "Audience", Hint: "By default, the cluster setting oauth.issuer",
			Usage: "the `audience` that its JWTs must name (default the cluster setting oauth.issuer)"},
		{Key: "jwks_url", Type: Word, Revokes: obtainedWithLostKeys, Help: "Where its keys are, in place of discovery.",
			Label: "URL of the keys", Hint: "By default, they are found by discovery",
			Usage: "`URL` of its keys"},
		{Key: "jwks", Type: KeySet, Flag: "jwks-file", Revokes: obtainedWithLostKeys, Help: "A JWK set of pasted keys. With it, nothing is fetched.",
			Label: "Pasted keys", Hint: "A JWKS of public keys, instead of fetching them",
			Usage: "`file` with its keys, which are then never fetched; - for standard input"},
		{Key: "ca", Type: Certificates, Flag: "ca-file", Help: "Certificates in PEM that replace the system's CAs for fetching.",
			Label: "CA", Hint: "In PEM, instead of the system's CAs",
			Usage: "`file` with the CA of the server that has its keys (default the system's CAs)"},
		{Key: "bearer_token_file", Type: Word, Help: "A file at each node with a token for fetching.",
			Label: "Bearer token file", Hint: "A name in each node's folder issuer_tokens",
			Usage: "`name` of a file with a token for that server, in " + trust.TokenFolder + " in each node's config directory"},
		{Key: "allow_private_addresses", Type: Bool, Help: "Allows fetching from private and loopback addresses.", Label: "Let the leader fetch the keys from private and loopback addresses",
			Usage: "let the leader fetch the keys from private and loopback addresses"},
	},
	// The keys are pasted, so that no test fetches any.
	Examples: [2]string{
		`{"url": "https://issuer.example", "jwks": ` + exampleKeys + `}`,
		`{"url": "https://issuer.example", "jwks": ` + exampleKeys + `, "audience": "https://other.example"}`,
	},

	actions:      Actions{Get: account.ActionGetIssuers, Put: account.ActionPutIssuer, Delete: account.ActionDeleteIssuer},
	auditedFirst: []string{"url"},
}

// What a change of an issuer or a trust revokes.
const (
	obtainedThroughIt    = "the access tokens obtained through it"
	obtainedWithLostKeys = "the access tokens obtained with keys that it loses"
)

// exampleKeys has the public key of RFC 7515, appendix A.3.
const exampleKeys = `{"keys": [{"kty": "EC", "crv": "P-256",
	"x": "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU", "y": "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}]}`
